//! Defines `Family`, a set of models that differ only in parameters such as the number of servers.

use clap::{ArgMatches, Args, Command};
use itertools::Itertools;
use serde::Serialize;
use serde_json::Value;

use super::assumptions::{FlagList, conflict};
use super::check::AnyModel;
use super::entry::{ActorMutant, Entry, Subject, find_mutant, parsed_flags};
use super::features::{Check, Features};
use super::fixed::FixedInstance;
use super::instances::{DEFAULT, Instance, instance, json, named, parameter_flags, with_flags};
use crate::reports::listed::About;
use crate::reports::listed::{InstanceSummary, MutantSummary, UsageError};
use crate::reports::opened::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::{AddedTable, MutantReport, Report};
use crate::reports::tours::{Tour, read_tours};
use crate::search::{Engine, Search, Settings};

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

    /// Further instances that are built from separate models, and so ignore the family's parameters.
    /// `explore --stateright` opens the first by default.
    #[doc(hidden)]
    fn fixed_instances() -> Vec<FixedInstance> {
        Vec::new()
    }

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

    /// Says how to check each mutant with Stateright's `ActorModel`. The command
    /// `mutants --framework actor-model` uses this list.
    #[doc(hidden)]
    fn actor_mutants() -> Vec<ActorMutant> {
        Vec::new()
    }

    /// Guided tours through runs of the model, in the format of [`read_tours`].
    const TOURS: &'static str = "";

    /// The model's optional features and its faults, from which further instances are generated.
    /// `quorate_models::features::FeatureFiles` reads them from text, and documents the syntax.
    const FEATURES: Option<&'static dyn Features> = None;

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
    /// Replaces the usual check, if the instance is generated.
    check: Option<Check>,
}

fn choose<F: Family>(
    family: &F,
    name: &str,
    flags: &ArgMatches,
) -> Result<ChosenInstance<F::Parameters>, UsageError> {
    let chosen = choose_unvalidated(family, name, flags)?;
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
    let chosen = choose_unvalidated(family, name, flags)?;
    let instance = (chosen.instance.name, json(&chosen.parameters));
    F::validate(&chosen.parameters).map_err(|why| conflict(family, instance, flags, why))?;
    Ok(chosen)
}

