//! The command `check`, which prints a few lines for each model.

use std::num::{NonZeroU16, NonZeroU64};
use std::path::PathBuf;
use std::slice;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use clap::Args;
use console::style;
use itertools::Itertools;
use quorate_checker::cli::arguments::refusal_of_confirm_liveness;
use quorate_checker::cli::plan::named_by;
use quorate_checker::cli::progress::Watch;
use quorate_checker::cli::syntax::CONFIRM_LIVENESS_HELP;
use quorate_checker::cli::{Format, interrupt, json, paragraph};
use quorate_checker::report::{Outcome, Report};
use quorate_checker::tell;
use quorate_checker::{Engine, Progress, Settings};

use super::diagram;
use super::report::{Detail, kind, print_report, print_worst_run};
use crate::selection::{INSTANCE, Method, Model, Row};

/// The default of `--memory`, in MiB.
const MEMORY: NonZeroU64 = NonZeroU64::new(8192).expect("it is not 0");

/// The most checks that run at a time. Each needs its own memory.
const LANES_MAX: usize = 4;

/// Introduces the report of a smaller size.
pub const SMALLER_SIZE: &str = "\nThe same options, at a size at which a crash can lose writes:";

/// What the checks of `models` assume, besides the assumptions that their reports list.
pub fn assumptions(models: &[Model]) -> String {
    let consequence = if models.iter().any(Model::is_log) {
        ", so votes do not split"
    } else {
        ""
    };
    format!(
        "Until the system stabilises, messages are lost, duplicated and reordered, processes \
         restart, and a running timer may fire at any moment. Then faults and bounds end, and timers \
         have the nodes' durations. Messages then take no time{consequence}."
    )
}

/// The flags of the search.
#[derive(Args, Clone)]
#[command(next_help_heading = "Search")]
pub struct Search {
    /// The checker that searches the model
    #[arg(long, global = true, value_enum, default_value = "quorate")]
    engine: Engine,
    #[arg(long, global = true, help = CONFIRM_LIVENESS_HELP)]
    confirm_liveness: bool,
    /// `full` skips no state, and suits only small models
    #[arg(long, global = true, default_value = "subsumption", value_parser = ["subsumption", "full"])]
    search: String,
    /// Check only safety properties and witnesses
    #[arg(long, global = true)]
    safety: bool,
    /// Run several times as fast by not checking safety after faults stop
    #[arg(long, global = true)]
    pub early_safety: bool,
    /// Check only this property: all or part of its name; may be repeated
    #[arg(long, global = true, value_name = "NAME")]
    property: Vec<String>,
    /// Worker threads [default: the number of processors]
    #[arg(long, global = true, value_name = "COUNT")]
    pub threads: Option<NonZeroU16>,
    /// Stop each search after this time
    #[arg(long, global = true, value_name = "SECONDS")]
    pub time: Option<NonZeroU64>,
    /// Stop each search at this much memory
    #[arg(long, global = true, value_name = "MIB", default_value_t = MEMORY)]
    memory: NonZeroU64,
    /// The form of the output
    #[arg(long, global = true, value_enum, default_value = "table")]
    pub format: Format,
    /// Print the slowest run of each liveness property that holds
    #[arg(long, global = true)]
    worst_run: bool,
    /// Add the sizes that take minutes to the default run
    #[arg(long, global = true)]
    pub deep: bool,
    /// List each check as it ends, and show the effects of each step of a counterexample
    #[arg(long, global = true)]
    pub verbose: bool,
    /// Print the command of each check, one on each line, and run none
    #[arg(long, global = true)]
    pub list: bool,
    /// Draw the counterexample as a sequence diagram
    #[arg(long, global = true, value_name = "FILE", conflicts_with = "list")]
    pub svg: Option<PathBuf>,
    /// Stops the search in place of Ctrl-C.
    #[arg(skip)]
    pub stop: Option<Arc<AtomicBool>>,
}

/// A model, and the names of the properties to check. `None` means all.
type Selected<'a> = (&'a Model, Option<Vec<&'static str>>);

impl Search {
    /// The limits of a search.
    pub fn limits<'a>(&self) -> Settings<'a> {
        let (defaults, bytes) = (
            Settings::default(),
            self.memory.get().saturating_mul(1 << 20),
        );
        Settings {
            threads: self.threads.map_or(defaults.threads, |it| it.get().into()),
            memory_max: usize::try_from(bytes).unwrap_or(usize::MAX),
            time_max: self.time.map(|it| Duration::from_secs(it.get())),
            ..defaults
        }
    }

