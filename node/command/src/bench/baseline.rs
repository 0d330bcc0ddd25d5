//! The file in which `--save-baseline` keeps results.

use std::fs::File;
use std::path::Path;

use anyhow::{Context, Result, bail};
use quorate_command::load::{Range, Ranges};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::rows::{Row, Series};
use super::setup::Setup;
use crate::client::values::read_at_most;

const FORMAT: &str = "quorate-bench-baseline";
/// Version 2 added each row's `series`, and the speed of the processors.
const VERSION: u64 = 2;
const BYTES_MAX: usize = 16 << 20;

#[derive(Deserialize, Serialize)]
pub(super) struct Baseline {
    format: String,
    version: u64,
    #[serde(flatten)]
    pub(super) setup: Setup,
    rows: Vec<SavedRow>,
}

#[derive(Deserialize, Serialize)]
pub(super) struct SavedRow {
    title: String,
    work: String,
    clients: usize,
    #[serde(flatten)]
    pub(super) ranges: Ranges,
    #[serde(default)]
    pub(super) series: Series,
}

impl SavedRow {
    /// Version 1 has only ranges, whose three values are the rounds of a default run. With more
    /// rounds, they overstate the noise.
    fn migrate(&mut self) {
        let rounds = self.ranges.rounds;
        let values =
            |it: Range| Vec::from_iter([it.min, it.median, it.max].into_iter().take(rounds));
        self.series.operations_per_second = values(self.ranges.operations_per_second_range);
        self.series.p50_milliseconds = values(self.ranges.p50_milliseconds_range);
    }
}

impl Baseline {
    /// The contents of a file that holds these results.
    pub(super) fn text_of(setup: &Setup, rows: &[Row]) -> Result<String> {
        let saved = |row: &Row| SavedRow {
            title: row.label.clone(),
            work: row.summary.median.work.clone(),
            clients: row.summary.median.clients,
            ranges: row.summary.ranges,
            series: row.series.clone(),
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
        if !matches!(value["version"].as_u64(), Some(1..=VERSION)) {
            bail!(
                "it has version {}, and this program reads versions 1 to {VERSION}",
                value["version"]
            );
        }
        let mut baseline: Self = serde_json::from_value(value).context("it is damaged")?;
        if baseline.version == 1 {
            baseline.rows.iter_mut().for_each(SavedRow::migrate);
        }
        // Release 0.3.0 and earlier named these loads after both operations.
        let share = baseline.setup.workload.get("share of reads");
        for row in &mut baseline.rows {
            row.work = match (row.work.split_once('+'), share.map(String::as_str)) {
                (Some((write, _)), Some("0%")) => write.to_owned(),
                (Some((_, read)), Some("100%")) => read.to_owned(),
                _ => continue,
            };
        }
        Ok(baseline)
    }

    /// The saved row of the same measurement.
    pub(super) fn row_like(&self, row: &Row) -> Option<&SavedRow> {
        let key = (
            &row.label,
            &row.summary.median.work,
            row.summary.median.clients,
        );
        let mut rows = self.rows.iter();
        rows.find(|it| (&it.title, &it.work, it.clients) == key)
    }
}
