//! Prints the totals over all shards, and every unexpected or undecided result.

use serde::Deserialize;

use super::{Merged, escaped};
use crate::command_line::shard::Work;
use quorate_checker::cli::layout::{self, counted};
use quorate_checker::cli::liveness;
use quorate_checker::cli::verdict::Shown;
use quorate_checker::report::{Outcome, RunReport, StepReport};

/// The parts of a check's JSON report that the `merge` command prints.
#[derive(Deserialize)]
pub struct Report {
    model: String,
    instance: String,
    seconds: f64,
    mutant: Option<String>,
    breaks_title: Option<String>,
    stopped: Option<String>,
    panic: Option<Panic>,
    states: Option<States>,
    last_seed: Option<u64>,
    #[serde(default)]
    collision_chance: f64,
    #[serde(default)]
    properties: Vec<Property>,
    #[serde(default)]
    unchecked: Vec<String>,
    #[serde(default)]
    liveness_checked: bool,
    #[serde(default)]
    reason: Vec<String>,
}

#[derive(Deserialize)]
struct Panic {
    message: String,
}

#[derive(Deserialize)]
struct States {
    unique: usize,
}

#[derive(Deserialize)]
struct Property {
    title: String,
    expected: bool,
    holds: Option<bool>,
    counterexample: Option<Run>,
    #[serde(default)]
    kind: String,
    #[serde(default)]
    vacuous: bool,
    #[serde(default)]
    reason: Vec<String>,
}

#[derive(Deserialize)]
struct Run {
    #[serde(default)]
    initial: Vec<String>,
    steps: Vec<Step>,
    cycle: Option<usize>,
}

#[derive(Deserialize)]
struct Step {
    action: String,
    #[serde(default)]
    state: Vec<String>,
}

impl Run {
    fn actions(&self) -> Vec<String> {
        let steps = self.steps.iter().map(|step| StepReport {
            action: step.action.clone(),
            events: Vec::new(),
            state: step.state.clone(),
        });
        let run = RunReport {
            initial: self.initial.clone(),
            steps: steps.collect(),
            cycle: self.cycle,
        };
        run.actions()
    }
}

fn paragraph(text: &str) {
    layout::paragraph(&escaped(text));
}

pub fn print(merged: &Merged) {
    let work = merged.header.work;
    for search in &merged.searches {
        findings(&search.report, search.outcome, work);
    }
    totals(merged);
    paragraph(&result(merged));
    let is_partial = |report: &Report| !report.unchecked.is_empty();
    if work == Work::Instances && merged.searches.iter().any(|it| is_partial(&it.report)) {
        paragraph("Some properties were not checked, because of --symmetry or --engine.");
    }
    if work != Work::Mutants {
        let decided = merged
            .searches
            .iter()
            .filter(|it| it.report.liveness_checked);
        paragraph(&liveness::counted_line(
            decided.count(),
            merged.searches.len(),
        ));
    }
}

