//! Models as the command line sees them: named instances and mutants to check or explore.

use std::fmt;

use clap::{ArgMatches, Command};
use serde_json::Value;

use super::instances::DEFAULT;
use crate::reports::listed::{InstanceSummary, MutantSummary, UsageError};
use crate::reports::opened::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, MutantReport, Report};
use crate::reports::tours::Tour;
use crate::search::Settings;

/// A type-erased [`Family`](crate::entry::Family) of models.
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

    /// See [`Family::liveness_assumptions`](crate::entry::Family::liveness_assumptions).
    #[doc(hidden)]
    fn liveness_assumptions(&self, _instance: &str, _flags: &ArgMatches) -> Vec<String> {
        Vec::new()
    }

    /// Extends `command` with one flag per model parameter.
    #[doc(hidden)]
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
        settings: &Settings<'_>,
    ) -> Result<Report, UsageError>;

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
        self.check_mutant_in(&find_mutant(self, name)?, "", settings)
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
    ) -> Result<MutantReport, UsageError>;

    /// Returns the model parameters that [`open`](Self::open) would use, as a JSON object. If the
    /// result is `None`, the user cannot edit parameters in the Explorer.
    #[doc(hidden)]
    fn parameters(&self, subject: Subject<'_>, flags: &ArgMatches) -> Option<Value>;

    /// Opens an instance or a mutant for the Explorer.
    ///
    /// # Errors
    ///
    /// If there is no such instance or mutant, or the parameters are invalid.
    #[doc(hidden)]
    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError>;
}

/// Returns the result of parsing an empty command line for `entry`.
pub fn no_flags(entry: &dyn Entry) -> ArgMatches {
    entry
        .flags(Command::new(entry.name()))
        .get_matches_from([entry.name()])
}

/// A model's flags, parsed from text such as `--crashes 1 --timers accurate`.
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

pub(super) fn find_mutant(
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
    pub(crate) fn named(instance: Option<&'a str>, mutant: Option<&'a str>) -> Self {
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
