//! The default command. It checks each model at several sizes, and prints one line per check.

use std::time::Duration;

use console::style;
use itertools::Itertools;
use quorate_actors::catalogue::{INSTANCE, Model, SampledLine};
use quorate_checker::Sampling;
use quorate_checker::cli::sample::{print_sample, rounded};
use quorate_checker::cli::{Format, interrupt, paragraph};
use quorate_checker::report::Outcome;
use quorate_checker::request::Report;

use super::check::{self, Search, item, kind};

const LEGEND: &str = "✓ is exhaustive, and ≈ is sampled. \"Safe\" holds while messages are lost, \
    duplicated and reordered, processes restart, and timers fire at any moment (heartbeats only \
    where stated, a Paxos learner's inquiries never). \"Live\" holds once these faults end, even if \
    a minority of servers or acceptors stays down. Its time is the exact worst case if messages \
    take no time. Raft and Multi-Paxos have the options of deployed nodes, such as Pre-Vote, \
    except where a line checks the paper's \"plain\" protocol. A \"deaf\" server still sends, but \
    receives nothing. \"All terms\" or ballots assumes that the code only compares them, which the \
    search tests.";
const MORE: &str = "`check MODEL` and `sample MODEL` have details. `--deep` adds larger sizes.";

/// The number of random runs for each beginning of a sampled line, without and with slow disks.
const RUNS: [u32; 2] = [200, 80];
/// A sampled run outlasts its deadline by this time, so that a relapse shows.
const AFTERMATH: Duration = Duration::from_secs(1);

pub fn run(search: &Search) -> Result<Outcome, String> {
    let (models, is_table) = (Model::all(), search.format == Format::Table);
    if search.is_special() {
        return check::run(&models, search);
    }
    let lines = |model: &Model| {
        let all = model.lines(search.deep).into_iter();
        all.with_position().collect_vec()
    };
    let mut all = models.iter().flat_map(lines).collect_vec();
    if is_table {
        paragraph(LEGEND);
    } else {
        // Consumers of the JSON expect one line of each model to come first.
        all.sort_by_key(|it| !it.0.is_first);
    }
    interrupt::listen();
    interrupt::begin("size", all.len());
    let (mut outcome, mut has_stopped) = (Outcome::AsExpected, false);
    for (position, (model, flags, has_liveness)) in all.iter().take_while(|_| !interrupt::is_set())
    {
        let model = &if flags.is_empty() {
            search.scoped(model)
        } else {
            model.clone()
        };
        let check = model.check().map_err(|error| error.0)?;
        let claims = check.exhibit(None).claims();
        let names = |wanted: &str| {
            let own = claims
                .iter()
                .filter(|it| it.expected && kind(it.kind) == wanted);
            own.map(|it| it.name).collect_vec()
        };
        if is_table && position.is_first {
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
        match report.outcome() {
            _ if !is_table => check::print_json(&report),
            Outcome::AsExpected => print_row(model, &report),
            _ => {
                let command = format!("check {} {flags}", model.names().command);
                paragraph(&format!("  {} (`{}`):", model.bounds(), command.trim_end()));
                check::print_report(model, &report, false);
            }
        }
        let samples = position.is_last.then(|| model.sampled_lines());
        for line in samples
            .iter()
            .flatten()
            .take_while(|_| !interrupt::is_set())
        {
            outcome = outcome.max(sample(&model.at(line.size), line, search)?);
        }
    }
    Ok(check::conclude(search, MORE, outcome, has_stopped))
}

/// Samples a line, and prints the quantile of its slowest beginning, such as a failover. JSON omits
/// the result, because each JSON line must describe a search.
fn sample(model: &Model, line: &SampledLine, search: &Search) -> Result<Outcome, String> {
    let mut settings = Sampling::with_delays(line.delays.clone());
    settings.runs = RUNS[usize::from(!line.sync.is_zero())];
    (settings.threads, settings.time) = (search.threads, search.time);
    settings.horizon = line.within + AFTERMATH;
    line.apply_to(&mut settings);
    let report = (model.sample(&settings, line.sync)).map_err(|error| error.0)?;
    let times = report
        .distributions
        .iter()
        .map(|it| (it.quantile(SampledLine::PERCENT), it.down));
    let slowest = times
        .max()
        .filter(|_| report.outcome() == Outcome::AsExpected);
    let [least, most, sync, within] = [
        *line.delays.start(),
        *line.delays.end(),
        line.sync,
        line.within,
    ]
    .map(|it| rounded(Some(it)));
    let syncs = if line.sync.is_zero() {
        String::new()
    } else {
        format!(", syncs {sync} ms")
    };
    let size = labelled(model, &model.processes());
    let times = format!("messages take {least} to {most} ms{syncs}");
    match (search.format, slowest) {
        (Format::Json, Some(_)) => {}
        (Format::Json, None) => eprintln!(
            "The sample of {} did not pass: omit --format.",
            model.names().heading
        ),
        (Format::Table, Some((time, down))) => {
            paragraph(&format!("  ≈ {size}, {down} down, {times}:"));
            let (percent, goal, time) = (SampledLine::PERCENT, line.goal, rounded(time));
            paragraph(&format!(
                "    {percent}% of the runs {goal} within {time} ms (demanded: {within} ms)"
            ));
        }
        (Format::Table, None) => {
            paragraph(&format!("  {size}, {times}:"));
            print_sample(&report, false);
        }
    }
    Ok(report.outcome())
}

/// Marks the plain protocol instead of the deployed one, which the legend makes the default.
fn labelled(model: &Model, size: &str) -> String {
    size.replace(", as deployed", "") + model.plain()
}

fn print_row(model: &Model, report: &Report) {
    let links = if model.orders_links() {
        " on FIFO links"
    } else {
        ""
    };
    let liveness = match report.worst_cases.iter().filter_map(|it| it.time).max() {
        None => String::new(),
        time => format!(", live within {} ms{links}", rounded(time)),
    };
    let (mark, size) = (style("✓").green(), labelled(model, &model.bounds()));
    paragraph(&format!("  {mark} {size}: safe{liveness}"));
    for it in report
        .properties
        .iter()
        .filter(|it| it.holds == Some(false))
    {
        paragraph(&format!("  ✗ {} (violated, as expected)", it.name));
    }
}
