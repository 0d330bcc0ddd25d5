//! Implements `check` and the default run, which checks every model.

use std::time::Instant;

use itertools::Itertools;

use super::{Session, worst};
use crate::cli::advice::Undecided;
use crate::cli::layout::{paragraph, print};
use crate::cli::line::Format;
use crate::cli::output::{self, Printer};
use crate::cli::plan::{Plan, Planned};
use crate::cli::progress::Watch;
use crate::cli::{interrupt, liveness, summary};
use crate::families::entry::Entry;
use crate::properties::Progress;
use crate::reports::listed::UsageError;
use crate::reports::report::{AddedTable, Outcome, Report};
use crate::search::Settings;

/// The results of a `check` command.
pub struct Checks<'a> {
    session: &'a Session<'a>,
    plan: &'a Plan<'a>,
    instances: &'a [&'a Planned<'a>],
    pub models: Vec<&'a dyn Entry>,
    pub reports: Vec<Report>,
    /// The number of instances that were not checked, because of `--fail-fast` or Ctrl-C.
    pub skipped: usize,
    tables: Vec<AddedTable>,
    /// The number of models whose results were printed while later models were being checked.
    printed: usize,
    /// The first search that ended without a verdict: its index among the reports, and its progress
    /// samples.
    undecided: Option<(usize, Vec<Progress>)>,
    start: Instant,
}

impl<'a> Checks<'a> {
    /// Checks `instances`, which belong to `plan`.
    pub fn run(
        session: &'a Session<'a>,
        plan: &'a Plan<'a>,
        instances: &'a [&'a Planned<'a>],
    ) -> Result<Self, UsageError> {
        let start = Instant::now();
        session.print_assumed(plan);
        let models = instances.iter().map(|planned| planned.entry);
        let models = models
            .dedup_by(|one, next| one.name() == next.name())
            .collect_vec();
        // When checking several models, print each model's summary as soon as that model is done.
        let prints_early = plan.is_whole
            && models.len() > 1
            && session.format == Format::Table
            && !session.is_verbose;
        let (mut printed, mut undecided) = (0, None);
        let reports = session.check_instances(instances, &mut |reports, samples| {
            let last = reports.last().expect("a search has ended");
            if last.outcome() == Outcome::NotExhausted && !last.properties.is_empty() {
                undecided.get_or_insert((reports.len() - 1, samples));
            }
            let next = instances.get(reports.len()).map(|it| it.entry.name());
            if prints_early && !interrupt::is_set() && next != Some(last.model) {
                let checked = by_model(&models, reports);
                let (entry, reports) = checked[printed];
                session.print_model(entry, reports, true, false);
                summary::model(session.line, &models, &checked);
                printed += 1;
            }
        })?;
        Ok(Self {
            session,
            plan,
            instances,
            models,
            skipped: instances.len() - reports.len(),
            reports,
            tables: Vec::new(),
            printed,
            undecided,
            start,
        })
    }

    /// Whether all default instances and properties were checked. The summary and the
    /// model-specific tables describe a model as a whole, so they are valid only then.
    pub fn is_whole(&self) -> bool {
        self.plan.is_whole && self.skipped == 0
    }

    fn by_model(&self) -> Vec<(&dyn Entry, &[Report])> {
        by_model(&self.models, &self.reports)
    }

    /// Computes the model-specific tables that the output needs.
    pub fn add_tables(&mut self) {
        let (session, checked) = (self.session, by_model(&self.models, &self.reports));
        for &(entry, reports) in &checked {
            let replaces_properties = checked.len() == 1 && entry.tabulates_refuted();
            let is_shown =
                session.format == Format::Json || session.is_verbose || replaces_properties;
            if is_shown && self.is_whole() && !interrupt::is_set() {
                self.tables.extend(session.tables(entry, reports));
            }
        }
    }

    /// After Ctrl-C, prints only the failures, and says how far the command has come.
    pub fn interrupted(&self) -> Outcome {
        if self.session.format == Format::Table {
            for &(entry, reports) in &self.by_model()[self.printed..] {
                let printer = Printer::new(self.session.line, entry);
                let failed = (reports.iter()).filter(|it| it.outcome() == Outcome::NotAsExpected);
                failed.for_each(|report| printer.violations(report));
            }
        }
        self.session.interrupted()
    }

    /// Prints the verdicts, the counterexamples and the tables.
    pub fn print_reports(&self) {
        let checked = self.by_model();
        for &(entry, reports) in &checked[self.printed..] {
            self.session
                .print_model(entry, reports, self.is_whole(), checked.len() == 1);
        }
        output::tables(&self.tables);
    }

    pub fn print_summary(&self) {
        let checked = self.by_model();
        // If only one instance was checked, its report has already listed every verdict. A summary
        // is then useful only if the model highlights some properties (`headlines`).
        let has_headlines = |entry: &&dyn Entry| !entry.presentation().headlines.is_empty();
        if self.is_whole() && (self.reports.len() != 1 || self.models.iter().any(has_headlines)) {
            for count in self.printed + 1..=checked.len() {
                summary::model(self.session.line, &self.models, &checked[..count]);
            }
            summary::legend(&self.models);
        }
    }

    /// Prints the totals, and advice on the first undecided search. `conclusion` is the overall
    /// result if every instance has passed.
    pub fn print_totals(&self, conclusion: &str) {
        if self.skipped > 0 {
            print(&format!(
                "Instances skipped by --fail-fast: {}.",
                self.skipped
            ));
        }
        summary::totals(&self.reports, self.start.elapsed(), conclusion);
        if !(self.is_whole() && summary::shows_liveness(&self.by_model())) {
            paragraph(&liveness::of_run(self.plan, &self.reports));
        }
        if let Some((index, samples)) = &self.undecided {
            let undecided = Undecided {
                line: self.session.line,
                settings: &self.session.settings,
                planned: self.instances[*index],
                report: &self.reports[*index],
                is_alone: self.instances.len() == 1,
                samples,
            };
            undecided.print();
        }
    }

    pub fn outcome(&self) -> Outcome {
        let outcome = worst(self.reports.iter().map(Report::outcome));
        if self.tables.iter().all(|table| table.is_complete) {
            outcome
        } else {
            outcome.max(Outcome::NotExhausted)
        }
    }
}

impl Session<'_> {
    /// Checks the instances in `plan`, and prints their reports.
    pub(crate) fn check(&self, plan: &Plan<'_>) -> Result<Outcome, UsageError> {
        let instances = plan.instances.iter().collect_vec();
        interrupt::begin("instance", instances.len());
        let mut checks = Checks::run(self, plan, &instances)?;
        checks.add_tables();
        if interrupt::is_set() && instances.len() > 1 {
            return Ok(checks.interrupted());
        }
        if self.format == Format::Table {
            checks.print_reports();
            checks.print_summary();
            checks.print_totals(&summary::passed(&checks.reports, "Passed", "every search"));
        }
        Ok(checks.outcome())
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
