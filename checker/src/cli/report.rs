//! Prints the verdicts, the counterexamples and the assumptions of one check.

use console::style;
use itertools::Itertools;

use super::counterexample::{Form, PrintedRuns, first_shown, narration, usual_form};
use super::layout::{count, json, paragraph, print, wrap};
use super::program::CommandLine;
use super::subcommand::Verb;
use super::verdict::{NOTHING_CHECKED, explanation, kind, search_line, verdict};
use crate::families::built::{IN_FLIGHT, Label};
use crate::families::instances::DEFAULT;
use crate::properties::Strength;
use crate::reports::address::RUN_STEPS_MAX;
use crate::reports::report::{
    DECLARED, Outcome, PropertyReport, Report, RunReport, SAME_STATES, SAME_WORST_CASES,
    StrayMessage,
};
use crate::search::panics::with_place;

/// The column at which the names of properties begin.
const INDENT: usize = 14;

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

/// Wraps a text at any space.
fn sentence(text: &str) -> impl Iterator<Item = String> {
    wrap(text, 80 - INDENT).into_iter()
}

pub fn item(label: &str, text: &str) {
    labelled(&format!("{label:<11}"), lines(text));
}

/// `label` must be 11 columns wide.
fn labelled(label: &str, mut lines: impl Iterator<Item = String>) {
    paragraph(&format!("  {label} {}", lines.next().unwrap_or_default()));
    lines.for_each(|line| detail(&line));
}

pub fn detail(text: &str) {
    lines(text).for_each(|line| paragraph(&format!("{:INDENT$}{line}", "")));
}

pub fn print_stray_messages(messages: &[StrayMessage]) {
    for message in messages {
        item("warning", &message.to_string());
    }
    if !messages.is_empty() {
        detail("Add the actor, or name a client or an observer with `ModelCheck::actor_names`.");
    }
}

fn indented(lines: &[String]) {
    for line in lines {
        paragraph(&format!("  {line}"));
    }
}

/// Prints the model's name, its `bounds`, and the purpose of its instance or its planted bug.
pub fn print_heading(label: &Label, bounds: &str) {
    let mut heading = style(label.heading()).bold().to_string();
    let instance = label.selection.instance.as_ref();
    let instance = instance.filter(|name| *name != DEFAULT);
    if let Some(name) = instance {
        heading += &format!(", instance {name}");
    }
    if !bounds.is_empty() {
        heading += &format!(": {bounds}");
    }
    paragraph(&heading);
    if let Some(mutant) = &label.mutant {
        paragraph(&format!("  planted bug: {}", mutant.summary));
    } else if instance.is_some() && !label.summary.is_empty() {
        item("purpose", label.summary);
    }
}

/// The line of JSON for `report`. With a planted bug, it says whether the bug has shown.
pub fn json_of(label: &Label, report: &Report) -> serde_json::Value {
    let mut line = serde_json::json!(report);
    if let Some(mutant) = &label.mutant {
        line["mutant"] = mutant.mutant.into();
        line["breaks"] = mutant.breaks.into();
        line["found"] = report.shows(mutant).into();
    }
    line
}

pub fn print_json(label: &Label, report: &Report) {
    match label.mutant {
        Some(_) => json(&json_of(label, report)),
        // This keeps the order of the fields.
        None => json(report),
    }
}

/// Lists safety properties. The assertions are many, so only a verbose report names them.
pub fn safety_in_words(label: &Label, titles: &[&'static str], is_verbose: bool) -> String {
    let (asserted, mut words): (Vec<&str>, Vec<&str>) =
        titles.iter().partition(|it| label.assertions.contains(it));
    let summary = match asserted[..] {
        [] => return words.join(", "),
        [only] => only.to_owned(),
        _ if is_verbose => format!("these assertions on each step: {}", asserted.join("; ")),
        _ => format!("{} assertions on each step", asserted.len()),
    };
    words.push(&summary);
    words.join(", ")
}

/// The report of a search or of random walks, ready to be printed.
pub struct Printed<'a> {
    pub line: &'a CommandLine,
    pub label: &'a Label,
    pub report: &'a Report,
    /// Only a report that stands alone shows the run of an expected violation.
    pub is_alone: bool,
    /// Whether a counterexample has each step's effects, the messages in flight and the assumptions.
    pub is_verbose: bool,
}