    /// The number of checks that run at a time. A limit on time or memory assumes that a search has
    /// the whole machine, as the large ones do.
    pub fn lanes(&self) -> usize {
        if self.time.is_some() || self.memory != MEMORY {
            1
        } else {
            self.limits().threads.min(LANES_MAX)
        }
    }

    /// The same flags, with the threads of one of `lanes` searches that run at a time.
    pub fn sharing_threads(&self, lanes: usize) -> Self {
        let threads = u16::try_from(self.limits().threads.div_ceil(lanes));
        Self {
            threads: NonZeroU16::new(threads.unwrap_or(u16::MAX)),
            ..self.clone()
        }
    }

    /// The same flags, for a search that ends once `stop` is set.
    pub fn stopping_at(self, stop: Arc<AtomicBool>) -> Self {
        Self {
            stop: Some(stop),
            ..self
        }
    }

    /// The flag at which a search ends.
    pub fn interrupt(&self) -> &AtomicBool {
        self.stop.as_deref().unwrap_or(&interrupt::FLAG)
    }

    pub fn has_own_engine(&self) -> bool {
        self.engine == Engine::Quorate
    }

    /// The same flags for a search with lost writes, which Stateright's engines cannot do.
    fn for_lost_writes(&self) -> Self {
        Self {
            engine: Engine::Quorate,
            confirm_liveness: false,
            safety: self.safety || !(self.has_own_engine() || self.confirm_liveness),
            worst_run: false,
            ..self.clone()
        }
    }

    /// Takes the threads, the time, the memory and the interrupt from `other`.
    pub fn with_limits_of(self, other: &Self) -> Self {
        Self {
            threads: other.threads,
            time: other.time,
            memory: other.memory,
            stop: other.stop.clone(),
            ..self
        }
    }

    /// The arguments that perform a check of the default run, with the user's `--early-safety`.
    pub fn arguments_of(&self, row: &Row) -> String {
        let mut arguments = row.command();
        if self.early_safety
            && row.method == Method::Search
            && !arguments.contains("--early-safety")
        {
            arguments += " --early-safety";
        }
        arguments
    }

    /// Applies `--early-safety` to the model.
    pub fn scoped(&self, model: &Model) -> Model {
        if self.early_safety {
            model.clone().with_early_safety(true)
        } else {
            model.clone()
        }
    }

    /// The default command prints one summary line per check. Returns true if the flags need the
    /// full report instead, because they change the search or ask for more detail.
    pub fn is_special(&self) -> bool {
        self.selects()
            || self.worst_run
            || self.confirm_liveness
            || self.engine != Engine::Quorate
            || self.search == "full"
    }

    fn refuse_conflicts(&self) -> Result<(), String> {
        if self.worst_run && (self.format == Format::Json || self.engine != Engine::Quorate) {
            return Err("--worst-run needs the default --format and --engine".to_owned());
        }
        if self.confirm_liveness
            && let Some(why) = refusal_of_confirm_liveness(self.engine, self.safety)
        {
            return Err(why.to_owned());
        }
        Ok(())
    }

    /// Refuses flags that contradict each other or `model`.
    pub fn validate(&self, model: &Model) -> Result<(), String> {
        self.refuse_conflicts()?;
        model.check().map_err(|error| error.0)?;
        self.select(slice::from_ref(model))?;
        Ok(())
    }

    fn selects(&self) -> bool {
        self.safety || !self.property.is_empty()
    }

