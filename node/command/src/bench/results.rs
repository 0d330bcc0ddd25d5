//! The results of a run.

use anyhow::{Result, anyhow};
use quorate_command::load::{Tick, plot_against, plot_to_string};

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
    /// An SVG of throughput and latency, against the setting that varies or else each other.
    pub(super) fn plot(&self, arguments: &Arguments) -> Result<String> {
        let disk = self.setup.disk.as_ref().map(|disk| format!("; {disk}"));
        let title = summary::values(arguments, &self.rows) + &disk.unwrap_or_default();
        let svg = match arguments.sweep() {
            Some(sweep) => {
                let point = |row: &Row| {
                    let value = row.swept_value?;
                    let position = sweep.position(value);
                    Some((row.titled(), Tick { value, position }))
                };
                let (measured, ticks): (Vec<_>, Vec<_>) =
                    self.rows.iter().filter_map(point).unzip();
                plot_against(&measured, &ticks, sweep.caption(), &title)
            }
            None => plot_to_string(&Vec::from_iter(self.rows.iter().map(Row::titled)), &title),
        };
        svg.map_err(|error| anyhow!("{error}"))
    }
}
