//! The commands that search: `check`, `mutants` and `simulate`.

use std::io::{IsTerminal, stderr};
use std::ops::ControlFlow;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use clap::ArgMatches;
use itertools::Itertools;

use super::advice::Undecided;
use super::cells::Cells;
use super::json::{self, Seeds};
use super::layout::{paragraph, print};
use super::line::{CommandLine, Format};
use super::output::{self, Printer};
use super::part::Part;
use super::plan::{Plan, Planned};
use super::progress::{self, Watch};
use super::shard::Work;
use super::swarm::ShortSwarm;
use super::verdict::NOTHING_CHECKED;
use super::{arguments, interrupt, lanes, liveness, summary};
use crate::families::entry::{ActorMutant, Entry, Subject, find};
use crate::families::swarm;
use crate::properties::Progress;
use crate::reports::listed::UsageError;
use crate::reports::report::{AddedTable, CheckReport, Engine, MutantReport, Outcome};
use crate::search::{FingerprintBits, Options, Search, Settings, Walks};

/// The most instances that are searched at a time. Each needs its own memory.
const LANES_MAX: usize = 4;

/// How this run of the program searches and reports.
pub struct Session<'a> {
    line: &'a CommandLine,
    matches: &'a ArgMatches,
    format: Format,
    threads: usize,
    memory_max: usize,
    time_max: Option<Duration>,
    fingerprint_bits: FingerprintBits,
    caches_properties: bool,
    fails_fast: bool,
    is_verbose: bool,
    /// The index and the progress of the first instance that is undecided.
    undecided: OnceLock<(usize, Vec<Progress>)>,
}

impl<'a> Session<'a> {
    pub fn new(line: &'a CommandLine, matches: &'a ArgMatches) -> Self {
        Self {
            line,
            matches,
            format: arguments::format(matches),
            threads: arguments::threads(matches),
            memory_max: arguments::memory_max(matches),
            time_max: arguments::time_max(matches),
            fingerprint_bits: arguments::fingerprint_bits(matches),
            caches_properties: !matches.get_flag("no-property-cache"),
            fails_fast: arguments::fails_fast(matches),
            is_verbose: matches.get_flag("verbose"),
            undecided: OnceLock::new(),
        }
    }

