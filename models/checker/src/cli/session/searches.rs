//! Runs the searches of several instances side by side, and shows their progress.

use std::io::{IsTerminal, stderr};
use std::ops::ControlFlow;

use itertools::Itertools;

use super::Session;
use crate::cli::line::Format;
use crate::cli::plan::Planned;
use crate::cli::progress::{self, Watch};
use crate::cli::violations::Violations;
use crate::cli::{interrupt, json, lanes, output};
use crate::properties::Progress;
use crate::reports::listed::UsageError;
use crate::reports::report::{Outcome, Report, Stop};
use crate::search::Settings;
use crate::tell;

/// The maximum number of instances that are searched at a time. Each needs its own memory.
const LANES_MAX: usize = 4;

impl Session<'_> {
    /// Checks `instances` in parallel, and returns their reports in the same order. After each new
    /// report, calls `so_far` with all the reports collected up to then, and with the progress
    /// samples of the last search.
    pub fn check_instances(
        &self,
        instances: &[&Planned<'_>],
        so_far: &mut dyn FnMut(&[Report], Vec<Progress>),
    ) -> Result<Vec<Report>, UsageError> {
        let count = instances.len();
        let lanes = match self.searches_alone {
            true => 1,
            false => self.settings.threads.min(count).clamp(1, LANES_MAX),
        };
        // If several models are checked and stderr is a terminal, log only the instances that do
        // not pass. The passing instances are covered by each model's summary.
        let has_one_model = instances.iter().map(|it| it.entry.name()).all_equal();
        let logs_all = self.is_verbose || has_one_model || !stderr().is_terminal();
        let check = |index: usize| {
            let planned = instances[index];
            let place = (count > 1).then(|| format!("{}/{count} ", index + 1));
            let (model, place) = (planned.entry.name(), place.unwrap_or_default());
            let what = format!("{place}{model} {}", planned.instance);
            let watch = Watch::start(what.clone());
            let news = Violations::of(planned.entry, &what, count == 1);
            let progress = |progress: &Progress| {
                watch.report(progress);
                news.on_progress(progress);
            };
            let announce = |property, expected| news.on_violation(property, expected);
            let settings = Settings {
                threads: self.settings.threads.div_ceil(lanes),
                progress: Some(&progress),
                phases: Some(&|phase| watch.note_phase(phase)),
                violations: Some(&announce),
                ..self.settings.clone()
            };
            let report = check_with_diagnosis(planned, settings, &what);
            let samples = watch.finish();
            if let Ok(report) = &report {
                news.withdraw_those_that_hold(report);
            }
            if let Ok(report) = &report
                && count > 1
                && !interrupt::is_set()
                && (logs_all || report.outcome() != Outcome::AsExpected)
            {
                let (result, search) = (output::result(report), output::search_line(report));
                progress::print_between(|| tell!("{what}: {result}, {search}"));
            }
            (report, samples)
        };
        let (mut reports, mut error) = (Vec::new(), None);
        lanes::in_order(count, lanes, check, |(report, samples)| {
            let Ok(report) = report.map_err(|why| error = Some(why)) else {
                return ControlFlow::Break(());
            };
            let stops = self.stops_after(report.outcome(), report.shows_bug());
            progress::print_between(|| {
                if self.format == Format::Json {
                    json(&report);
                }
                reports.push(report);
                so_far(&reports, samples);
            });
            match stops {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        });
        error.map_or(Ok(reports), Err)
    }
}

/// Checks an instance, and warns the user if its state space looks infinite.
///
/// The state space looks infinite if the search keeps getting deeper while its frontier does not
/// grow. This function then stops the search and prints a diagnosis. The diagnosis may be wrong, so
/// if no bug was found, the function searches again without that stopping rule.
fn check_with_diagnosis(
    planned: &Planned<'_>,
    settings: Settings<'_>,
    what: &str,
) -> Result<Report, UsageError> {
    let report = planned.check(Settings {
        stops_at_growth: true,
        ..settings.clone()
    })?;
    if report.stopped != Some(Stop::Growth) {
        return Ok(report);
    }
    progress::print_between(|| tell!("{what}: {}", report.growth.join("\n")));
    if report.shows_bug() {
        return Ok(report);
    }
    progress::print_between(|| tell!("{what}: searching again, until a limit or Ctrl-C."));
    planned.check(settings)
}
