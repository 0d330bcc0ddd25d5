//! Saved results, and the comparison of a run with them.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::rows::{Range, Ranges, Row};
use super::setup::{Facts, Setup};
use crate::command_line::data::read_at_most;

const FORMAT: &str = "quorate-bench-baseline";
/// The version of the format. Added fields do not change it, because readers ignore them.
const VERSION: u64 = 1;
const BYTES_MAX: usize = 16 << 20;
/// With fewer rounds, a range says too little about the noise.
const ROUNDS_MIN: usize = 3;
/// The ratio between two sync times from which the disks count as different.
const SYNC_RATIO_MAX: f64 = 1.5;

#[derive(Deserialize, Serialize)]
pub(super) struct Baseline {
    format: String,
    version: u64,
    #[serde(flatten)]
    pub(super) setup: Setup,
    rows: Vec<SavedRow>,
}

#[derive(Deserialize, Serialize)]
struct SavedRow {
    title: String,
    work: String,
    clients: usize,
    #[serde(flatten)]
    ranges: Ranges,
}

/// A row relative to the baseline. Each ratio divides this run's median by the baseline's.
#[derive(Serialize)]
pub(super) struct Change {
    pub(super) operations_per_second_ratio: f64,
    pub(super) p50_ratio: f64,
    pub(super) p99_ratio: f64,
    pub(super) verdict: &'static str,
}

impl Baseline {
    /// The contents of a file that holds these results.
    pub(super) fn text_of(setup: &Setup, rows: &[Row]) -> Result<String> {
        let saved = |row: &Row| SavedRow {
            title: row.label.clone(),
            work: row.median.work.clone(),
            clients: row.median.clients,
            ranges: row.ranges,
        };
        let baseline = Self {
            format: FORMAT.to_owned(),
            version: VERSION,
            setup: setup.clone(),
            rows: rows.iter().map(saved).collect(),
        };
        Ok(serde_json::to_string_pretty(&baseline)? + "\n")
    }

    pub(super) fn read(file: &Path) -> Result<Self> {
        let read = || {
            let bytes = read_at_most(File::open(file)?, BYTES_MAX)?;
            Self::parse(&bytes.with_context(|| format!("it is longer than {BYTES_MAX} bytes"))?)
        };
        read().with_context(|| format!("cannot read the baseline {}", file.display()))
    }

    fn parse(bytes: &[u8]) -> Result<Self> {
        let foreign = "it is not a file that --save-baseline wrote";
        let value: Value = serde_json::from_slice(bytes).context(foreign)?;
        if value["format"] != FORMAT {
            bail!(foreign);
        }
        if value["version"] != VERSION {
            bail!(
                "it has version {}, and this program reads version {VERSION}",
                value["version"]
            );
        }
        serde_json::from_value(value).context("it is damaged")
    }

    /// Compares a row with the same measurement of the baseline, if there is one. An open loop
    /// fixes the throughput, so its verdict is about the median latency.
    pub(super) fn change(&self, row: &Row, is_open_loop: bool) -> Option<Change> {
        let key = (row.label.as_str(), &row.median.work, row.median.clients);
        let mut rows = self.rows.iter();
        let old = rows
            .find(|it| (it.title.as_str(), &it.work, it.clients) == key)?
            .ranges;
        let new = row.ranges;
        let (old_rate, new_rate) = (
            old.operations_per_second_range,
            new.operations_per_second_range,
        );
        let (old_p50, new_p50) = (old.p50_milliseconds_range, new.p50_milliseconds_range);
        Some(Change {
            operations_per_second_ratio: new_rate.median / old_rate.median,
            p50_ratio: new_p50.median / old_p50.median,
            p99_ratio: new.p99_milliseconds_range.median / old.p99_milliseconds_range.median,
            verdict: match is_open_loop {
                _ if old.rounds.min(new.rounds) < ROUNDS_MIN => "too few rounds",
                true => verdict(old_p50, new_p50),
                false => verdict(new_rate, old_rate),
            },
        })
    }

    /// A sentence for each condition that differs from the baseline's.
    pub(super) fn differences(&self, new: &Setup) -> Vec<String> {
        let old = &self.setup;
        let mut all = differences("workload", &old.workload, &new.workload);
        all.extend(differences("machine", &old.machine, &new.machine));
        if let (Some(old), Some(new)) = (old.sync_milliseconds, new.sync_milliseconds)
            && old.max(new) > SYNC_RATIO_MAX * old.min(new)
        {
            all.push(format!(
                "The baseline's disk differs: a sync took {old:.2} ms, and now takes {new:.2} ms."
            ));
        }
        all
    }
}

/// "faster" if `first` lies entirely above `second`, and "slower" if it lies entirely below.
fn verdict(first: Range, second: Range) -> &'static str {
    if first.min > second.max {
        "faster"
    } else if first.max < second.min {
        "slower"
    } else {
        "ranges overlap"
    }
}

fn differences(subject: &str, old: &Facts, new: &Facts) -> Vec<String> {
    let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    let changed = names
        .into_iter()
        .filter(|name| old.get(*name) != new.get(*name));
    let sentence = |name: &String| {
        let [old, new] = [old, new].map(|facts| facts.get(name).map_or("not set", String::as_str));
        format!("The baseline's {subject} differs in {name}: {old} then, {new} now.")
    };
    changed.map(sentence).collect()
}