    fn checkable(&self, model: &Model) -> Result<Vec<&'static str>, String> {
        let check = model.check().map_err(|error| error.0)?;
        let all = check.exhibit(None).claims().into_iter();
        let allowed = all.filter(|it| self.can_check(it.kind));
        Ok(allowed.map(|it| it.name).collect())
    }

    /// Whether this search checks the properties with this temporal operator.
    fn can_check(&self, operator: &str) -> bool {
        let is_own = self.engine == Engine::Quorate;
        if kind(operator) == "liveness" {
            !self.safety && (is_own || self.confirm_liveness)
        } else {
            is_own || ["always", "sometimes"].contains(&operator)
        }
    }

    /// Applies `--safety` and `--property`, and drops the models that have no property left.
    fn select<'a>(&self, models: &'a [Model]) -> Result<Vec<Selected<'a>>, String> {
        if !self.selects() {
            return Ok(models.iter().map(|model| (model, None)).collect());
        }
        let known: Vec<_> = models.iter().map(|it| self.checkable(it)).try_collect()?;
        let all = known.iter().flatten().unique().map(|it| (*it, *it));
        let (all, mut wanted) = (all.collect_vec(), Vec::new());
        // The names of the assertions have many common words, such as "commit". A word thus selects
        // an assertion only if it selects nothing else.
        let assertions = models.iter().flat_map(Model::assertions).collect_vec();
        let mut others = all.clone();
        others.retain(|(name, _)| !assertions.contains(name));
        for text in &self.property {
            let named = named_by(text, &others).or_else(|| named_by(text, &all));
            wanted.extend(named.ok_or_else(|| {
                let names = all.iter().map(|it| it.0).join("\n  ");
                format!(
                    "this run has no property '{text}' to select; choose among these:\n  {names}"
                )
            })?);
        }
        let selected = models.iter().zip(known).filter_map(|(model, mut names)| {
            names.retain(|name| self.property.is_empty() || wanted.contains(name));
            (!names.is_empty()).then_some((model, Some(names)))
        });
        Ok(selected.collect())
    }
}

/// Checks `models`. If they pass, also checks `smaller`, whose disks lose writes.
pub fn run(models: &[Model], smaller: &[Model], search: &Search) -> Result<Outcome, String> {
    search.refuse_conflicts()?;
    if search.deep {
        let why = "--deep extends the default run: omit the model, and the flags that select \
                   properties or a search";
        return Err(why.to_owned());
    }
    if search.list {
        let why = "--list describes the default run, or `check MODEL`: omit the flags that select \
                   a size, properties or a search";
        return Err(why.to_owned());
    }
    interrupt::listen();
    interrupt::begin("model", models.len() + smaller.len());
    let mut checked = check_each(models, search, models.len() == 1)?;
    let is_passed = |it: &Checked| it.report.outcome() == Outcome::AsExpected;
    for model in smaller {
        if interrupt::is_set() || !checked.iter().all(is_passed) {
            break;
        }
        let search = search.for_lost_writes();
        // A smaller size may lack the selected property.
        if search.select(slice::from_ref(model)).is_err() {
            continue;
        }
        if search.format == Format::Table {
            paragraph(SMALLER_SIZE);
        }
        checked.extend(check_each(slice::from_ref(model), &search, false)?);
    }
    let reports = || checked.iter().map(|it| &it.report);
    let outcome = reports().map(Report::outcome).max();
    let has_stopped = reports().any(is_cut_short);
    let outcome = outcome.unwrap_or(Outcome::AsExpected);
    let is_refuted = reports().all(Report::shows_bug) && !search.verbose;
    let assumptions = assumptions(models);
    let assumptions = (!is_refuted).then_some(assumptions.as_str());
    let outcome = conclude(search, assumptions, outcome, has_stopped);
    if let Some(file) = &search.svg {
        let mut drawings = Vec::new();
        for Checked { model, report } in &checked {
            drawings.extend(diagram::Drawing::of_search(model, report)?);
        }
        diagram::write_first(drawings, file)?;
    }
    Ok(outcome)
}

/// A model with the report of its check.
struct Checked {
    model: Model,
    report: Report,
}

/// Checks each model, and prints its report. Only a model that `is_alone` shows an expected run.
fn check_each(models: &[Model], search: &Search, is_alone: bool) -> Result<Vec<Checked>, String> {
    let detailed = Detail {
        is_alone,
        is_verbose: search.verbose,
    };
    let models = models.iter().map(|it| search.scoped(it)).collect_vec();
    let mut checked = Vec::new();
    for (model, properties) in search.select(&models)? {
        if interrupt::is_set() {
            break;
        }
        let mutant = model.mutant().map_err(|error| error.0)?;
        if search.format == Format::Table {
            print_heading(model);
            mutant
                .iter()
                .for_each(|it| paragraph(&format!("  planted bug: {}", it.summary)));
        }
        let report = check(model, properties.as_deref(), search)?;
        interrupt::note(report.outcome());
        match search.format {
            Format::Json => json(&report),
            Format::Table => {
                print_report(model, &report, detailed);
                report
                    .worst_cases
                    .iter()
                    .filter(|_| search.worst_run)
                    .for_each(print_worst_run);
            }
        }
        checked.push(Checked {
            model: model.clone(),
            report,
        });
    }
    Ok(checked)
}

