//! Models as the command line sees them: named instances and mutants to check or explore.

use std::fmt;

use clap::{ArgMatches, Command};
use serde_json::Value;

use super::check::AnyModel;
use super::fixed::FixedInstance;
use super::instances::{DEFAULT, Placement};
use super::request::Report;
use crate::reports::listed::{InstanceSummary, MutantSummary, UsageError};
use crate::reports::opened::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, CheckReport, Engine, MutantReport};
use crate::reports::tours::Tour;
use crate::search::{Options, Settings};

/// Describes whether and how a mutant can be checked with Stateright's `ActorModel`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ActorMutant {
    /// The mutant can be checked. The string holds command-line flags, which override the
    /// parameters of the mutant's instance so that the search finds the bug.
    Exposed(MutantSummary, String),
    /// The mutant cannot be checked, because it needs a feature that `ActorModel` lacks. The fields
    /// are the mutant's name and that feature, such as "a buffered disk".
    Needs(&'static str, &'static str),
}

impl ActorMutant {
    /// The mutant's name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Exposed(summary, _) => summary.mutant,
            Self::Needs(name, _) => name,
        }
    }
}

/// A type-erased [`Family`](crate::entry::Family) of models.
pub trait Entry: Sync {
    /// The family's name.
    fn name(&self) -> &'static str;

    /// The family's purpose, in a line.
    fn summary(&self) -> &'static str;

    /// See [`Family::presentation`](crate::entry::Family::presentation).
    fn presentation(&self) -> Presentation {
        Presentation::default()
    }

    /// Lists the named instances. Those defined in the model's source come first, followed by those
    /// that `coverage --generate` has produced.
    fn instances(&self) -> Vec<InstanceSummary>;

    /// See [`Family::fixed_instance`](crate::entry::Family::fixed_instance).
    #[doc(hidden)]
    fn fixed_instance(&self) -> Option<FixedInstance> {
        None
    }

    /// See [`Family::placements`](crate::entry::Family::placements).
    #[doc(hidden)]
    fn placements(&self) -> Vec<Placement> {
        Vec::new()
    }

    /// The mutants.
    fn mutants(&self) -> Vec<MutantSummary>;

    /// The Explorer's guided tours: sequences of runs with commentary.
    fn tours(&self) -> Vec<Tour>;

