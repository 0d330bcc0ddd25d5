//! Defines `Family`, a set of models that differ only in parameters such as the number of servers.

use clap::{ArgMatches, Args, Command};
use serde::Serialize;
use serde_json::Value;

use super::assumptions::conflict;
use super::check::AnyModel;
use super::entry::{Entry, Subject, find_mutant, parsed_flags};
use super::instances::{Instance, instance, json, named, parameter_flags, with_flags};
use crate::reports::listed::About;
use crate::reports::listed::{InstanceSummary, MutantSummary, UsageError};
use crate::reports::opened::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, MutantReport, Report};
use crate::reports::tours::{Tour, read_tours};
use crate::search::{Search, Settings};

/// A family of models that differ in their parameters. Every `Family` implements [`Entry`].
pub trait Family: Sync {
    /// The parameters. Each field must be a flag (`#[arg(long)]`), and a `bool` also needs
    /// `action = ArgAction::Set`.
    type Parameters: Args + Clone + Serialize;

    /// The family's name on the command line.
    const NAME: &'static str;

    /// The family's purpose, in a line.
    const SUMMARY: &'static str;

    /// The named instances. If the user names no instance, command-line flags apply to the instance
    /// called `default`. Without a `default` instance, the flags apply to the first in the list.
    fn instances() -> Vec<Instance<Self::Parameters>>;

    /// Rejects invalid parameters.
    ///
    /// # Errors
    ///
    /// A sentence that names the parameter and says what to do.
    fn validate(_parameters: &Self::Parameters) -> Result<(), String> {
        Ok(())
    }

    /// Builds the model. The parameters have passed [`validate`](Self::validate).
    fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel>;

    /// Some models check liveness only if flags such as `--timers accurate` add an assumption. This
    /// function lists alternative assumptions, each as a string of flags.
    ///
    /// If `_parameters` enable no liveness property, `check --liveness` adds the first alternative
    /// that enables one. The user's flags override the added flags.
    ///
    /// Write each flag with a value, even a Boolean flag: `--stabilises true`.
    ///
    /// `_parameters` has not been validated yet.
    fn liveness_assumptions(_parameters: &Self::Parameters) -> Vec<String> {
        Vec::new()
    }

    /// The mutants: variants of the model with a deliberate bug that a check must detect.
    fn mutants() -> Vec<MutantSummary> {
        Vec::new()
    }

    /// Builds the model of `mutant`, which must be listed in [`Family::mutants`].
    ///
    /// # Errors
    ///
    /// If the mutant does not support these parameters.
    fn mutant(
        parameters: &Self::Parameters,
        mutant: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let _ = parameters;
        unreachable!("{} lists no mutant {mutant}", Self::NAME)
    }

    /// Guided tours through runs of the model, in the format of [`read_tours`].
    const TOURS: &'static str = "";

    /// Additional tables for the report, such as the cost of a decision or a comparison with other
    /// protocols. `checked` has the reports of the default instances. `settings` apply to any
    /// further search that a table needs.
    fn tables(_checked: &[Report], _settings: &Settings<'_>) -> Vec<AddedTable> {
        Vec::new()
    }

    /// Set this if `tables` already shows which properties hold. `check MODEL` then omits the usual
    /// list of properties.
    const TABULATES_REFUTED: bool = false;

    /// The titles, bounds and highlighted properties to show in reports. The default uses the raw
    /// property names and parameters.
    fn presentation() -> Presentation {
        Presentation::default()
    }
}

struct ChosenInstance<P> {
    instance: Instance<P>,
    parameters: P,
}

fn choose<F: Family>(
    name: &str,
    flags: &ArgMatches,
) -> Result<ChosenInstance<F::Parameters>, UsageError> {
    let chosen = choose_unvalidated::<F>(name, flags)?;
    F::validate(&chosen.parameters).map_err(UsageError)?;
    Ok(chosen)
}

/// Like [`choose`], but with a more detailed error. If the user's `flags` conflict with the
/// instance's parameters, the error lists those parameters' values.
fn choose_for_user<F: Family>(
    family: &F,
    name: &str,
    flags: &ArgMatches,
) -> Result<ChosenInstance<F::Parameters>, UsageError> {
    let chosen = choose_unvalidated::<F>(name, flags)?;
    let instance = (chosen.instance.name, json(&chosen.parameters));
    F::validate(&chosen.parameters).map_err(|why| conflict(family, instance, flags, why))?;
    Ok(chosen)
}

