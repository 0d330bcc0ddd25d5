//! Models as the command line sees them: named instances and mutants to check or explore.

use clap::{ArgMatches, Command};

use super::built::{Built, Purpose};
use super::checks::{Checks, InstanceSummary};
use super::instances::{DEFAULT, Method};
use super::selection::{Flags, Selection};
use crate::reports::open_model::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, MutantReport, Report};
use crate::reports::summaries::{MutantSummary, UsageError};
use crate::reports::tours::Tour;
use crate::search::Settings;

/// The arguments of an example in the help, after the model's name, and a comment.
pub type Example = (String, &'static str);

/// The heading in the help of the flags that shape a search. If a model has a flag under it, `check`
/// takes that flag without a model too.
pub const SEARCH_HEADING: &str = "Search";

/// The searches with which `check` covers a selection.
#[derive(Clone, Debug)]
pub struct Searches<T> {
    /// The selected sizes.
    pub main: Vec<T>,
    /// The sizes that lose writes, if the main ones are too large for that.
    pub smaller: Vec<T>,
}

impl<T> Searches<T> {
    /// A single search.
    pub fn only(main: T) -> Self {
        Self {
            main: vec![main],
            smaller: Vec::new(),
        }
    }

    /// Converts each search.
    pub fn map<U>(self, convert: impl Fn(T) -> U) -> Searches<U> {
        Searches {
            main: self.main.into_iter().map(&convert).collect(),
            smaller: self.smaller.into_iter().map(&convert).collect(),
        }
    }
}

/// A model of the command line. Implement [`Family`](crate::entry::Family) to get one.
pub trait Entry: Sync {
    /// The family's name.
    fn name(&self) -> &'static str;

    /// The family's purpose, in a line.
    fn summary(&self) -> &'static str;

    /// See [`Family::presentation`](crate::entry::Family::presentation).
    fn presentation(&self) -> Presentation;

    /// Lists the named instances.
    fn instances(&self) -> Vec<InstanceSummary>;

    /// The mutants.
    fn mutants(&self) -> Vec<MutantSummary> {
        Vec::new()
    }

    /// The Explorer's guided tours: sequences of runs with commentary.
    fn tours(&self) -> Vec<Tour> {
        Vec::new()
    }

    /// Checks an instance. The given flags override its parameters.
    ///
    /// # Errors
    ///
    /// If there is no such instance, or the parameters are invalid.
    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        settings: &Settings<'_>,
    ) -> Result<Report, UsageError> {
        let known = self.flags(Purpose::Check, Command::new(self.name()));
        let mut selection = self.selection().in_instance(instance);
        selection.flags = Flags::given(known.get_arguments(), flags);
        let built = self.build(&selection, Purpose::Check)?;
        Ok(built.report(settings))
    }

    /// Searches for the violation that exposes the mutant `name`, in the mutant's own instance.
    ///
    /// # Errors
    ///
    /// If there is no such mutant.
    fn check_mutant(
        &self,
        name: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let selection = self.selection().planting(name);
        check_planted(self, &selection, &find_mutant(self, name)?, settings)
    }

    /// Searches for a run in which the mutant violates the property named in `mutant.breaks`. The
    /// search uses the instance named in `mutant.instance`. To override that instance's parameters,
    /// pass `flags` such as `--crashes 1`.
    ///
    /// # Errors
    ///
    /// If there is no such mutant or instance, or the flags are invalid.
    fn check_mutant_in(
        &self,
        mutant: &MutantSummary,
        flags: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let selection = self.selection().planting(mutant.mutant);
        let selection = selection.in_instance(mutant.instance).with(flags);
        check_planted(self, &selection, mutant, settings)
    }

    /// Extends `command` with one flag per model parameter.
    #[doc(hidden)]
    fn flags(&self, purpose: Purpose, command: Command) -> Command;

    /// Builds the model of an instance or a mutant.
    ///
    /// # Errors
    ///
    /// If there is no such instance or mutant, or the flags are invalid.
    #[doc(hidden)]
    fn build(&self, selection: &Selection, purpose: Purpose) -> Result<Built, UsageError>;

    /// The default instance, without a mutant or a flag.
    #[doc(hidden)]
    fn selection(&self) -> Selection {
        Selection {
            model: self.name().to_owned(),
            ..Selection::default()
        }
    }

    /// Opens an instance or a mutant for the Explorer.
    ///
    /// # Errors
    ///
    /// See [`Self::build`].
    #[doc(hidden)]
    fn open(&self, selection: &Selection) -> Result<Opened, UsageError> {
        Ok(self.build(selection, Purpose::Explore)?.open())
    }

    /// The checks of the default run, and of `check MODEL`.
    ///
    /// # Errors
    ///
    /// If a user has listed invalid checks.
    #[doc(hidden)]
    fn checks(&self) -> Result<Checks, UsageError>;

    /// The searches of `check` with flags. Without a size, these cover the default instances. Only
    /// Quorate's own engine can lose writes.
    ///
    /// # Errors
    ///
    /// See [`Self::build`].
    #[doc(hidden)]
    fn searches(
        &self,
        selection: &Selection,
        has_own_engine: bool,
    ) -> Result<Searches<Selection>, UsageError>;

    /// The method of the instance with this name, if it has one.
    #[doc(hidden)]
    fn method_of(&self, _instance: &str) -> Option<Method> {
        None
    }

    /// The command that finds a mutant.
    #[doc(hidden)]
    fn purpose_of_mutant(&self, mutant: &MutantSummary) -> Purpose {
        let method = self.method_of(mutant.instance);
        method.map_or(Purpose::Check, Method::purpose)
    }

    /// The examples with which the help of a command ends.
    #[doc(hidden)]
    fn examples(&self, _purpose: Purpose) -> Vec<Example> {
        Vec::new()
    }

    /// See [`Family::liveness_assumptions`](crate::entry::Family::liveness_assumptions).
    #[doc(hidden)]
    fn liveness_assumptions(&self, _selection: &Selection) -> Vec<String> {
        Vec::new()
    }

    /// See [`Family::tables`](crate::entry::Family::tables).
    #[doc(hidden)]
    fn tables(&self, _checked: &[Report], _settings: &Settings<'_>) -> Vec<AddedTable> {
        Vec::new()
    }

    /// See [`Family::TABULATES_REFUTED`](crate::entry::Family::TABULATES_REFUTED).
    #[doc(hidden)]
    fn tabulates_refuted(&self) -> bool {
        false
    }
}

