//! Implements `check` and the default run, which checks every model.

use std::io::{IsTerminal, stderr};
use std::ops::ControlFlow;
use std::time::Instant;

use itertools::Itertools;

use super::{Session, worst};
use crate::cli::advice::Undecided;
use crate::cli::cells::Cells;
use crate::cli::layout::{paragraph, print};
use crate::cli::line::Format;
use crate::cli::output::{self, Printer};
use crate::cli::plan::{Plan, Planned};
use crate::cli::progress::{self, Watch};
use crate::cli::shard::Work;
use crate::cli::swarm::{self, ShortSwarm};
use crate::cli::violations::Violations;
use crate::cli::{arguments, interrupt, json, lanes, liveness, summary};
use crate::families::entry::Entry;
use crate::properties::Progress;
use crate::reports::listed::UsageError;
use crate::reports::report::{AddedTable, Outcome, Report, Stop};
use crate::search::{Engine, Settings};

/// The maximum number of instances that are searched at a time. Each needs its own memory.
const LANES_MAX: usize = 4;

impl Session<'_> {
    /// Checks the instances in `plan`, and prints their reports.
    pub fn check(&self, plan: &Plan<'_>) -> Result<Outcome, UsageError> {
        let start = Instant::now();
        let part = self.begin(Work::Instances, plan.instances.len() as u64);
        let instances = part.deal(&plan.instances);
        interrupt::begin("instance", instances.len());
        self.print_assumed(plan);
        let (written, cells) = instances.split_at(instances.partition_point(|it| !it.is_cell));
        let models = written.iter().map(|planned| planned.entry);
        let models = models
            .dedup_by(|one, next| one.name() == next.name())
            .collect_vec();
        // When checking several models, print each model's summary as soon as that model is done.
        let prints_early = plan.is_whole
            && part.shard().is_none()
            && models.len() > 1
            && self.format == Format::Table
            && !self.is_verbose;
        let mut printed = 0;
        let reports = self.check_instances(written, &mut |reports| {
            let next = written
                .get(reports.len())
                .map(|planned| planned.entry.name());
            if prints_early
                && !interrupt::is_set()
                && next != reports.last().map(|report| report.model)
            {
                let checked = by_model(&models, reports);
                let (entry, reports) = checked[printed];
                self.print_model(entry, reports, true, false);
                summary::model(self.line, &models, &checked);
                printed += 1;
            }
        })?;
        let mut outcomes: Vec<Outcome> = reports.iter().map(Report::outcome).collect();
        let has_bug = reports.iter().any(Report::shows_bug);
        let cells = match self.settings.fails_fast && has_bug || interrupt::is_set() {
            true => Cells::default(),
            false => Cells::check(self.line, cells, &self.settings, self.format)?,
        };
        outcomes.extend(&cells.outcomes);
        let skipped = instances.len() - outcomes.len();
        let checked = by_model(&models, &reports);
        // The summary and the model-specific tables describe a model as a whole. They are valid
        // only if this process checked all default instances and properties.
        let is_whole = plan.is_whole && skipped == 0 && part.shard().is_none();
        let mut tables = Vec::new();
        let goes_on = |_: &&(&dyn Entry, _)| is_whole && !interrupt::is_set();
        for &(entry, reports) in checked.iter().filter(goes_on) {
            let replaces_properties = checked.len() == 1 && entry.tabulates_refuted();
            if self.format == Format::Json || self.is_verbose || replaces_properties {
                tables.extend(self.tables(entry, reports));
            }
        }
        // After the exhaustive searches, run random walks (`swarms`). Skip the walks if the user
        // narrowed the check, for example to one instance or one property.
        let is_default_run = is_whole && (checked.len() > 1 || self.line.models.len() == 1);
        let swarms = match is_default_run && self.settings.engine == Engine::Quorate {
            true => self.swarms(&models)?,
            false => Vec::new(),
        };
        if interrupt::is_set() && instances.len() > 1 {
            self.print_failures(&checked[printed..]);
            return Ok(self.interrupted());
        }
        if self.format == Format::Json {
            swarms.iter().for_each(ShortSwarm::print_json);
        }
        if self.format == Format::Table {
            for &(entry, reports) in &checked[printed..] {
                self.print_model(entry, reports, is_whole, checked.len() == 1);
            }
            output::tables(&tables);
            swarms
                .iter()
                .for_each(|swarm| swarm.print_violation(self.line));
            // If only one instance was checked, its report has already listed every verdict. A
            // summary is then useful only if the model highlights some properties (`headlines`).
            let has_headlines =
                |(entry, _): &(&dyn Entry, _)| !entry.presentation().headlines.is_empty();
            if is_whole && (reports.len() != 1 || checked.iter().any(has_headlines)) {
                for count in printed + 1..=checked.len() {
                    summary::model(self.line, &models, &checked[..count]);
                }
                summary::legend(&models);
            }
            swarm::print_summary(&swarms);
            cells.print_summary();
            if skipped > 0 {
                print(&format!("Instances skipped by --fail-fast: {skipped}."));
            }
            if !outcomes.is_empty() || part.shard().is_none() {
                let walked = worst(swarms.iter().map(ShortSwarm::outcome));
                summary::totals(&reports, walked, &cells, start.elapsed(), part.shard());
                if !(is_whole && summary::shows_liveness(&checked)) {
                    paragraph(&liveness::of_run(plan, &reports));
                }
            }
            if let Some((index, samples)) = self.undecided.get() {
                let undecided = Undecided {
                    line: self.line,
                    settings: &self.settings,
                    planned: written[*index],
                    report: &reports[*index],
                    is_alone: instances.len() == 1,
                    samples,
                };
                undecided.print();
            }
        }
        part.end(outcomes.iter().copied());
        let is_complete = tables.iter().all(|table| table.is_complete);
        let incomplete = (!is_complete).then_some(Outcome::NotExhausted);
        let outcomes = outcomes.into_iter();
        let walked = swarms.iter().map(ShortSwarm::outcome);
        Ok(worst(outcomes.chain(incomplete).chain(walked)))
    }

    fn swarms<'b>(&self, models: &[&'b dyn Entry]) -> Result<Vec<ShortSwarm<'b>>, UsageError> {
        let is_due = |entry: &&&dyn Entry| !entry.swarm().is_empty() && !interrupt::is_set();
        let run = |entry: &&'b dyn Entry| {
            let watch = Watch::start(format!("swarm of {}", entry.name()));
            let is_deep = arguments::is_deep(self.matches);
            let swarm = ShortSwarm::run(*entry, is_deep, &self.settings);
            watch.finish();
            swarm
        };
        models.iter().filter(is_due).map(run).collect()
    }

    fn print_failures(&self, checked: &[(&dyn Entry, &[Report])]) {
        for &(entry, reports) in checked.iter().filter(|_| self.format == Format::Table) {
            let failed = (reports.iter()).filter(|it| it.outcome() == Outcome::NotAsExpected);
            failed.for_each(|report| Printer::new(self.line, entry).violations(report));
        }
    }

    fn print_assumed(&self, plan: &Plan<'_>) {
        if let Some(why) = plan.assumed.as_ref().and_then(|it| it.fallback.as_ref()) {
            self.remark(&format!("--liveness falls back to the full search: {why}."));
        }
        match plan.assumed.as_ref().map(|it| it.flags.words().join(" ")) {
            Some(none) if none.is_empty() => self.remark("--liveness needs no further flag."),
            Some(flags) => self.remark(&format!("--liveness adds {flags}")),
            None => {}
        }
    }

    fn print_model(
        &self,
        entry: &dyn Entry,
        reports: &[Report],
        is_whole: bool,
        is_only_model: bool,
    ) {
        let printer = Printer::new(self.line, entry);
        if let ([report], true) = (reports, is_only_model || !is_whole) {
            return printer.instance(report);
        }
        if self.is_verbose {
            printer.searches(reports);
        }
        if self.is_verbose || !is_whole || is_only_model && !entry.tabulates_refuted() {
            printer.properties(reports);
        }
        if self.is_verbose {
            printer.fairness(reports);
        }
        printer.counterexamples(reports, self.is_verbose);
    }

    fn tables(&self, entry: &dyn Entry, reports: &[Report]) -> Vec<AddedTable> {
        let watch = Watch::start(format!("tables of {}", entry.name()));
        let settings = Settings {
            progress: Some(&|progress| watch.report(progress)),
            ..self.settings.auxiliary()
        };
        let tables = entry.tables(reports, &settings);
        watch.finish();
        if self.format == Format::Json {
            let objects = tables.iter().flat_map(|table| &table.objects);
            objects.for_each(|object| print(object));
        }
        tables
    }

    /// Checks `instances` in parallel, and returns their reports in the same order. After each new
    /// report, calls `so_far` with all the reports collected up to then.
    pub fn check_instances(
        &self,
        instances: &[&Planned<'_>],
        so_far: &mut dyn FnMut(&[Report]),
    ) -> Result<Vec<Report>, UsageError> {
        let count = instances.len();
        let lanes = match arguments::searches_alone(self.matches) {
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
            let mut settings = Settings {
                threads: self.settings.threads.div_ceil(lanes),
                progress: Some(&progress),
                phases: Some(&|phase| watch.note_phase(phase)),
                violations: Some(&announce),
                ..self.settings.clone()
            };
            if arguments::is_deep(self.matches) {
                // `--deep` generates extra instances by combining protocol features. The state
                // limit is meant only for those instances, which `Cells::check` checks later.
                settings.states_max = usize::MAX;
            }
            let report = check_with_diagnosis(planned, settings, &what);
            let samples = watch.finish();
            if let Ok(report) = &report
                && count > 1
                && !interrupt::is_set()
                && (logs_all || report.outcome() != Outcome::AsExpected)
            {
                let (result, search) = (output::result(report), output::search_line(report));
                progress::print_between(|| eprintln!("{what}: {result}, {search}"));
            }
            (report, samples)
        };
        let (mut reports, mut error) = (Vec::new(), None);
        lanes::in_order(count, lanes, check, |(report, samples)| {
            let Ok(report) = report.map_err(|why| error = Some(why)) else {
                return ControlFlow::Break(());
            };
            let stops = self.stops_after(report.outcome(), report.shows_bug());
            if report.outcome() == Outcome::NotExhausted && !report.properties.is_empty() {
                self.undecided.get_or_init(|| (reports.len(), samples));
            }
            progress::print_between(|| {
                if self.format == Format::Json {
                    json(&report);
                }
                reports.push(report);
                so_far(&reports);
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
    progress::print_between(|| eprintln!("{what}: {}", report.growth.join("\n")));
    if report.shows_bug() {
        return Ok(report);
    }
    progress::print_between(|| eprintln!("{what}: searching again, until a limit or Ctrl-C."));
    planned.check(settings)
}

/// Pairs each model with its reports. The reports must be in the order of `models`, and only models
/// at the end of `models` may lack reports.
fn by_model<'a>(
    models: &[&'a dyn Entry],
    reports: &'a [Report],
) -> Vec<(&'a dyn Entry, &'a [Report])> {
    let chunks = reports.chunk_by(|one, next| one.model == next.model);
    models.iter().copied().zip(chunks).collect()
}
