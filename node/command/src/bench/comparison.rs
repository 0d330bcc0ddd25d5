//! The comparison of a run with a baseline.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use quorate_command::load::Range;
use serde::Serialize;

use super::Arguments;
use super::baseline::Baseline;
use super::rows::Row;
use super::setup::{Facts, Setup};
use super::significance::{Finding, Test};
use super::sweep::Sweep;

/// The factor between two readings of a probe beyond which the runs are not comparable.
const DRIFT_MAX: f64 = 1.5;
/// A row has verdicts on its speed, its messages and its syncs.
const VERDICTS_PER_ROW: usize = 3;
/// The verdict on a row that has no [`Change`].
pub(super) const NOT_IN_BASELINE: &str = "not in the baseline";

pub(super) struct Comparison {
    pub(super) baseline: Baseline,
    /// A sentence for each condition that makes the runs not comparable.
    pub(super) differences: Vec<String>,
    test: Test,
    is_open_loop: bool,
}

/// A row relative to the baseline. Each ratio divides this run's median by the baseline's.
#[derive(Serialize)]
pub(super) struct Change<'a> {
    pub(super) operations_per_second_ratio: f64,
    pub(super) p50_ratio: f64,
    pub(super) p99_ratio: f64,
    pub(super) verdict: &'static str,
    /// The largest factor in speed that noise and drift can explain.
    pub(super) tolerance: Option<f64>,
    pub(super) messages: Option<CountChange>,
    pub(super) syncs: Option<CountChange>,
    differences: &'a [String],
}

/// The medians of a count per operation.
#[derive(Serialize)]
pub(super) struct CountChange {
    pub(super) before: f64,
    pub(super) now: f64,
    pub(super) verdict: &'static str,
}

impl Comparison {
    pub(super) fn new(arguments: &Arguments, baseline: Baseline, new: &Setup, rows: usize) -> Self {
        let old = &baseline.setup;
        // A row's label has its value of a list, so the rest of the list does not matter.
        let listed = arguments.sweep().map(|sweep| match sweep {
            Sweep::Nodes => "nodes",
            Sweep::Delay => "delay",
            Sweep::ValueSize => "value size",
        });
        let mut differences = differences_in("workload", &old.workload, &new.workload, listed);
        differences.extend(differences_in("machine", &old.machine, &new.machine, None));
        let mut drift = 1.0_f64;
        if let (Some(old), Some(new)) = (old.sync_milliseconds, new.sync_milliseconds) {
            drift = drift.max(factor(old, new));
            if factor(old, new) > DRIFT_MAX {
                differences.push(format!(
                    "The baseline's disk differs: a sync took {old:.2} ms, and now takes {new:.2} ms."
                ));
            }
        }
        if let (Some(old), Some(new)) = (old.system_calls_per_second, new.system_calls_per_second) {
            drift = drift.max(factor(old, new));
            if factor(old, new) > DRIFT_MAX {
                differences.push(format!(
                    "The baseline's processors differ: they made {old:.0} system calls per second, \
                     and now make {new:.0}."
                ));
            }
        }
        let comparisons = VERDICTS_PER_ROW * rows;
        Self {
            baseline,
            differences,
            test: Test { comparisons, drift },
            is_open_loop: arguments.rate.is_some(),
        }
    }

    /// Fails if the baseline has none of the rows, so that nothing was compared.
    pub(super) fn check_shares_a_row(&self, rows: &[Row]) -> Result<()> {
        if rows.iter().all(|row| self.baseline.row_like(row).is_none()) {
            bail!(
                "nothing was compared, because no row of this run is in the baseline: use the \
                 protocols, operations and clients of its command, `{}`",
                self.baseline.setup.command
            );
        }
        Ok(())
    }

    /// Compares a row with the same measurement of the baseline, if there is one. An open loop
    /// fixes the throughput, so its verdict is about the median latency.
    pub(super) fn change(&self, row: &Row) -> Option<Change<'_>> {
        let saved = self.baseline.row_like(row)?;
        let (test, old, new) = (self.test, &saved.series, &row.series);
        let speed = if self.is_open_loop {
            // The order is reversed, because a lower latency is faster.
            test.compare_times(&new.p50_milliseconds, &old.p50_milliseconds)
        } else {
            test.compare_times(&old.operations_per_second, &new.operations_per_second)
        };
        let speed = speed.filter(|_| self.differences.is_empty());
        let (before, now) = (saved.ranges, &row.summary.median);
        Some(Change {
            operations_per_second_ratio: now.operations_per_second
                / before.operations_per_second_range.median,
            p50_ratio: now.p50_milliseconds / before.p50_milliseconds_range.median,
            p99_ratio: now.p99_milliseconds / before.p99_milliseconds_range.median,
            verdict: self.verdict(speed.as_ref(), "faster", "slower"),
            tolerance: speed.map(|finding| finding.tolerance),
            messages: self.count_change(&old.messages_per_operation, &new.messages_per_operation),
            syncs: self.count_change(&old.syncs_per_operation, &new.syncs_per_operation),
            differences: &self.differences,
        })
    }

    fn count_change(&self, old: &[f64], new: &[f64]) -> Option<CountChange> {
        if old.is_empty() || new.is_empty() {
            return None;
        }
        let finding = self.test.compare_counts(old, new);
        Some(CountChange {
            before: Range::of(old).median,
            now: Range::of(new).median,
            verdict: self.verdict(finding.as_ref(), "more", "fewer"),
        })
    }

    fn verdict(
        &self,
        finding: Option<&Finding>,
        risen: &'static str,
        fallen: &'static str,
    ) -> &'static str {
        match finding {
            _ if !self.differences.is_empty() => "not comparable",
            None => "too few rounds",
            Some(finding) if finding.has_risen() => risen,
            Some(finding) if finding.has_fallen() => fallen,
            Some(_) => "no clear change",
        }
    }
}

/// The larger value divided by the smaller.
fn factor(one: f64, other: f64) -> f64 {
    one.max(other) / one.min(other)
}

fn differences_in(subject: &str, old: &Facts, new: &Facts, except: Option<&str>) -> Vec<String> {
    let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    let is_changed =
        |name: &&String| old.get(*name) != new.get(*name) && except != Some(name.as_str());
    let sentence = |name: &String| {
        let [old, new] = [old, new].map(|facts| facts.get(name).map_or("not set", String::as_str));
        format!("The baseline's {subject} differs in {name}: {old} then, {new} now.")
    };
    names.into_iter().filter(is_changed).map(sentence).collect()
}