impl Printed<'_> {
    /// Prints all that follows the heading.
    pub fn print(&self) {
        let report = self.report;
        self.print_findings();
        if report.properties.is_empty() && report.panic.is_none() {
            paragraph(&format!("  {NOTHING_CHECKED}"));
        }
        if report.outcome() == Outcome::NotAsExpected {
            self.print_undecided();
        }
        // If the search has stopped at a counterexample, nothing else depends on its assumptions.
        if self.is_verbose || !report.shows_bug() || !self.label.fails_fast {
            self.print_unchecked();
            self.print_assumptions();
        }
        self.print_fairness();
        print_stray_messages(&report.stray_messages);
        paragraph(&format!(
            "  search      {}",
            search_line(report, self.is_verbose)
        ));
    }

    /// Prints the verdicts, and any panic.
    pub fn print_findings(&self) {
        let mut printed = PrintedRuns::default();
        for wanted in ["safety", "liveness", "witness", "reduction"] {
            let properties = self.report.properties.iter();
            let shown = properties.filter(|it| kind(it) == wanted && self.is_shown(it));
            for alike in shown.collect_vec().chunk_by(|one, next| {
                is_plain(one)
                    && is_plain(next)
                    && (one.holds, &one.reason) == (next.holds, &next.reason)
            }) {
                self.print_verdict(alike);
                self.print_evidence(alike[0], &mut printed);
            }
        }
        let mut unexpected = self.report.properties.iter().filter(|it| it.expected);
        if unexpected.any(|it| it.counterexample.is_some()) && !self.label.notation.is_empty() {
            let in_flight = self.is_verbose.then_some(&IN_FLIGHT);
            for line in self.label.notation.iter().chain(in_flight) {
                labelled("notation   ", sentence(line));
            }
        }
        if let Some(panic) = &self.report.panic {
            let message = with_place(&panic.message);
            paragraph(&format!("  The model panicked: {message}"));
            indented(&panic.lines());
        }
    }

    fn is_shown(&self, property: &PropertyReport) -> bool {
        if property.outcome() == Outcome::NotAsExpected || is_comparison(property) {
            return true;
        }
        if property.is_trivial {
            return false;
        }
        if kind(property) == "reduction" {
            let is_open = property.holds.is_none() && !property.reason.is_empty();
            return !property.is_of_subsumption() && (is_open || self.is_verbose);
        }
        // If the search has stopped at a violation, the other verdicts would only distract the user.
        self.report.outcome() != Outcome::NotAsExpected
            || property.holds.is_some() && !self.label.fails_fast && self.report.seeds.is_none()
    }

    /// Prints the verdict that the properties of `alike` share. A title is a sentence, so it gets a
    /// line of its own.
    fn print_verdict(&self, alike: &[&PropertyReport]) {
        let (mark, word) = verdict(alike[0]);
        let kind = if is_comparison(alike[0]) {
            "compared"
        } else {
            kind(alike[0])
        };
        let label = format!("{mark} {kind:<9}");
        let remark = word.map_or(String::new(), |word| format!(" ({word})"));
        let mut names = Vec::new();
        for property in alike {
            if property.title == property.name {
                names.push(property.name);
            } else {
                labelled(&label, sentence(&format!("{}{remark}", property.title)));
            }
        }
        let text = if kind == "safety" {
            safety_in_words(self.label, &names, self.is_verbose)
        } else {
            names.join("; ")
        };
        if !names.is_empty() {
            labelled(&label, lines(&(text + &remark)));
        }
    }

    fn print_evidence<'p>(&self, property: &'p PropertyReport, printed: &mut PrintedRuns<'p>) {
        if let Some(why) = property.why_expected.as_ref().filter(|it| *it != DECLARED) {
            sentence(why).for_each(|line| detail(&line));
        }
        let Some(run) = &property.counterexample else {
            explanation(property).iter().for_each(|line| detail(line));
            return self.print_link(property);
        };
        let is_unsafe = first_shown(self.report).is_some_and(|it| kind(it) == "safety");
        if !property.expected && !self.is_alone {
            let command = self.line.command_for(Verb::Check, &self.label.selection);
            print(&format!("{:INDENT$}{}", "", style(command).dim()));
        } else if kind(property) == "liveness" && is_unsafe && !self.is_verbose {
            detail("--verbose prints this run too.");
        } else if let Some(reference) = printed.reference(property) {
            indented(&reference);
        } else {
            indented(&self.narration(property, run));
            self.print_link(property);
        }
    }

    fn narration(&self, property: &PropertyReport, run: &RunReport) -> Vec<String> {
        let form = if kind(property) == "liveness" && self.label.is_outlined {
            Form::Outline
        } else if self.is_verbose {
            Form::Effects
        } else {
            usual_form(property)
        };
        narration(run, &property.reason, form)
    }

    /// Prints the command and the URL that open a run in the Explorer. The lines are not wrapped, so
    /// that they can be copied.
    fn print_link(&self, property: &PropertyReport) {
        let Some(address) = &property.address else {
            return;
        };
        let steps = (property.counterexample.as_ref()).map_or(0, |run| run.steps.len());
        if steps > RUN_STEPS_MAX {
            return paragraph(&format!(
                "  The Explorer opens at most {} steps, and this run has {}. --format json has \
                 all of them.",
                count(RUN_STEPS_MAX),
                count(steps)
            ));
        }
        let selection = &self.label.selection;
        let command = self.line.command_for(Verb::Explore, selection);
        print(&format!("  Explore: {command} --quorate"));
        // With its query, the link also works in an Explorer that was started with another model.
        let address = address.replacen('#', &format!("?{}#", selection.query()), 1);
        print(&format!("  Open:    {address}"));
    }

    /// Names the properties that a violation has left without a verdict.
    fn print_undecided(&self) {
        let properties = self.report.properties.iter();
        let undecided = properties.filter(|it| it.holds.is_none() && kind(it) != "reduction");
        let (asserted, mut titles): (Vec<&str>, Vec<&str>) = undecided
            .map(|it| it.title)
            .partition(|title| self.label.assertions.contains(title));
        let summary = safety_in_words(self.label, &asserted, false);
        if !asserted.is_empty() {
            titles.push(&summary);
        }
        if !titles.is_empty() {
            item("? undecided", &titles.join("; "));
        }
    }

    fn print_unchecked(&self) {
        let (names, presentation) = (&self.report.unchecked, &self.label.presentation);
        if names.is_empty() {
            return;
        }
        let mut titles = names.iter().map(|name| presentation.title(name));
        item("not checked", &titles.join("; "));
        if let Some(hint) = self.label.hint {
            detail(&format!("({hint})"));
        }
    }

    fn print_assumptions(&self) {
        let (report, label) = (self.report, self.label);
        let mut assumptions = Vec::from_iter(report.disks);
        assumptions.extend(report.restrictions.iter().map(String::as_str));
        if label.environment.is_none() {
            assumptions.extend(report.timing);
        }
        assumptions.iter().for_each(|it| item("assumption", it));
        (report.reductions.iter()).for_each(|it| item("reduction", it));
        report.symmetry.iter().for_each(|it| item("symmetry", it));
        report.rounds.iter().for_each(|it| item("rounds", it));
    }

    fn print_fairness(&self) {
        // A counterexample to liveness lists the fairness itself.
        let is_listed = self.report.shows_bug() || self.label.environment.is_some();
        if !self.report.has_liveness() || is_listed {
            return;
        }
        for assumption in &self.report.fairness {
            let strength = match assumption.strength {
                Strength::Weak => "weak",
                Strength::Strong => "strong",
            };
            item("fairness", &format!("{} ({strength})", assumption.title));
        }
    }

    pub fn print_worst_runs(&self) {
        for worst in &self.report.worst_cases {
            if let Some(run) = &worst.run {
                paragraph(&format!("  The worst run of “{}”:", worst.property));
                indented(&run.actions());
            }
        }
    }
}

fn is_comparison(property: &PropertyReport) -> bool {
    [SAME_STATES, SAME_WORST_CASES].contains(&property.name)
}

/// Whether a verdict can share its line with others.
fn is_plain(property: &PropertyReport) -> bool {
    let has_time = property.holds.is_some() && kind(property) == "liveness";
    property.holds != Some(false)
        && !property.vacuous
        && property.expected
        && !has_time
        && kind(property) != "reduction"
}