    /// See [`Family::SWARM`](crate::entry::Family::SWARM).
    fn swarm(&self) -> &'static str {
        ""
    }

    /// See [`Family::FEATURES`](crate::entry::Family::FEATURES).
    fn features(&self) -> &'static str {
        ""
    }

    /// See [`Family::COMBINATIONS`](crate::entry::Family::COMBINATIONS).
    fn combinations(&self) -> &'static str {
        ""
    }

    /// Builds the default instance's model with `_flags`, which are in command-line syntax.
    ///
    /// # Errors
    ///
    /// If the flags are invalid. The default implementation always fails.
    fn model_with(&self, _flags: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Err(UsageError(format!(
            "{} takes no flags as text",
            self.name()
        )))
    }

    /// See [`Family::liveness_assumptions`](crate::entry::Family::liveness_assumptions).
    fn liveness_assumptions(&self, _instance: &str, _flags: &ArgMatches) -> Vec<String> {
        Vec::new()
    }

    /// Extends `command` with one flag per model parameter.
    fn flags(&self, command: Command) -> Command;

    /// Checks an instance. The given flags override its parameters.
    ///
    /// # Errors
    ///
    /// If there is no such instance, or the parameters are invalid.
    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
        options: &Options<'_>,
    ) -> Result<CheckReport, UsageError>;

    /// Like [`check`](Self::check), but takes `Settings` instead of `Options`. The default
    /// implementation uses only `settings.options`.
    ///
    /// # Errors
    ///
    /// If there is no such instance, or the parameters are invalid.
    fn check_with(
        &self,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
        settings: &Settings<'_>,
    ) -> Result<CheckReport, UsageError> {
        self.check(instance, flags, engine, &settings.options)
    }

    /// Like [`check_with`](Self::check_with), but returns the more detailed `Report`.
    #[doc(hidden)]
    fn report(
        &self,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
        settings: &Settings<'_>,
    ) -> Result<Report, UsageError> {
        Ok(self.check_with(instance, flags, engine, settings)?.into())
    }

    /// See [`Family::tables`](crate::entry::Family::tables).
    fn tables(&self, checked: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable>;

    /// See [`Family::TABULATES_REFUTED`](crate::entry::Family::TABULATES_REFUTED).
    fn tabulates_refuted(&self) -> bool;

    /// Searches for the violation that exposes a mutant.
    ///
    /// # Errors
    ///
    /// If there is no such mutant.
    fn check_mutant(&self, mutant: &str, options: &Options<'_>)
    -> Result<MutantReport, UsageError>;

    /// Like [`check_mutant`](Self::check_mutant), but takes `Settings`. The default implementation
    /// uses only `settings.options`.
    ///
    /// # Errors
    ///
    /// If there is no such mutant.
    fn check_mutant_with(
        &self,
        mutant: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        self.check_mutant(mutant, &settings.options)
    }

    /// See [`Family::actor_mutants`](crate::entry::Family::actor_mutants).
    fn actor_mutants(&self) -> Vec<ActorMutant> {
        Vec::new()
    }

    /// Searches for a run in which the mutant violates the property named in `mutant.breaks`. The
    /// search uses the instance named in `mutant.instance`. To override that instance's parameters,
    /// pass `flags` such as `--crashes 1`.
    ///
    /// # Errors
    ///
    /// If there is no such mutant or instance, or the flags are invalid. The default implementation
    /// always fails.
    fn check_mutant_in(
        &self,
        mutant: &MutantSummary,
        flags: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let _ = (flags, settings);
        let why = format!("mutant {} runs only in its own instance", mutant.mutant);
        Err(UsageError(why))
    }

    /// Returns the model parameters that [`open`](Self::open) would use, as a JSON object. If the
    /// result is `None`, the user cannot edit parameters in the Explorer.
    fn parameters(&self, _subject: Subject<'_>, _flags: &ArgMatches) -> Option<Value> {
        None
    }

    /// Opens an instance or a mutant for the Explorer.
    ///
    /// # Errors
    ///
    /// If there is no such instance or mutant, or the parameters are invalid.
    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError>;
}

/// Returns the result of parsing an empty command line for `entry`.
pub fn no_flags(entry: &dyn Entry) -> ArgMatches {
    entry
        .flags(Command::new(entry.name()))
        .get_matches_from([entry.name()])
}

/// A model's flags, parsed from text such as `--crashes 1 --disk buffered`.
///
/// # Errors
///
/// If a flag or a value is invalid.
pub fn parsed_flags(entry: &dyn Entry, flags: &str) -> Result<ArgMatches, UsageError> {
    let parser = entry.flags(Command::new(entry.name()).no_binary_name(true));
    let parsed = parser.try_get_matches_from(flags.split_whitespace());
    parsed.map_err(|error| UsageError(error.to_string()))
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

/// The model that the Explorer serves.
#[derive(Clone, Copy, Debug)]
pub enum Subject<'a> {
    /// The instance with this name.
    Instance(&'a str),
    /// A mutant of the model.
    Mutant {
        /// The mutant's name.
        name: &'a str,
        /// The instance's name. `None` selects the instance that the mutant declares.
        instance: Option<&'a str>,
    },
}

impl<'a> Subject<'a> {
    /// Selects an instance or a mutant by name. With no names, selects the default instance.
    pub fn named(instance: Option<&'a str>, mutant: Option<&'a str>) -> Self {
        match mutant {
            Some(name) => Self::Mutant { name, instance },
            None => Self::Instance(instance.unwrap_or(DEFAULT)),
        }
    }
}

impl fmt::Display for Subject<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Instance(name) => write!(f, "instance {name}"),
            Subject::Mutant { name, instance } => {
                write!(f, "mutant {name}")?;
                instance.map_or(Ok(()), |instance| write!(f, " in instance {instance}"))
            }
        }
    }
}