fn choose_unvalidated<F: Family>(
    family: &F,
    name: &str,
    flags: &ArgMatches,
) -> Result<ChosenInstance<F::Parameters>, UsageError> {
    let (instance, check) = match instance(F::NAME, name, F::instances()) {
        Ok(written) => (written, None),
        Err(unknown) => {
            let (instance, check) = generated(family, name)?.ok_or(unknown)?;
            (instance, Some(check))
        }
    };
    let parameters = with_flags(instance.parameters.clone(), flags)?;
    Ok(ChosenInstance {
        instance,
        parameters,
        check,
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

/// Turns on symmetry reduction if the user has changed the instance's parameters and the model
/// supports `Search::Subsumption`. An explicit symmetry flag takes precedence.
///
/// No liveness property is lost. If a model has liveness properties and supports subsumption, it
/// assumes partial synchrony, under which liveness can be checked with symmetry reduction.
fn add_symmetry<F: Family>(
    family: &F,
    chosen: &mut ChosenInstance<F::Parameters>,
    flags: &ArgMatches,
    settings: &Settings<'_>,
) {
    let symmetry = F::FEATURES.map_or_else(Vec::new, Features::symmetry_flags);
    let command = family.flags(Command::new(F::NAME));
    let is_given = |(flag, _): &(&str, _)| {
        let mut arguments = command.get_arguments();
        let argument = arguments.find(|argument| argument.get_long() == flag.strip_prefix("--"));
        argument.is_none_or(|argument| flags.contains_id(argument.get_id().as_str()))
    };
    if symmetry.is_empty()
        || !chosen.is_changed()
        || symmetry.iter().any(is_given)
        || !F::model(&chosen.parameters).allows_subsumption(settings)
    {
        return;
    }
    let symmetry = symmetry
        .iter()
        .map(|(flag, value)| format!("{flag} {value}"))
        .join(" ");
    let symmetric = parsed_flags(family, &symmetry)
        .and_then(|symmetry| with_flags(chosen.parameters.clone(), &symmetry));
    if let Some(parameters) = symmetric.ok().filter(|it| F::validate(it).is_ok()) {
        chosen.parameters = parameters;
    }
}

fn default_with<F: Family>(family: &F, flags: &str) -> Result<F::Parameters, UsageError> {
    Ok(choose(family, DEFAULT, &parsed_flags(family, flags)?)?.parameters)
}

type Generated<P> = (Instance<P>, Check);

fn generated<F: Family>(
    family: &F,
    name: &str,
) -> Result<Option<Generated<F::Parameters>>, UsageError> {
    let Some(features) = F::FEATURES else {
        return Ok(None);
    };
    let mut parse = |flags: &str| Ok(json(&default_with(family, flags)?));
    let Some((found, check)) = features.instance(name, &mut parse)? else {
        return Ok(None);
    };
    let parameters = default_with(family, &found.flags)?;
    let instance = Instance {
        flags: found.flags,
        search: found.search,
        ..Instance::new(found.name, found.summary, parameters)
    };
    Ok(Some((instance, check)))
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
        let written = F::instances();
        let mut instances: Vec<_> = written.iter().map(|it| it.summary(F::NAME)).collect();
        instances.extend(F::fixed_instances().into_iter().map(|it| it.listed));
        let Some(features) = F::FEATURES else {
            return instances;
        };
        let default = instance(F::NAME, DEFAULT, written);
        // Building a parser costs much more than using it, so all instances share one.
        let mut parser = self.flags(Command::new(F::NAME).no_binary_name(true));
        instances.extend(features.instances(F::NAME, &mut |flags| {
            let flags = parser.try_get_matches_from_mut(flags.split_whitespace());
            let flags = flags.map_err(|error| UsageError(error.to_string()))?;
            let parameters = with_flags(default.clone()?.parameters, &flags)?;
            F::validate(&parameters).map_err(UsageError)?;
            Ok(json(&parameters))
        }));
        instances
    }

    fn fixed_instances(&self) -> Vec<FixedInstance> {
        F::fixed_instances()
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        F::mutants()
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(F::TOURS)
    }

    fn features(&self) -> Option<&'static dyn Features> {
        F::FEATURES
    }

    fn model_with(&self, flags: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(F::model(&default_with(self, flags)?))
    }

    fn liveness_assumptions(&self, instance: &str, flags: &ArgMatches) -> Vec<String> {
        let chosen = choose_unvalidated(self, instance, flags);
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
        if let Some(fixed) = fixed_named(self, instance, flags)? {
            return Ok(fixed.check(settings, &F::presentation()));
        }
        let mut chosen = choose_for_user(self, instance, flags)?;
        let mut settings = settings.clone();
        let is_automatic = settings.search == Search::Automatic;
        settings.search = chosen.search(settings.search);
        if is_automatic && settings.engine == Engine::Quorate && settings.walks.is_none() {
            add_symmetry(self, &mut chosen, flags, &settings);
        }
        let named = named(F::NAME, &chosen.instance, &chosen.parameters);
        let model = F::model(&chosen.parameters);
        let mut report = match chosen.check {
            None => model.check_instance(named, &settings),
            Some(check) => check(&*model, named, &settings),
        };
        report.present(&F::presentation());
        Ok(report)
    }

    fn tables(&self, checked: &[Report], settings: &Settings<'_>) -> Vec<AddedTable> {
        F::tables(checked, settings)
    }

    fn tabulates_refuted(&self) -> bool {
        F::TABULATES_REFUTED
    }

    fn actor_mutants(&self) -> Vec<ActorMutant> {
        F::actor_mutants()
    }

    fn check_mutant_in(
        &self,
        moved: &MutantSummary,
        flags: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let name = find_mutant(self, moved.mutant)?.mutant;
        let chosen = choose(self, moved.instance, &parsed_flags(self, flags)?)?;
        let mut settings = settings.clone();
        settings.search = chosen.search(settings.search);
        let mut report = F::mutant(&chosen.parameters, name)?.check_mutant(moved, &settings);
        report.breaks_title = F::presentation().title(moved.breaks);
        Ok(report)
    }

    fn parameters(&self, subject: Subject<'_>, flags: &ArgMatches) -> Option<Value> {
        let (name, _) = instance_and_mutant(self, subject).ok()?;
        Some(json(&choose(self, name, flags).ok()?.parameters))
    }

    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError> {
        let (name, mutant) = instance_and_mutant(self, subject)?;
        if let Some(fixed) = fixed_named(self, name, flags)? {
            return fixed.open(mutant.is_some(), F::presentation());
        }
        let ChosenInstance {
            instance,
            parameters,
            ..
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

fn fixed_named(
    entry: &dyn Entry,
    name: &str,
    flags: &ArgMatches,
) -> Result<Option<FixedInstance>, UsageError> {
    let mut fixed = entry.fixed_instances().into_iter();
    match fixed.find(|it| it.listed.instance == name) {
        Some(fixed) if !FlagList::given(entry, flags).0.is_empty() => {
            Err(fixed.refusal("parameters"))
        }
        fixed => Ok(fixed),
    }
}
