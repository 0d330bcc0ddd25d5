//! Sums up the reports of random walks.

use std::collections::BTreeMap;

use quorate_checker::Progress;
use quorate_checker::report::{Outcome, Report};
use serde::Serialize;

use crate::service::OPERATIONS;

/// The result of a [`Simulation`](super::Simulation).
#[derive(Debug, Default, Serialize)]
pub struct Tally {
    /// The seed of the first walk.
    pub first_seed: u64,
    /// The number of walks, including those that a limit has cut short.
    pub walks: u64,
    /// The steps of all walks, without the drops of messages.
    pub steps: usize,
    /// The clients' commands and queries that returned during faults.
    pub operations: u64,
    /// The wall-clock time.
    pub seconds: f64,
    /// The safety properties that some walk has checked.
    pub invariants: Vec<&'static str>,
    /// For each witness or expected violation, the number of walks that have shown it.
    pub witnesses: BTreeMap<&'static str, u64>,
    /// The liveness properties that should hold.
    pub goals: BTreeMap<&'static str, Goal>,
    /// For each assumption about disks, the number of walks that have made it.
    pub disks: BTreeMap<&'static str, u64>,
    /// The first seed that has left a goal unreached, if each walk has its own report.
    pub unreached_seed: Option<u64>,
    /// The report of the last walk, if that has found an unexpected violation.
    #[serde(skip)]
    pub violation: Option<Report>,
    #[serde(skip)]
    pub(super) progress: Progress,
}

/// The walks that stabilised with the crashes that a liveness property tolerates.
#[derive(Debug, Default, Serialize)]
pub struct Goal {
    /// The number of walks that reached the goal.
    pub reached: u64,
    /// The number of walks that ended without it.
    pub unreached: u64,
    /// The longest time from stabilisation to the goal.
    pub longest_milliseconds: usize,
}

impl Tally {
    pub(super) fn new(first_seed: u64) -> Self {
        Self {
            first_seed,
            ..Self::default()
        }
    }

    /// The seed of the last walk.
    pub fn last_seed(&self) -> u64 {
        self.first_seed + self.walks.saturating_sub(1)
    }

    pub(super) fn add(&mut self, mut report: Report, walks: u64) {
        self.walks += walks;
        self.steps += report.states.generated;
        self.progress.generated = self.steps;
        self.progress.unique += report.states.unique;
        self.progress.depth = self.progress.depth.max(report.states.depth);
        if let Some(disks) = report.disks {
            *self.disks.entry(disks).or_default() += walks;
        }
        let walked = report.walked.take().unwrap_or_default();
        for (name, count) in walked.counts {
            if name == OPERATIONS {
                self.operations += count;
            } else {
                *self.witnesses.entry(name).or_default() += count;
            }
        }
        for property in &report.properties {
            let name = property.name;
            if property.kind == "sometimes" || !property.expected {
                *self.witnesses.entry(name).or_default() += walked.shown.get(name).unwrap_or(&0);
            } else if let Some(own) = walked.goals.get(name) {
                let goal = self.goals.entry(name).or_default();
                goal.reached += own.reached;
                goal.unreached += own.unreached;
                let wait = own.longest_wait.unwrap_or_default().as_millis() as usize;
                goal.longest_milliseconds = goal.longest_milliseconds.max(wait);
                if own.unreached > 0 && walks == 1 {
                    self.unreached_seed = self.unreached_seed.or(Some(self.last_seed()));
                }
            } else if ["always", "every step"].contains(&property.kind)
                && !self.invariants.contains(&name)
            {
                self.invariants.push(name);
            }
        }
        if report.outcome() == Outcome::NotAsExpected {
            self.violation = Some(report);
        }
    }

    /// The walks pass if they violate nothing and reach every goal. With a `demand`, each witness
    /// must occur in that many walks, and an unreached goal is a failure rather than undecided.
    pub fn outcome(&self, demand: Option<u64>) -> Outcome {
        let is_unreached = self.goals.values().any(|goal| goal.unreached > 0);
        let is_rare = self.witnesses.values().any(|walks| Some(*walks) < demand);
        if self.violation.is_some() || is_rare || is_unreached && demand.is_some() {
            Outcome::NotAsExpected
        } else if is_unreached || self.walks == 0 {
            Outcome::NotExhausted
        } else {
            Outcome::AsExpected
        }
    }
}
