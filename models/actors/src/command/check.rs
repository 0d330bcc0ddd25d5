//! The command `check`, which prints a few lines for each model.

use std::num::NonZeroU64;
use std::time::Duration;

use clap::Args;
use console::style;
use itertools::Itertools;
use quorate_actors::catalogue::{INSTANCE, Model};
use quorate_checker::cli::{Format, Watch, json, paragraph, print, search_line};
use quorate_checker::report::{CheckReport, Engine, Outcome, PropertyReport, WorstCase};
use quorate_checker::request::Report;
use quorate_checker::{Progress, Settings};
use serde::Serialize;

/// The column at which the names of properties begin.
const INDENT: usize = 14;

const ASSUMPTIONS: &str = "Until the system stabilises, messages are lost, duplicated and reordered, \
    processes restart, and timers fire at any moment, apart from those named above. Then faults and \
    bounds end, and timers have the nodes' durations. Messages then take no time, so votes do not split.";

/// A line of JSON.
#[derive(Serialize)]
struct Line<'a> {
    #[serde(flatten)]
    check: &'a CheckReport,
    worst_cases: &'a [WorstCase],
}

/// The flags of the search.
#[derive(Args)]
#[command(next_help_heading = "Search")]
pub struct Search {
    /// Stateright's engines check only the properties of states, and finish only small sizes
    #[arg(long, global = true, value_enum, default_value = "quorate")]
    engine: Engine,
    /// `full` visits every state with its messages, and finishes only small sizes
    #[arg(long, global = true, default_value = "subsumption", value_parser = ["subsumption", "full"])]
    search: String,
    /// Stop each search after this time
    #[arg(long, global = true, value_name = "SECONDS")]
    time: Option<NonZeroU64>,
    /// Stop each search at this much memory
    #[arg(long, global = true, value_name = "MIB", default_value = "8192")]
    memory: NonZeroU64,
    /// The form of the output
    #[arg(long, global = true, value_enum, default_value = "table")]
    format: Format,
    /// Print the slowest run of each liveness property that holds
    #[arg(long, global = true)]
    worst_run: bool,
}

pub fn run(models: &[Model], search: &Search) -> Result<Outcome, String> {
    if search.worst_run && (search.format == Format::Json || search.engine != Engine::Quorate) {
        return Err("--worst-run needs the default --format and --engine".to_owned());
    }
    let mut outcome = Outcome::AsExpected;
    for model in models {
        let mutant = model.mutant().map_err(|error| error.0)?;
        if search.format == Format::Table {
            paragraph(&format!(
                "{}: {}",
                style(model.names().heading).bold(),
                model.bounds()
            ));
            mutant
                .iter()
                .for_each(|it| paragraph(&format!("  planted bug: {}", it.summary)));
        }
        let report = check(model, search)?;
        outcome = outcome.max(report.outcome());
        match search.format {
            Format::Json => json(&Line {
                check: &report.check,
                worst_cases: &report.worst_cases,
            }),
            Format::Table => {
                print_report(model, &report, models.len() == 1);
                report
                    .worst_cases
                    .iter()
                    .filter(|_| search.worst_run)
                    .for_each(print_worst_run);
            }
        }
    }
    if search.format == Format::Table {
        paragraph(ASSUMPTIONS);
        paragraph(
            &match outcome {
                Outcome::AsExpected => {
                    style("Passed: every search was exhaustive, and no verdict was unexpected.")
                        .green()
                }
                Outcome::NotAsExpected => style("FAILED: a verdict was unexpected.").red(),
                Outcome::NotExhausted => {
                    style("UNDECIDED: choose a smaller size, or raise --time or --memory.").yellow()
                }
            }
            .to_string(),
        );
    }
    Ok(outcome)
}

fn check(model: &Model, search: &Search) -> Result<Report, String> {
    let mutant = model.mutant().map_err(|error| error.0)?;
    let check = model.check().map_err(|error| error.0)?;
    if let Some(mutant) = mutant.as_ref().filter(|_| search.engine != Engine::Quorate)
        && (check.exhibit(None).claims().iter())
            .any(|it| it.name == mutant.breaks && it.kind != "always")
    {
        return Err(format!(
            "Stateright's engines cannot check '{}': omit --engine",
            mutant.breaks
        ));
    }
    let watch = Watch::start(model.names().command.to_owned());
    let progress = |progress: &Progress| watch.report(progress);
    let mut settings = Settings::default();
    settings.options.progress = Some(&progress);
    settings.options.time_max = search.time.map(|it| Duration::from_secs(it.get()));
    settings.options.memory_max =
        usize::try_from(search.memory.get().saturating_mul(1 << 20)).unwrap_or(usize::MAX);
    settings.fails_fast = true;
    // A mutant may violate other properties first.
    let target = mutant.map(|it| [it.breaks]);
    settings.properties = target.as_ref().map(|it| &it[..]);
    if search.search == "full" {
        settings.search = quorate_checker::Search::Full;
    }
    let named = (
        model.names().report,
        INSTANCE.to_owned(),
        model.parameters(),
    );
    let report = check.report(named, search.engine, &settings);
    watch.finish();
    Ok(report)
}

