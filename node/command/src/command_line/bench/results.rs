//! The results of a run.

use anyhow::{Result, anyhow};
use quorate_command::load::{Measured, plot_to_string};

use super::baseline::Baseline;
use super::rows::Row;
use super::setup::Setup;

pub(super) struct Results {
    pub(super) setup: Setup,
    pub(super) rows: Vec<Row>,
    pub(super) baseline: Option<Baseline>,
}

impl Results {
    /// The medians, with each target's title as the name of the system.
    pub(super) fn titled(&self) -> Vec<Measured> {
        let titled = |row: &Row| Measured {
            system: row.title.to_owned(),
            ..row.median.clone()
        };
        self.rows.iter().map(titled).collect()
    }

    /// Throughput against latency, as SVG.
    pub(super) fn plot(&self, value_bytes: usize) -> Result<String> {
        let disk = self.setup.disk.as_ref().map(|disk| format!("; {disk}"));
        let title = format!("{value_bytes}-byte values{}", disk.unwrap_or_default());
        plot_to_string(&self.titled(), &title).map_err(|error| anyhow!("{error}"))
    }
}