/// Prints the problems of one search. Prints nothing if it finished with the expected verdicts.
fn findings(report: &Report, outcome: Outcome, work: Work) {
    let mut lines = Vec::new();
    let panic = report.panic.iter();
    lines.extend(panic.map(|panic| format!("The model panicked: {}", panic.message)));
    let stopped = report.stopped.iter();
    lines.extend(stopped.map(|why| format!("The search stopped {why}.")));
    if let (Some(title), Work::Mutants, None) = (&report.breaks_title, work, &report.panic) {
        match outcome {
            Outcome::AsExpected => {}
            Outcome::NotExhausted => lines.push(format!("{title}: undecided")),
            Outcome::NotAsExpected => lines.push(format!("{title}: the mutant SURVIVES")),
        }
    }
    if outcome != Outcome::AsExpected {
        lines.extend_from_slice(&report.reason);
    }
    for property in &report.properties {
        let shown = match (property.holds, property.expected) {
            (Some(_), _) if property.vacuous && property.kind != "reduction" => Shown::Vacuous,
            (Some(false), true) => Shown::Violated,
            (Some(true), false) => Shown::HoldsUnexpectedly,
            (None, _) if work == Work::Instances && report.stopped.is_none() => Shown::Undecided,
            _ => continue,
        };
        let verdict = shown.words().force_styling(false);
        lines.push(format!("{}: {verdict}", property.title));
        lines.extend(property.counterexample.iter().flat_map(Run::actions));
        lines.extend_from_slice(&property.reason);
    }
    let is_found = work == Work::MutantWalks && outcome == Outcome::AsExpected;
    if let (Some(seed), true) = (
        report.last_seed,
        is_found || outcome == Outcome::NotAsExpected,
    ) {
        lines.push(format!(
            "To repeat the last walk alone, add: --seed {seed} --seeds 1"
        ));
    }
    if lines.is_empty() {
        return;
    }
    paragraph(&match &report.mutant {
        Some(mutant) => format!("{} mutant {mutant} in {}:", report.model, report.instance),
        None => format!("{} {}:", report.model, report.instance),
    });
    (lines.iter()).for_each(|line| paragraph(&format!("  {line}")));
    paragraph("");
}

fn totals(merged: &Merged) {
    let (header, done) = (&merged.header, merged.searches.len() as u64);
    let reports = || merged.searches.iter().map(|search| &search.report);
    let size = match header.work {
        Work::Instances => {
            let verdicts = reports().map(|report| report.properties.len()).sum();
            let states = reports().flat_map(|report| &report.states);
            let states = states.fold(0_usize, |sum, states| sum.saturating_add(states.unique));
            let chance = reports().fold(0.0, |sum, report| sum + report.collision_chance);
            format!(
                "{}, {}, {}{}",
                header.work.counted(done),
                counted(verdicts, "verdict"),
                counted(states, "state"),
                quorate_checker::cli::summary::collision_risk(chance),
            )
        }
        Work::Mutants => header.work.counted(done),
        Work::Walks | Work::MutantWalks => format!("up to {}", header.work.counted(header.total)),
    };
    paragraph(&format!(
        "Merged {}: {size}, {:.1} s in total.",
        counted(header.shard.count as usize, "shard"),
        reports().fold(0.0, |sum, report| sum + report.seconds),
    ));
    if matches!(header.work, Work::Instances | Work::Mutants) && done < header.total {
        let skipped = header.work.counted(header.total - done);
        paragraph(&format!("Skipped by --fail-fast: {skipped}."));
    }
}

fn result(merged: &Merged) -> String {
    let work = merged.header.work;
    let stopped = merged
        .searches
        .iter()
        .filter(|it| it.report.stopped.is_some());
    let stopped = stopped.count();
    let text = match (work, merged.outcome) {
        (Work::Instances, Outcome::AsExpected) if stopped > 0 => {
            return format!(
                "Passed: no verdict was unexpected. Not exhaustive: {}.",
                work.counted(stopped as u64)
            );
        }
        (Work::Instances, Outcome::AsExpected) => {
            "Passed: every search was exhaustive, and no verdict was unexpected."
        }
        (Work::Mutants, Outcome::AsExpected) => "Passed: every mutant was found.",
        (Work::Instances | Work::Mutants, _) => {
            let with = |outcome| {
                let searches = merged.searches.iter();
                work.counted(searches.filter(|it| it.outcome == outcome).count() as u64)
            };
            let (failed, undecided) = (with(Outcome::NotAsExpected), with(Outcome::NotExhausted));
            return format!("{failed} FAILED, {undecided} UNDECIDED.");
        }
        (_, Outcome::NotAsExpected) => "FAILED: a walk found an unexpected violation or a panic.",
        (Work::Walks, _) => {
            "No walk found an unexpected violation, which proves nothing: use `check`."
        }
        (Work::MutantWalks, Outcome::AsExpected) => "A walk found the mutant.",
        (Work::MutantWalks, Outcome::NotExhausted) => "No walk found the mutant.",
    };
    text.to_owned()
}