fn kind(property: &PropertyReport) -> &'static str {
    match property.kind {
        "always" | "every step" => "safety",
        "sometimes" | "some step" => "witness",
        "reduction" => "reduction",
        _ => "liveness",
    }
}

/// Breaks a text after commas and semicolons, so that it fits behind the indentation.
fn lines(text: &str) -> impl Iterator<Item = String> {
    let parts = text.split_inclusive([',', ';']).map(str::to_owned);
    parts.coalesce(|line, next| match INDENT + line.len() + next.len() {
        ..=80 => Ok(line + &next),
        _ => Err((line, next.trim_start().to_owned())),
    })
}

fn detail(text: &str) {
    lines(text).for_each(|line| paragraph(&format!("{:INDENT$}{line}", "")));
}

fn print_report(model: &Model, report: &Report, is_alone: bool) {
    let has_failed = report.outcome() == Outcome::NotAsExpected;
    // The search stops at a violation, and the other verdicts would only distract from it.
    let is_shown =
        |it: &&PropertyReport| !has_failed || report.outcome_of(it) == Outcome::NotAsExpected;
    let is_plain = |it: &PropertyReport| {
        it.holds != Some(false) && !it.vacuous && it.expected && it.reason.is_empty()
    };
    for wanted in ["safety", "liveness", "witness"] {
        let properties = report
            .properties
            .iter()
            .filter(is_shown)
            .filter(|it| kind(it) == wanted)
            .collect_vec();
        for alike in properties
            .chunk_by(|one, next| is_plain(one) && is_plain(next) && one.holds == next.holds)
        {
            let names =
                alike
                    .iter()
                    .map(|it| it.name)
                    .join(if wanted == "safety" { ", " } else { "; " });
            print_verdict(model, report, alike[0], &names, is_alone);
        }
    }
    if let Some(panic) = &report.panic {
        paragraph(&format!("  The model panicked: {}", panic.message));
        panic
            .lines()
            .iter()
            .for_each(|line| paragraph(&format!("  {line}")));
    }
    if !report.unchecked.is_empty() {
        paragraph(&format!("  not checked {}", report.unchecked.join("; ")));
    }
    if let Some(timers) = report.parameters["postponed_timers"].as_str() {
        paragraph(&format!("  assumption  {timers} start at stabilisation"));
    }
    paragraph(&format!("  search      {}", search_line(report)));
}

fn print_worst_run(worst: &WorstCase) {
    if let Some(run) = &worst.run {
        paragraph(&format!("  The worst run of “{}”:", worst.property));
        (run.actions().iter()).for_each(|line| paragraph(&format!("  {line}")));
    }
}

fn print_verdict(
    model: &Model,
    report: &Report,
    property: &PropertyReport,
    names: &str,
    is_alone: bool,
) {
    let is_expected = report.outcome_of(property) == Outcome::AsExpected;
    let (mark, remark) = match property.holds {
        None => (style("?").yellow(), " (undecided)"),
        Some(true) if is_expected => (style("✓").green(), ""),
        Some(true) if property.vacuous => (style("?").red(), " (vacuous)"),
        Some(true) => (style("✓").red(), " (a violation was expected)"),
        Some(false) if is_expected => (style("✗"), " (expected)"),
        Some(false) if kind(property) == "witness" => (style("✗").red(), " (unreachable)"),
        Some(false) => (style("✗").red(), " (violated)"),
    };
    let text = format!("{names}{remark}");
    let mut lines = lines(&text);
    paragraph(&format!(
        "  {mark} {:<9} {}",
        kind(property),
        lines.next().unwrap_or_default()
    ));
    lines.for_each(|line| detail(&line));
    match &property.counterexample {
        None => property.reason.iter().for_each(|line| detail(line)),
        Some(_) if is_expected && !is_alone => {
            print(&format!(
                "{:INDENT$}{}",
                "",
                style(format!("{} check {}", super::name(), model.names().command)).dim()
            ));
        }
        Some(run) => {
            let lines = if is_expected {
                run.actions()
            } else {
                run.narrated()
            };
            // The final state already has the facts of an unexpected violation, but not its time.
            let is_late = kind(property) == "liveness" && run.cycle.is_none();
            let facts = property.reason.iter().take(if is_expected || is_late {
                usize::MAX
            } else {
                0
            });
            lines
                .iter()
                .chain(facts)
                .for_each(|line| paragraph(&format!("  {line}")));
        }
    }
}