/// The checks that a model's instances declare.
pub(crate) fn default_checks(entry: &dyn Entry) -> Result<Checks, UsageError> {
    let instances = entry.instances();
    let presentation = entry.presentation();
    let mut checks = Checks::of_instances(entry.name(), entry.summary(), &instances, &presentation);
    let named = instances.iter().find(|it| it.instance == DEFAULT);
    if let Some(reported) = named.or(instances.iter().find(|it| it.by_default)) {
        let selection = entry.selection().in_instance(reported.instance);
        let model = presentation.alias.unwrap_or(entry.name());
        checks.report(model, reported, &entry.searches(&selection, true)?);
    }
    Ok(checks)
}

/// The searches of the instance called [`DEFAULT`], and of each default instance whose method the
/// user can choose.
pub(crate) fn default_searches(
    entry: &dyn Entry,
    selection: &Selection,
    has_own_engine: bool,
) -> Result<Searches<Selection>, UsageError> {
    let mut all = Searches {
        main: Vec::new(),
        smaller: Vec::new(),
    };
    for listed in entry.instances() {
        if listed.instance == DEFAULT || listed.by_default && listed.declared.method.is_none() {
            let searches =
                entry.searches(&selection.in_instance(listed.instance), has_own_engine)?;
            all.main.extend(searches.main);
            all.smaller.extend(searches.smaller);
        }
    }
    // The commands that a report prints need not name the instance to which flags apply anyway.
    for searched in all.main.iter_mut().chain(&mut all.smaller) {
        if !searched.flags.is_empty() {
            searched.instance.take_if(|name| name == DEFAULT);
        }
    }
    Ok(all)
}

fn check_planted(
    entry: &(impl Entry + ?Sized),
    selection: &Selection,
    mutant: &MutantSummary,
    settings: &Settings<'_>,
) -> Result<MutantReport, UsageError> {
    let built = entry.build(selection, Purpose::Check)?;
    let mut report = built.check.check_mutant(mutant, settings);
    report.breaks_title = built.label.presentation.title(mutant.breaks);
    Ok(report)
}

impl Flags {
    /// Those of the flags that `check` takes with this model.
    pub(crate) fn known_to(&self, entry: &dyn Entry) -> Self {
        let known = entry.flags(Purpose::Check, Command::new(entry.name()));
        let is_known = |name: &&str| {
            let mut flags = known.get_arguments();
            flags.any(|flag| flag.get_long() == name.strip_prefix("--"))
        };
        self.without(self.names().filter(|name| !is_known(name)))
    }
}

/// Returns the result of parsing an empty command line for `entry`.
pub fn no_flags(entry: &dyn Entry) -> ArgMatches {
    parsed_flags(entry, "").expect("no flag is required")
}

/// A model's flags, parsed from text such as `--crashes 1 --timers accurate`.
///
/// # Errors
///
/// If a flag or a value is invalid.
pub fn parsed_flags(entry: &dyn Entry, flags: &str) -> Result<ArgMatches, UsageError> {
    Flags::of_text(flags).parse(&mut entry.flags(Purpose::Check, Command::new(entry.name())))
}

/// The model with this name or alias.
///
/// # Errors
///
/// If no model has that name or alias.
pub fn find(models: &[&'static dyn Entry], name: &str) -> Result<&'static dyn Entry, UsageError> {
    let known = || models.iter().map(|model| model.name());
    let found = models.iter().find(|model| model.name() == name);
    let has_alias = |model: &&&dyn Entry| model.presentation().alias == Some(name);
    found
        .or_else(|| models.iter().find(has_alias))
        .copied()
        .ok_or_else(|| UsageError::unknown("model", name, known()))
}

pub(crate) fn find_mutant(
    entry: &(impl Entry + ?Sized),
    name: &str,
) -> Result<MutantSummary, UsageError> {
    let mutants = entry.mutants();
    let found = mutants.iter().find(|mutant| mutant.mutant == name);
    found.cloned().ok_or_else(|| {
        let known = mutants.iter().map(|mutant| mutant.mutant);
        UsageError::unknown(&format!("mutant of {}", entry.name()), name, known)
    })
}