    /// Checks the instances of a plan, and reports them.
    pub fn check(&self, plan: &Plan<'_>, engine: Engine) -> Result<Outcome, UsageError> {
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
        // A long run prints each model's part of the summary as soon as it is known.
        let prints_early = plan.is_whole
            && part.shard().is_none()
            && models.len() > 1
            && self.format == Format::Table
            && !self.is_verbose;
        let mut printed = 0;
        let reports = self.check_instances(written, engine, &mut |reports| {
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
        let mut outcomes: Vec<Outcome> = reports.iter().map(CheckReport::outcome).collect();
        let has_failed = outcomes.contains(&Outcome::NotAsExpected);
        let cells = match self.fails_fast && has_failed || interrupt::is_set() {
            true => Cells::default(),
            false => Cells::check(self.line, cells, &self.settings(&|_| ()), self.format)?,
        };
        outcomes.extend(&cells.outcomes);
        let skipped = instances.len() - outcomes.len();
        let checked = by_model(&models, &reports);
        // The summary and the additional tables describe all default instances and properties.
        let is_whole = plan.is_whole && skipped == 0 && part.shard().is_none();
        let mut tables = Vec::new();
        let goes_on = |_: &&(&dyn Entry, _)| is_whole && !interrupt::is_set();
        for &(entry, reports) in checked.iter().filter(goes_on) {
            let replaces_properties = checked.len() == 1 && entry.tabulates_refuted();
            if self.format == Format::Json || self.is_verbose || replaces_properties {
                tables.extend(self.tables(entry, reports));
            }
        }
        let mut swarms = Vec::new();
        // `check MODEL` prints only the reports of exhaustive searches.
        let is_default_run = is_whole && (checked.len() > 1 || self.line.models.len() == 1);
        let walks = is_default_run && engine == Engine::Quorate;
        for &(entry, _) in checked
            .iter()
            .filter(|(entry, _)| walks && !entry.swarm().is_empty() && !interrupt::is_set())
        {
            let watch = Watch::start(format!("swarm of {}", entry.name()));
            let swarm = ShortSwarm::run(
                entry,
                arguments::is_deep(self.matches),
                &self.settings(&|_| ()),
            );
            watch.finish();
            swarms.push(swarm?);
        }
        if interrupt::is_set() && instances.len() > 1 {
            for &(entry, reports) in checked[printed..]
                .iter()
                .filter(|_| self.format == Format::Table)
            {
                let failed = reports
                    .iter()
                    .filter(|it| it.outcome() == Outcome::NotAsExpected);
                failed.for_each(|report| Printer::new(self.line, entry).violations(report));
            }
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
            // The report of a single instance has already listed every verdict.
            let has_headlines =
                |(entry, _): &(&dyn Entry, _)| !entry.presentation().headlines.is_empty();
            if is_whole && (reports.len() != 1 || checked.iter().any(has_headlines)) {
                for count in printed + 1..=checked.len() {
                    summary::model(self.line, &models, &checked[..count]);
                }
                summary::legend(&models);
            }
            super::swarm::print_summary(&swarms);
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
                    matches: self.matches,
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

    /// Ends a run of several searches after Ctrl-C. A shard's report stays without its end, so that
    /// `merge` refuses it.
    pub fn interrupted(&self) -> Outcome {
        self.remark(&interrupt::sentence());
        interrupt::outcome()
    }

    /// Prints a sentence for people, which must not appear among JSON objects.
    fn remark(&self, text: &str) {
        match self.format {
            Format::Table => paragraph(text),
            Format::Json => eprintln!("{text}"),
        }
    }

    fn print_assumed(&self, plan: &Plan<'_>) {
        match plan.assumed.as_ref().map(|flags| flags.words().join(" ")) {
            Some(none) if none.is_empty() => self.remark("--liveness needs no further flag."),
            Some(flags) => self.remark(&format!("--liveness adds {flags}")),
            None => {}
        }
    }

    fn begin(&self, work: Work, total: u64) -> Part {
        Part::begin(self.line, self.matches, work, total)
    }

    fn print_model(
        &self,
        entry: &dyn Entry,
        reports: &[CheckReport],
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

    fn tables(&self, entry: &dyn Entry, reports: &[CheckReport]) -> Vec<AddedTable> {
        let watch = Watch::start(format!("tables of {}", entry.name()));
        let tables = entry.tables(reports, &self.settings(&|p| watch.report(p)).options);
        watch.finish();
        if self.format == Format::Json {
            let objects = tables.iter().flat_map(|table| &table.objects);
            objects.for_each(|object| print(object));
        }
        tables
    }

    /// Checks instances, and prints their JSON and their lines of progress in order. After each,
    /// `so_far` receives all reports up to it.
    pub fn check_instances(
        &self,
        instances: &[&Planned<'_>],
        engine: Engine,
        so_far: &mut dyn FnMut(&[CheckReport]),
    ) -> Result<Vec<CheckReport>, UsageError> {
        let count = instances.len();
        let lanes = match arguments::searches_alone(self.matches) {
            true => 1,
            false => self.threads.min(count).clamp(1, LANES_MAX),
        };
        let is_logged = count > 1 && (self.is_verbose || !stderr().is_terminal());
        let check = |index: usize| {
            let planned = instances[index];
            let place = (count > 1).then(|| format!("{}/{count} ", index + 1));
            let (model, place) = (planned.entry.name(), place.unwrap_or_default());
            let what = format!("{place}{model} {}", planned.instance);
            let watch = Watch::start(what.clone());
            let progress = |progress: &Progress| watch.report(progress);
            let mut settings = self.settings(&progress);
            settings.options.threads = self.threads.div_ceil(lanes);
            if arguments::is_deep(self.matches) {
                // There the limit is for the cells.
                settings.states_max = usize::MAX;
            }
            let report = planned.check(engine, settings);
            (what, planned.entry, report, watch.finish())
        };
        let (mut reports, mut error) = (Vec::new(), None);
        lanes::in_order(count, lanes, check, |(what, entry, report, samples)| {
            let Ok(report) = report.map_err(|why| error = Some(why)) else {
                return ControlFlow::Break(());
            };
            let stops = self.stops_after(report.outcome());
            if report.outcome() == Outcome::NotExhausted && !report.properties.is_empty() {
                self.undecided.get_or_init(|| (reports.len(), samples));
            }
            progress::print_between(|| {
                if is_logged {
                    eprintln!("{what}: {}", output::search_line(&report));
                }
                if self.format == Format::Json {
                    json::check(&entry.presentation(), &report, None);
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

    /// Counts a search that has ended, and decides whether the run ends with it.
    pub fn stops_after(&self, outcome: Outcome) -> bool {
        interrupt::note(outcome);
        interrupt::is_set() || self.fails_fast && outcome == Outcome::NotAsExpected
    }

    /// Looks for a mutant in its own instance.
    pub fn check_mutant(&self, entry: &dyn Entry, name: &str) -> Result<MutantReport, UsageError> {
        self.watch_mutant(entry, name, &|settings| {
            entry.check_mutant_with(name, settings)
        })
    }

    fn watch_mutant(
        &self,
        entry: &dyn Entry,
        name: &str,
        check: &dyn Fn(&Settings<'_>) -> Result<MutantReport, UsageError>,
    ) -> Result<MutantReport, UsageError> {
        let watch = Watch::start(format!("{} mutant {name}", entry.name()));
        let progress = |progress: &Progress| watch.report(progress);
        let mut settings = self.settings(&progress);
        // A mutant may violate other properties before the one that must find it.
        settings.fails_fast = false;
        let report = check(&settings);
        watch.finish();
        report
    }

    pub fn mutants(&self, matches: &ArgMatches) -> Result<Outcome, UsageError> {
        let mutant = matches.get_one::<String>("mutant").map(String::as_str);
        let models = match matches.get_one::<String>("model") {
            Some(name) => vec![find(self.line.models, name)?],
            None => self.line.models.to_vec(),
        };
        let in_actors = matches
            .get_one::<String>("framework")
            .is_some_and(|f| f == "actor-model");
        let listed = |entry: &dyn Entry| -> Vec<(&'static str, Option<ActorMutant>)> {
            match in_actors {
                true => (entry.actor_mutants().into_iter())
                    .map(|m| (m.name(), Some(m)))
                    .collect(),
                false => entry.mutants().iter().map(|m| (m.mutant, None)).collect(),
            }
        };
        let all =
            (models.iter()).flat_map(|&entry| listed(entry).into_iter().map(move |m| (entry, m)));
        let (chosen, others): (Vec<_>, Vec<_>) =
            all.partition(|(_, (name, _))| mutant.is_none_or(|wanted| wanted == *name));
        if let (true, Some(name)) = (chosen.is_empty(), mutant) {
            let known = others.iter().map(|(_, (known, _))| *known);
            return Err(UsageError::unknown("mutant", name, known));
        }
        if in_actors && chosen.is_empty() {
            let why = "this model has no mutants in Stateright's ActorModel: omit --framework";
            return Err(UsageError(why.to_owned()));
        }
        let (mut runnable, mut skipped) = (Vec::new(), Vec::new());
        for (entry, (name, in_actors)) in chosen {
            let moved = match in_actors {
                None => None,
                Some(ActorMutant::Exposed(moved, flags)) => Some((moved, flags)),
                Some(ActorMutant::Needs(_, feature)) => {
                    skipped.push(format!("{} {name} needs {feature}", entry.name()));
                    continue;
                }
            };
            runnable.push((entry, name, moved));
        }
        if mutant.is_some() && runnable.is_empty() {
            let why = format!("{}, which ActorModel lacks", skipped.join("; "));
            return Err(UsageError(why));
        }
        let part = self.begin(Work::Mutants, runnable.len() as u64);
        let mut reports = Vec::new();
        let runnable = part.deal(runnable);
        interrupt::begin("mutant", runnable.len());
        for (entry, name, moved) in runnable {
            let report = match &moved {
                None => self.check_mutant(entry, name)?,
                Some((moved, flags)) => self.watch_mutant(entry, name, &|settings| {
                    entry.check_mutant_in(moved, flags, settings)
                })?,
            };
            let flags = moved.as_ref().map(|(_, flags)| flags.as_str());
            match self.format {
                Format::Json => json::mutant(&entry.presentation(), &report, None),
                Format::Table => Printer::new(self.line, entry).mutant(&report, flags),
            }
            let stops = self.stops_after(report.outcome());
            reports.push(report);
            if stops {
                break;
            }
        }
        if interrupt::is_set() && mutant.is_none() {
            return Ok(self.interrupted());
        }
        if self.format == Format::Table && mutant.is_none() {
            output::mutants(&reports);
        }
        if !skipped.is_empty() {
            eprintln!("Skipped in ActorModel:\n  {}", skipped.join("\n  "));
        }
        part.end(reports.iter().map(MutantReport::outcome));
        Ok(worst(reports.iter().map(MutantReport::outcome)))
    }

    /// Takes random walks through an instance or a mutant.
    pub fn simulate(
        &self,
        entry: &dyn Entry,
        subject: Subject<'_>,
        flags: &ArgMatches,
    ) -> Result<Outcome, UsageError> {
        let (mut walks, first_seed) = arguments::walks(flags)?;
        let is_named = matches!(flags.try_get_one::<String>("instance"), Ok(Some(_)));
        let is_chosen = is_named
            || matches!(subject, Subject::Mutant { .. })
            || arguments::has_parameters(entry, flags);
        if arguments::wants_swarm(flags) && is_chosen {
            let why =
                "--swarm chooses the parameters: omit --instance, --mutant and all parameters";
            return Err(UsageError(why.to_owned()));
        }
        let work = match subject {
            Subject::Instance(_) => Work::Walks,
            Subject::Mutant { .. } => Work::MutantWalks,
        };
        let part = self.begin(work, walks.count);
        let offsets = (part.shard()).map_or(0..walks.count, |shard| shard.range(walks.count));
        walks.count = offsets.end - offsets.start;
        let outcome = (walks.count > 0)
            .then(|| self.walk(entry, subject, flags, walks, first_seed + offsets.start))
            .transpose()?;
        part.end(outcome);
        Ok(worst(outcome.into_iter()))
    }

    fn walk(
        &self,
        entry: &dyn Entry,
        subject: Subject<'_>,
        flags: &ArgMatches,
        walks: Walks,
        first_seed: u64,
    ) -> Result<Outcome, UsageError> {
        let watch = Watch::start(format!("{}, {subject}", entry.name()));
        let progress = |progress: &Progress| watch.report(progress);
        let taken = AtomicU64::new(0);
        let mut settings = self.settings(&progress);
        settings.options.walks = Some(walks);
        settings.first_seed = first_seed;
        settings.walks_taken = Some(&taken);
        let seeds = || {
            let last_seed = first_seed + taken.load(Ordering::Relaxed).checked_sub(1)?;
            Some(Seeds {
                first_seed,
                last_seed,
            })
        };
        let printer = Printer::new(self.line, entry);
        match subject {
            Subject::Instance(instance) => {
                let report = match arguments::wants_swarm(flags) {
                    true => swarm::run(entry, walks, &settings).map(|(report, count)| {
                        taken.store(count, Ordering::Relaxed);
                        report
                    }),
                    false => entry.check_with(instance, flags, Engine::default(), &settings),
                };
                watch.finish();
                let report = report?;
                match self.format {
                    Format::Json => json::check(&entry.presentation(), &report, seeds()),
                    Format::Table => printer.simulated(&report, seeds()),
                }
                // Walks are never exhaustive, so finding no violation is a success.
                let is_empty = report.properties.is_empty() && report.unchecked.is_empty();
                Ok(match report.outcome() {
                    Outcome::NotExhausted if is_empty && !arguments::wants_swarm(flags) => {
                        eprintln!("{NOTHING_CHECKED}");
                        Outcome::NotExhausted
                    }
                    Outcome::NotExhausted => Outcome::AsExpected,
                    outcome => outcome,
                })
            }
            Subject::Mutant { name, instance } => {
                if instance.is_some() || arguments::has_parameters(entry, flags) {
                    let why = "a mutant is simulated in its own instance: omit --instance and all parameters";
                    return Err(UsageError(why.to_owned()));
                }
                let report = entry.check_mutant_with(name, &settings);
                watch.finish();
                let report = report?;
                match self.format {
                    Format::Json => json::mutant(&entry.presentation(), &report, seeds()),
                    Format::Table => {
                        printer.mutant(&report, None);
                        output::print_seeds(seeds(), report.found);
                    }
                }
                Ok(report.outcome())
            }
        }
    }

    fn settings<'b>(&self, progress: &'b (dyn Fn(&Progress) + Sync)) -> Settings<'b> {
        let options = Options {
            threads: self.threads,
            memory_max: self.memory_max,
            time_max: self.time_max,
            interrupt: Some(&interrupt::FLAG),
            fingerprint_bits: self.fingerprint_bits,
            stop_at: None,
            walks: None,
            progress: Some(progress),
        };
        let search = arguments::search(self.matches);
        Settings {
            search,
            explains_search: search != Search::Automatic,
            caches_properties: self.caches_properties,
            fails_fast: self.fails_fast,
            states_max: arguments::states_max(self.matches),
            ..options.into()
        }
    }
}

/// The reports of each model that has any. They are in the order of the models.
fn by_model<'a>(
    models: &[&'a dyn Entry],
    reports: &'a [CheckReport],
) -> Vec<(&'a dyn Entry, &'a [CheckReport])> {
    let chunks = reports.chunk_by(|one, next| one.model == next.model);
    models.iter().copied().zip(chunks).collect()
}

fn worst(outcomes: impl Iterator<Item = Outcome>) -> Outcome {
    outcomes.max().unwrap_or(Outcome::AsExpected)
}