/// Whether the search ended early. A refusal does not count, because no limit would change it.
pub fn is_cut_short(report: &Report) -> bool {
    match report.outcome() {
        Outcome::NotExhausted => report.has_reached_limit(),
        _ => report.stopped.is_some(),
    }
}

pub fn print_heading(model: &Model) {
    let name = style(model.names().heading).bold();
    paragraph(&format!("{name}: {}{}", model.bounds(), model.plain()));
}

pub fn conclude(
    search: &Search,
    assumptions: Option<&str>,
    outcome: Outcome,
    has_stopped: bool,
) -> Outcome {
    if interrupt::is_set() {
        match search.format {
            Format::Table => paragraph(&interrupt::sentence()),
            Format::Json => tell!("{}", interrupt::sentence()),
        }
        return interrupt::outcome();
    }
    if search.format == Format::Table {
        if let Some(assumptions) = assumptions {
            paragraph(assumptions);
        }
        print_conclusion(search, outcome, has_stopped);
    }
    outcome
}

fn print_conclusion(search: &Search, outcome: Outcome, has_stopped: bool) {
    match (search.safety, search.property.is_empty()) {
        (_, false) => paragraph("Only the selected properties were checked."),
        (true, true) => paragraph("Liveness was not checked."),
        (false, true) => {}
    }
    let conclusion = match outcome {
        Outcome::AsExpected if has_stopped => {
            style("Passed: every property was decided, and no verdict was unexpected.").green()
        }
        Outcome::AsExpected => {
            style("Passed: every search was exhaustive, and no verdict was unexpected.").green()
        }
        Outcome::NotAsExpected => style("FAILED: a verdict was unexpected.").red(),
        Outcome::NotExhausted if has_stopped => {
            style("UNDECIDED: choose a smaller size, or raise --time or --memory.").yellow()
        }
        Outcome::NotExhausted => style("UNDECIDED: the verdicts above say why.").yellow(),
    };
    paragraph(&conclusion.to_string());
}

/// Checks the properties of `model` that the flags select.
pub fn check_selected(model: &Model, search: &Search) -> Result<Report, String> {
    let selected = search.select(slice::from_ref(model))?.pop();
    let properties = selected.and_then(|(_, properties)| properties);
    check(model, properties.as_deref(), search)
}

fn check(
    model: &Model,
    properties: Option<&[&'static str]>,
    search: &Search,
) -> Result<Report, String> {
    let mutant = model.mutant().map_err(|error| error.0)?;
    let mutant = mutant.filter(|_| properties.is_none());
    let check = model.check().map_err(|error| error.0)?;
    if let Some(mutant) = mutant.as_ref().filter(|_| search.engine != Engine::Quorate)
        && let Some(broken) = (check.exhibit(None).claims().iter())
            .find(|it| it.name == mutant.breaks && !search.can_check(it.kind))
    {
        let remedy = if search.engine == Engine::Stateright && kind(broken.kind) == "liveness" {
            "add --confirm-liveness, or omit --engine"
        } else {
            "omit --engine"
        };
        return Err(format!(
            "Stateright's engines cannot check '{}': {remedy}",
            mutant.breaks
        ));
    }
    if let Some(mutant) = &mutant
        && check
            .exhibit(None)
            .claims()
            .iter()
            .all(|it| it.name != mutant.breaks)
    {
        let remedy = match model.scenario() {
            Some(_) => "it needs a client",
            None => "omit --rounds, --entries and --slots",
        };
        return Err(format!(
            "this size cannot check '{}': {remedy}",
            mutant.breaks
        ));
    }
    let watch = Watch::start(model.names().command.to_owned());
    let progress = |progress: &Progress| watch.report(progress);
    let note_phase = |phase: &str| watch.note_phase(phase);
    let mut settings = Settings {
        engine: search.engine,
        confirms_liveness: search.confirm_liveness,
        fails_fast: true,
        interrupt: Some(search.interrupt()),
        progress: Some(&progress),
        phases: Some(&note_phase),
        ..search.limits()
    };
    // By default, check only the property that the mutant should violate. Otherwise the search
    // could stop at another violation first.
    let target = mutant.map(|it| [it.breaks]);
    settings.properties = properties.or(target.as_ref().map(|it| &it[..]));
    if search.search == "full" {
        settings.search = quorate_checker::Search::Full;
    }
    let named = (
        model.names().report,
        INSTANCE.to_owned(),
        model.parameters(),
    );
    let mut report = check.check_instance(named, &settings);
    report.restrictions.extend(model.assumptions());
    watch.finish();
    Ok(report)
}
