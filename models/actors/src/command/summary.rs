//! The default command. It checks each model with several bounds, and prints one line per check.

use std::ops::RangeInclusive;
use std::time::Duration;

use console::style;
use itertools::Itertools;
use quorate_actors::catalogue::{INSTANCE, Model};
use quorate_checker::cli::sample::{print_sample, rounded};
use quorate_checker::cli::{Format, count, interrupt, paragraph};
use quorate_checker::report::Outcome;
use quorate_checker::request::Report;
use quorate_checker::{SampleReport, Sampling};

use super::check::{self, Search, item, kind};

const ASSUMPTIONS: &str = "✓ is exhaustive. At first, messages are lost, duplicated and reordered, \
    processes restart, and timers fire at any moment (heartbeats and a learner's inquiries only if \
    \"early\"). A * marks safety in that phase only. Then faults and bounds end, a minority of servers or \
    acceptors may stay down, and messages take no time. `check MODEL` has the details.";

/// The number of random runs that `sample` simulates.
const RUNS: u32 = 200;
const DELAYS: RangeInclusive<Duration> = Duration::from_millis(30)..=Duration::from_millis(40);

pub fn run(search: &Search) -> Result<Outcome, String> {
    let models = Model::all();
    if search.is_special() {
        return check::run(&models, search);
    }
    let sizes = |model: &Model| {
        let first = match model {
            // Skip the safety check after stabilisation, to halve the cost for these models. With
            // JSON output, keep that check for backward compatibility.
            Model::Raft(_) | Model::MultiPaxos(_) if search.format == Format::Table => {
                model.clone().with_early_safety(true)
            }
            _ => search.scoped(model),
        };
        [vec![(first, "", true)], model.larger()].concat()
    };
    let mut all = models.iter().flat_map(sizes).collect_vec();
    if search.format == Format::Json {
        // Consumers of the JSON expect the checks with default bounds to come first.
        all.sort_by_key(|(_, flags, _)| !flags.is_empty());
    }
    interrupt::listen();
    interrupt::begin("size", all.len());
    let (mut outcome, mut has_stopped) = (Outcome::AsExpected, false);
    let mut method = String::new();
    for (model, flags, has_liveness) in all.iter().take_while(|_| !interrupt::is_set()) {
        let claims = model
            .check()
            .map_err(|error| error.0)?
            .exhibit(None)
            .claims();
        let names = |wanted: &str| {
            Vec::from_iter(
                claims
                    .iter()
                    .filter(|it| it.expected && kind(it.kind) == wanted)
                    .map(|it| it.name),
            )
        };
        if search.format == Format::Table && flags.is_empty() {
            paragraph(&style(model.names().heading).bold().to_string());
            item("safety", &names("safety").join(", "));
            item("liveness", &names("liveness").join("; "));
        }
        let selected = (!has_liveness).then(|| [names("safety"), names("witness")].concat());
        let mut report = check::check(model, selected.as_deref(), search)?;
        report.check.instance = format!("{INSTANCE} {flags}").trim_end().to_owned();
        interrupt::note(report.outcome());
        has_stopped |= report.stopped.is_some();
        outcome = outcome.max(report.outcome());
        match (search.format, report.outcome()) {
            (Format::Json, _) => check::print_json(&report),
            (Format::Table, Outcome::AsExpected) => print_row(model, &report),
            (Format::Table, _) => {
                paragraph(&format!("  {}:", model.bounds()));
                check::print_report(model, &report, false);
            }
        }
        if model.larger().last().is_none_or(|it| it.1 == *flags) && !interrupt::is_set() {
            let sampled = sample(model, search)?;
            (outcome, method) = (outcome.max(sampled.outcome()), sampled.method());
        }
    }
    let assumptions =
        format!("{ASSUMPTIONS} ≈ is only sampled: {method}. `sample MODEL` has those details.");
    Ok(check::conclude(search, &assumptions, outcome, has_stopped))
}

/// Simulates random runs of `model`, and measures the time to satisfy each liveness property.
///
/// The simulation yields several distributions of that time, for example with different numbers of
/// actors down. This function prints the highest median. JSON output omits the median, because each
/// JSON line must describe a search.
fn sample(model: &Model, search: &Search) -> Result<SampleReport, String> {
    let (line, mut settings) = (model.sampled_line(), Sampling::with_delays(DELAYS));
    (settings.runs, settings.threads, settings.time) = (RUNS, search.threads, search.time);
    line.apply_to(&mut settings);
    let model = model.at(line.size);
    let report = model
        .sample(&settings, Duration::ZERO)
        .map_err(|error| error.0)?;
    let slowest = report.distributions.iter().max_by_key(|it| it.median);
    match (
        search.format,
        slowest.filter(|_| report.outcome() == Outcome::AsExpected),
    ) {
        (Format::Json, Some(_)) => {}
        (Format::Json, None) => eprintln!(
            "The sample of {} did not pass: omit --format.",
            model.names().heading
        ),
        (Format::Table, Some(it)) => paragraph(&format!(
            "  ≈ {}, {} down, delays: median {} ms, {}",
            model.processes(),
            it.down,
            rounded(it.median),
            it.demand().unwrap_or_default()
        )),
        (Format::Table, None) => print_sample(&report, false),
    }
    Ok(report)
}

fn print_row(model: &Model, report: &Report) {
    let scope = if report.parameters["early_safety"] == true {
        "*"
    } else {
        ""
    };
    let times = report.worst_cases.iter().filter_map(|it| it.time).dedup();
    let liveness = match times.map(|it| count(it.as_millis() as usize)).join(" and ") {
        times if times.is_empty() => times,
        times => format!(", live within {times} ms"),
    };
    paragraph(&format!(
        "  {} {}: safe{scope}{liveness}",
        style("✓").green(),
        model.bounds()
    ));
    for it in report
        .properties
        .iter()
        .filter(|it| it.holds == Some(false))
    {
        paragraph(&format!("  ✗ {} (violated, as expected)", it.name));
    }
}
