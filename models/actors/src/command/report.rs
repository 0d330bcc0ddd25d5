//! Prints the verdicts, the counterexamples and the assumptions of one check.

use console::style;
use itertools::Itertools;
use quorate_checker::cli::layout::wrap;
use quorate_checker::cli::output::search_line;
use quorate_checker::cli::printed_runs::PrintedRuns;
use quorate_checker::cli::{paragraph, print};
use quorate_checker::facts::listed;
use quorate_checker::panics::with_place;
use quorate_checker::report::{
    Outcome, PropertyReport, Report, RunReport, SAME_STATES, SAME_WORST_CASES, WorstCase,
};

use super::notation;
use crate::assertions;
use crate::selection::Model;

/// The column at which the names of properties begin.
const INDENT: usize = 14;

/// How much a report shows.
#[derive(Clone, Copy)]
pub struct Detail {
    /// Only a report that stands alone shows the run of an expected violation.
    pub is_alone: bool,
    /// Whether a counterexample has each step's effects, the messages in flight and the assumptions.
    pub is_verbose: bool,
}

/// The word for the properties with this temporal operator.
pub fn kind(operator: &str) -> &'static str {
    match operator {
        "always" | "every step" => "safety",
        "sometimes" | "some step" => "witness",
        "reduction" => "reduction",
        _ => "liveness",
    }
}

/// Wraps a text at commas, semicolons and colons, so that the indented lines fit into 80 columns.
fn lines(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(' ').map(str::to_owned);
    let parts = words.coalesce(|part, word| match part.ends_with([',', ';', ':']) {
        true => Err((part, word)),
        false => Ok(format!("{part} {word}")),
    });
    let lines = parts.coalesce(|line, next| match INDENT + line.len() + next.len() {
        ..80 => Ok(format!("{line} {next}")),
        _ => Err((line, next)),
    });
    lines.flat_map(|line| wrap(&line, 80 - INDENT))
}

pub fn item(label: &str, text: &str) {
    labelled(label, lines(text));
}

fn labelled(label: &str, mut lines: impl Iterator<Item = String>) {
    paragraph(&format!(
        "  {label:<11} {}",
        lines.next().unwrap_or_default()
    ));
    lines.for_each(|line| detail(&line));
}

pub fn detail(text: &str) {
    lines(text).for_each(|line| paragraph(&format!("{:INDENT$}{line}", "")));
}

/// Prints the verdicts, and any panic.
pub fn print_findings(model: &Model, report: &Report, detailed: Detail) {
    let has_failed = report.outcome() == Outcome::NotAsExpected;
    // If a property failed, show only the failures. The search stopped at the violation, and the
    // other verdicts would only distract the user.
    let is_shown = |it: &&PropertyReport| !has_failed || it.outcome() == Outcome::NotAsExpected;
    let is_plain = |it: &PropertyReport| {
        let has_time = it.holds.is_some() && kind(it.kind) == "liveness";
        it.holds != Some(false) && !it.vacuous && it.expected && !has_time
    };
    let is_unsafe = counterexample_shown(report).is_some_and(|it| kind(it.kind) == "safety");
    let mut printed = PrintedRuns::default();
    for wanted in ["safety", "liveness", "witness"] {
        let properties = report
            .properties
            .iter()
            .filter(is_shown)
            .filter(|it| kind(it.kind) == wanted)
            .collect_vec();
        for alike in properties.chunk_by(|one, next| {
            is_plain(one)
                && is_plain(next)
                && (one.holds, &one.reason) == (next.holds, &next.reason)
        }) {
            let (property, names) = (alike[0], Vec::from_iter(alike.iter().map(|it| it.name)));
            let names = if wanted == "safety" && is_plain(property) {
                safety_in_words(model, &names, detailed.is_verbose)
            } else {
                names.join("; ")
            };
            let is_expected = property.outcome() == Outcome::AsExpected;
            print_verdict(property, &names, is_expected);
            match &property.counterexample {
                None => property.reason.iter().for_each(|line| detail(line)),
                Some(_) if is_expected && !detailed.is_alone => {
                    let command = format!("{} check {}", super::name(), model.names().command);
                    print(&format!("{:INDENT$}{}", "", style(command).dim()));
                }
                Some(_) if wanted == "liveness" && is_unsafe && !detailed.is_verbose => {
                    detail("--verbose prints this run too.");
                }
                Some(run) => {
                    let lines = printed.reference(property, property.name);
                    let narrate = || narration(model, property, run, detailed.is_verbose);
                    for line in lines.unwrap_or_else(narrate) {
                        paragraph(&format!("  {line}"));
                    }
                }
            }
        }
    }
    for property in &report.properties {
        if [SAME_STATES, SAME_WORST_CASES].contains(&property.name) {
            print_comparison(property);
        }
    }
    let mut unexpected = report.properties.iter().filter(|it| it.expected);
    if unexpected.any(|it| it.counterexample.is_some()) {
        for line in notation::of(model, detailed.is_verbose) {
            labelled("notation", wrap(line, 80 - INDENT).into_iter());
        }
    }
    if let Some(panic) = &report.panic {
        paragraph(&format!(
            "  The model panicked: {}",
            with_place(&panic.message)
        ));
        panic
            .lines()
            .iter()
            .for_each(|line| paragraph(&format!("  {line}")));
    }
}

