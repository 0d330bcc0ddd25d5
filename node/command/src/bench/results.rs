//! The results of a run.

use anyhow::{Result, anyhow};
use quorate_command::load::{Measured, plot_against, plot_to_string};

use super::comparison::Comparison;
use super::rows::Row;
use super::setup::Setup;
use super::{Arguments, summary};

pub(super) struct Results {
    pub(super) setup: Setup,
    pub(super) rows: Vec<Row>,
    pub(super) comparison: Option<Comparison>,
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

    /// An SVG of throughput and latency, against the setting that varies or else each other.
    pub(super) fn plot(&self, arguments: &Arguments) -> Result<String> {
        let disk = self.setup.disk.as_ref().map(|disk| format!("; {disk}"));
        let title = summary::values(arguments, &self.rows) + &disk.unwrap_or_default();
        let svg = match arguments.sweep() {
            Some(sweep) => {
                let values = self.rows.iter().map(|it| sweep.value(it.nodes, it.delay));
                let points = Vec::from_iter(values.zip(self.titled()));
                plot_against(&points, sweep.caption(), &title)
            }
            None => plot_to_string(&self.titled(), &title),
        };
        svg.map_err(|error| anyhow!("{error}"))
    }
}
