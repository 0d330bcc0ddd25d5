//! Prints reports as JSON lines.
//!
//! The JSON includes each property's title, which the public report structs lack. Adding a field to
//! those structs would be a breaking change, so this module wraps them instead.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::layout::print;
use super::verdict::why_expected;
use super::walked::Counts;
use crate::families::request::Report;
use crate::reports::listed::MutantSummary;
use crate::reports::presentation::Presentation;
use crate::reports::report::{
    Engine, FairnessReport, MutantReport, PanicReport, PropertyReport, States, WorstCase, json_line,
};
use crate::reports::settled::Settled;

/// Prints `object` as one line of JSON.
pub fn json(object: &impl Serialize) {
    print(&json_line(object));
}

/// The seeds of the random walks that were taken.
#[derive(Clone, Copy, Serialize)]
pub struct Seeds {
    pub first_seed: u64,
    pub last_seed: u64,
}

#[derive(Serialize)]
struct Titled<'a, T> {
    #[serde(flatten)]
    named: &'a T,
    title: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    why_expected: Option<String>,
}

/// The JSON form of a check. It has the fields of `CheckReport` in the same order, plus extra
/// fields. Adding those to the public struct would be a breaking change.
#[derive(Serialize)]
struct Check<'a> {
    model: &'a str,
    instance: &'a str,
    parameters: &'a Value,
    engine: Engine,
    exhausted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    panic: Option<&'a PanicReport>,
    states: States,
    #[serde(skip_serializing_if = "Option::is_none")]
    tuples: Option<usize>,
    collision_chance: f64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fairness: Vec<Titled<'a, FairnessReport>>,
    seconds: f64,
    properties: Vec<Titled<'a, PropertyReport>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    unchecked: &'a [&'a str],
    liveness_checked: bool,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    settled: &'a [Settled],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    worst_cases: &'a [WorstCase],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    restrictions: &'a [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    symmetry: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rounds: Option<&'a str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    reductions: &'a [&'a str],
    #[serde(skip_serializing_if = "Option::is_none")]
    timing: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    disks: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    walks: Option<Counts<'a>>,
    #[serde(flatten)]
    seeds: Option<Seeds>,
}

pub fn check(presentation: &Presentation, report: &Report, seeds: Option<Seeds>) {
    json(&titled(presentation, report, seeds));
}

/// Prints a report of random walks under the key `swarm`, so that programs do not mistake it for an
/// exhaustive search.
pub fn swarm(presentation: &Presentation, report: &Report, seeds: Seeds) {
    json(&BTreeMap::from([(
        "swarm",
        titled(presentation, report, Some(seeds)),
    )]));
}

fn titled<'a>(presentation: &Presentation, report: &'a Report, seeds: Option<Seeds>) -> Check<'a> {
    let fairness = report.fairness.iter().map(|named| Titled {
        named,
        title: presentation.title(named.name),
        why_expected: None,
    });
    let properties = report.properties.iter().map(|named| Titled {
        named,
        title: presentation.title(named.name),
        why_expected: why_expected(presentation, report, named),
    });
    Check {
        model: report.model,
        instance: &report.instance,
        parameters: &report.parameters,
        engine: report.engine,
        exhausted: report.exhausted,
        stopped: report.stopped.as_deref(),
        panic: report.panic.as_ref(),
        states: report.states,
        tuples: report.tuples(),
        collision_chance: report.collision_chance,
        fairness: fairness.collect(),
        seconds: report.seconds,
        properties: properties.collect(),
        unchecked: &report.unchecked,
        liveness_checked: report.decides_liveness(),
        settled: &report.settled,
        worst_cases: &report.worst_cases,
        restrictions: &report.restrictions,
        reductions: &report.reductions,
        timing: report.timing,
        disks: report.disks,
        rounds: report.rounds.as_deref(),
        symmetry: report.symmetry.as_deref(),
        walks: report.walked.as_ref().map(Counts::of),
        seeds,
    }
}

#[derive(Serialize)]
struct Mutant<'a, T> {
    #[serde(flatten)]
    mutant: &'a T,
    breaks_title: &'a str,
    #[serde(flatten)]
    seeds: Option<Seeds>,
}

pub fn mutant(presentation: &Presentation, mutant: &MutantReport, seeds: Option<Seeds>) {
    json(&Mutant {
        mutant,
        breaks_title: presentation.title(mutant.breaks),
        seeds,
    });
}

pub fn listed_mutant(presentation: &Presentation, mutant: &MutantSummary) {
    json(&Mutant {
        mutant,
        breaks_title: presentation.title(mutant.breaks),
        seeds: None,
    });
}