fn choose_unvalidated<F: Family>(
    name: &str,
    flags: &ArgMatches,
) -> Result<ChosenInstance<F::Parameters>, UsageError> {
    let instance = instance(F::NAME, name, F::instances())?;
    let parameters = with_flags(instance.parameters.clone(), flags)?;
    Ok(ChosenInstance {
        instance,
        parameters,
    })
}

impl<P: Serialize> ChosenInstance<P> {
    fn is_changed(&self) -> bool {
        json(&self.parameters) != json(&self.instance.parameters)
    }

    /// Selects the search algorithm: the user's choice, or else the one declared for the instance.
    ///
    /// If neither exists and the user has changed no parameter, the result is `Search::Full`. That
    /// algorithm reproduces the state count that is recorded for the instance.
    fn search(&self, wanted: Search) -> Search {
        match (wanted, self.instance.search) {
            (Search::Declared | Search::Automatic, Some(declared)) => declared,
            (Search::Automatic, None) if self.is_changed() => Search::Subsumption,
            (Search::Declared | Search::Automatic, None) => Search::Full,
            (wanted, _) => wanted,
        }
    }
}

fn instance_and_mutant<'a>(
    entry: &dyn Entry,
    subject: Subject<'a>,
) -> Result<(&'a str, Option<MutantSummary>), UsageError> {
    Ok(match subject {
        Subject::Instance(name) => (name, None),
        Subject::Mutant { name, instance } => {
            let mutant = find_mutant(entry, name)?;
            (instance.unwrap_or(mutant.instance), Some(mutant))
        }
    })
}

impl<F: Family> Entry for F {
    fn name(&self) -> &'static str {
        F::NAME
    }

    fn summary(&self) -> &'static str {
        F::SUMMARY
    }

    fn presentation(&self) -> Presentation {
        F::presentation()
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let instances = F::instances();
        instances.iter().map(|it| it.summary(F::NAME)).collect()
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        F::mutants()
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(F::TOURS)
    }

    fn liveness_assumptions(&self, instance: &str, flags: &ArgMatches) -> Vec<String> {
        let chosen = choose_unvalidated::<F>(instance, flags);
        chosen.map_or(Vec::new(), |it| F::liveness_assumptions(&it.parameters))
    }

    fn flags(&self, command: Command) -> Command {
        parameter_flags::<F::Parameters>(command)
    }

    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        settings: &Settings<'_>,
    ) -> Result<Report, UsageError> {
        let chosen = choose_for_user(self, instance, flags)?;
        let mut settings = settings.clone();
        settings.search = chosen.search(settings.search);
        let named = named(F::NAME, &chosen.instance, &chosen.parameters);
        let mut report = F::model(&chosen.parameters).check_instance(named, &settings);
        report.present(&F::presentation());
        Ok(report)
    }

    fn tables(&self, checked: &[Report], settings: &Settings<'_>) -> Vec<AddedTable> {
        F::tables(checked, settings)
    }

    fn tabulates_refuted(&self) -> bool {
        F::TABULATES_REFUTED
    }

    fn check_mutant_in(
        &self,
        moved: &MutantSummary,
        flags: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let name = find_mutant(self, moved.mutant)?.mutant;
        let chosen = choose::<F>(moved.instance, &parsed_flags(self, flags)?)?;
        let mut settings = settings.clone();
        settings.search = chosen.search(settings.search);
        let mut report = F::mutant(&chosen.parameters, name)?.check_mutant(moved, &settings);
        report.breaks_title = F::presentation().title(moved.breaks);
        Ok(report)
    }

    fn parameters(&self, subject: Subject<'_>, flags: &ArgMatches) -> Option<Value> {
        let (name, _) = instance_and_mutant(self, subject).ok()?;
        Some(json(&choose::<F>(name, flags).ok()?.parameters))
    }

    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError> {
        let (name, mutant) = instance_and_mutant(self, subject)?;
        let ChosenInstance {
            instance,
            parameters,
        } = choose_for_user(self, name, flags)?;
        let model = match &mutant {
            None => F::model(&parameters),
            Some(mutant) => F::mutant(&parameters, mutant.mutant)?,
        };
        let exhibit = model.exhibit(mutant.as_ref()).presented(F::presentation());
        let (model, name, _) = named(F::NAME, &instance, &parameters);
        let about = About {
            model,
            instance: name,
            summary: instance.summary,
            mutant,
        };
        Ok(Opened { about, exhibit })
    }
}
