//! The default run, which prints one line for each size of each model.

use console::style;
use itertools::Itertools;
use quorate_actors::catalogue::{INSTANCE, Model};
use quorate_checker::cli::{Format, count, interrupt, paragraph};
use quorate_checker::report::Outcome;
use quorate_checker::request::Report;

use super::check::{self, Search, item, kind};

const ASSUMPTIONS: &str = "Until the system stabilises, messages are lost, duplicated and reordered, \
    processes restart, and timers fire at any moment (heartbeats and a learner's inquiries only if \
    \"early\"). A * marks safety up to that point. Then faults and bounds end, a minority of servers or \
    acceptors may stay down, and messages take no time. `check MODEL` has the details.";

pub fn run(search: &Search) -> Result<Outcome, String> {
    let models = Model::all();
    if search.is_special() {
        return check::run(&models, search);
    }
    let sizes = |model: &Model| [vec![(search.scoped(model), "", true)], model.larger()].concat();
    let mut all = models.iter().flat_map(sizes).collect_vec();
    if search.format == Format::Json {
        // Programs rely on the default sizes coming first.
        all.sort_by_key(|(_, flags, _)| !flags.is_empty());
    }
    interrupt::listen();
    interrupt::begin("size", all.len());
    let (mut outcome, mut has_stopped) = (Outcome::AsExpected, false);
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
    }
    Ok(check::conclude(search, ASSUMPTIONS, outcome, has_stopped))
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
        paragraph(&format!("  ✗ as expected, it is false that {}", it.name));
    }
}