/// Lists safety properties. The assertions are many, so only a verbose report names them.
pub fn safety_in_words(model: &Model, names: &[&'static str], is_verbose: bool) -> String {
    let known = model.assertions();
    let (asserted, mut words): (Vec<&str>, Vec<&str>) =
        names.iter().partition(|name| known.contains(name));
    let summary = match asserted[..] {
        [] => return words.join(", "),
        [only] => only.to_owned(),
        _ if is_verbose => format!("these assertions on each step: {}", asserted.join("; ")),
        _ => format!("{} assertions on each step", asserted.len()),
    };
    words.push(&summary);
    words.join(", ")
}

fn print_comparison(comparison: &PropertyReport) {
    let (mark, remark) = match comparison.holds {
        Some(true) => (style("✓").green(), ""),
        _ => (style("✗").red(), " (violated)"),
    };
    paragraph(&format!("  {mark} compared  {}{remark}", comparison.name));
    comparison.reason.iter().for_each(|line| detail(line));
}

pub fn print_report(model: &Model, report: &Report, detailed: Detail) {
    print_findings(model, report, detailed);
    if report.outcome() == Outcome::NotAsExpected {
        print_undecided(model, report);
    }
    // A counterexample stands whatever else the search has assumed.
    if detailed.is_verbose || !report.shows_bug() {
        print_assumptions(model, report);
    }
    let mut counts = report.clone();
    if !detailed.is_verbose {
        counts.tuples = None;
    }
    paragraph(&format!("  search      {}", search_line(&counts)));
}

/// The property whose run a report prints first: an unexpected violation of safety, else one of
/// liveness, else an expected violation.
pub fn counterexample_shown(report: &Report) -> Option<&PropertyReport> {
    let has_failed = report.outcome() == Outcome::NotAsExpected;
    let violated = report
        .properties
        .iter()
        .filter(|property| property.counterexample.is_some() && (property.expected || !has_failed));
    violated.min_by_key(|property| (!property.expected, kind(property.kind) != "safety"))
}

/// Names the properties that a violation has left without a verdict.
fn print_undecided(model: &Model, report: &Report) {
    let properties = report.properties.iter();
    let undecided = properties.filter(|it| it.holds.is_none() && kind(it.kind) != "reduction");
    let known = model.assertions();
    let (asserted, mut names): (Vec<&str>, Vec<&str>) = undecided
        .map(|it| it.name)
        .partition(|name| known.contains(name));
    let summary = safety_in_words(model, &asserted, false);
    if !asserted.is_empty() {
        names.push(&summary);
    }
    if !names.is_empty() {
        item("? undecided", &names.join("; "));
    }
}

fn print_assumptions(model: &Model, report: &Report) {
    if !report.unchecked.is_empty() {
        item("not checked", &report.unchecked.join("; "));
        if model.scenario().is_some_and(|(_, it)| !it.live) {
            detail("(--live checks liveness)");
        }
    }
    if let Some(disks) = report.disks {
        item("assumption", disks);
    }
    for line in &report.restrictions {
        item("assumption", line);
    }
    // `restrictions` normally says which timers start only at stabilisation. The search adds none
    // if it stopped early, so take the timers from the parameters in that case.
    let postponed = report.parameters["postponed_timers"].as_str();
    if let Some(timers) = postponed.filter(|_| report.restrictions == model.assumptions()) {
        let commas = timers.matches(" and ").count().saturating_sub(1);
        let timers = timers.replacen(" and ", ", ", commas);
        paragraph(&format!("  assumption  {timers} start at stabilisation"));
    }
    report
        .reductions
        .iter()
        .for_each(|it| item("reduction", it));
    report.symmetry.iter().for_each(|it| item("symmetry", it));
    report.rounds.iter().for_each(|it| item("rounds", it));
}

pub fn print_worst_run(worst: &WorstCase) {
    if let Some(run) = &worst.run {
        paragraph(&format!("  The worst run of “{}”:", worst.property));
        (run.actions().iter()).for_each(|line| paragraph(&format!("  {line}")));
    }
}

fn print_verdict(property: &PropertyReport, names: &str, is_expected: bool) {
    let (mark, remark) = match property.holds {
        None => (style("?").yellow(), " (undecided)"),
        Some(true) if is_expected => (style("✓").green(), ""),
        Some(true) if property.vacuous => (style("?").red(), " (vacuous)"),
        Some(true) => (style("✓").red(), " (a violation was expected)"),
        Some(false) if is_expected => (style("✗"), " (expected)"),
        Some(false) if kind(property.kind) == "witness" => (style("✗").red(), " (unreachable)"),
        Some(false) => (style("✗").red(), " (violated)"),
    };
    let text = format!("{names}{remark}");
    let mut lines = lines(&text);
    paragraph(&format!(
        "  {mark} {:<9} {}",
        kind(property.kind),
        lines.next().unwrap_or_default()
    ));
    lines.for_each(|line| detail(&line));
}

/// The effects of a run's last step, which are what an assertion has read.
fn last_effects(run: &RunReport) -> Vec<String> {
    let events = run.steps.last().into_iter().flat_map(|step| &step.events);
    let effects = events.filter(|event| !event.contains(assertions::VIOLATION));
    effects.map(|event| format!("       {event}")).collect()
}

/// A counterexample, followed by the reason why it violates its property.
fn narration(
    model: &Model,
    property: &PropertyReport,
    run: &RunReport,
    is_verbose: bool,
) -> Vec<String> {
    // With broken links, a run lasts for seconds, and most of its steps are heartbeats.
    if kind(property.kind) == "liveness" && model.has_broken_links() {
        let note = "Repeated steps, and messages that change no state, are left out. \
                    --format json has every step.";
        return [
            run.outline(),
            property.reason.clone(),
            vec![note.to_owned()],
        ]
        .concat();
    }
    let mut lines = if is_verbose {
        run.narrated()
    } else if property.reason.iter().any(|it| it == assertions::REASON) {
        let (actions, states) = (run.actions(), listed("Final state:", [run.final_state()]));
        [actions, last_effects(run), states].concat()
    } else if property.expected && run.cycle.is_none() {
        [run.actions(), listed("Final state:", [run.final_state()])].concat()
    } else {
        // The reason of an infinite run lists the states that stay.
        run.actions()
    };
    lines.extend_from_slice(&property.reason);
    if !is_verbose {
        lines.retain(|line| !line.trim_start().starts_with("in flight "));
    }
    lines
}
