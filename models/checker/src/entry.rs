//! Models as the command line sees them: named instances, mutants, and how to check and to explore them.

use std::fmt;

use clap::{ArgMatches, Args, Command};
use serde::Serialize;
use serde_json::Value;

use crate::check::AnyModel;
use crate::explorer::opened::{About, Opened};
use crate::features::Generated;
use crate::instances::{DEFAULT, Instance, instance, json, named, parameter_flags, with_flags};
use crate::presentation::Presentation;
use crate::report::{AddedTable, CheckReport, Engine, MutantReport};
use crate::tours::{Tour, read_tours};
use crate::{Options, Settings};

pub use crate::listed::{InstanceSummary, MutantSummary, UsageError};

/// A family of models, which differ in parameters: all that is particular to it. The rest is [`Entry`].
pub trait Family: Sync {
    /// The parameters, each a flag (`#[arg(long)]`; a `bool` with `action = ArgAction::Set`).
    type Parameters: Args + Clone + Serialize;

    /// The family's name on the command line.
    const NAME: &'static str;

    /// The family's purpose, in a line.
    const SUMMARY: &'static str;

    /// The named instances. If a user gives parameters and no name, they are put in place of those of `default`, or of the first.
    fn instances() -> Vec<Instance<Self::Parameters>>;

    /// Refuses parameters that make no sense.
    ///
    /// # Errors
    ///
    /// A sentence that names the parameter and says what to do.
    fn validate(_parameters: &Self::Parameters) -> Result<(), String> {
        Ok(())
    }

    /// The model with these parameters, which are valid.
    fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel>;

    /// The mutants: wrong models that a check must find.
    fn mutants() -> Vec<MutantSummary> {
        Vec::new()
    }

    /// The model of a mutant, one of [`Family::mutants`], with these parameters.
    ///
    /// # Errors
    ///
    /// If the mutant cannot be had with these parameters.
    fn mutant(
        parameters: &Self::Parameters,
        mutant: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError> {
        let _ = parameters;
        unreachable!("{} lists no mutant {mutant}", Self::NAME)
    }

    /// How Stateright's `ActorModel` exposes each mutant, for `mutants --framework actor-model`.
    fn actor_mutants() -> Vec<ActorMutant> {
        Vec::new()
    }

    /// Guided tours through runs of the model, as [`read_tours`] reads them.
    const TOURS: &'static str = "";

    /// The flags of a swarm: random walks, each with a random subset of the model's features. The
    /// default run takes a short swarm, and `simulate --swarm` a longer one. Empty for no swarm.
    ///
    /// Every flag needs a value, and a later value replaces an earlier one. Every combination must be
    /// valid in the default instance. Lines that begin with `#` are comments.
    ///
    /// ```text
    /// always: --servers 5 --terms 8
    /// # Half of the walks get one of these options.
    /// sometimes: --crashes 3 | --crashes 3 --disk buffered
    /// never: --symmetry
    /// ```
    const SWARM: &'static str = "";

    /// The model's features and faults, from which instances are generated. Empty for none.
    ///
    /// Flags override those of the default instance. The text after `|` is a part of the
    /// description of a step that shows the feature. `docs/combinations.md` has the whole format.
    ///
    /// ```text
    /// base: --servers 2
    /// feature leases: --leases true | renews its lease
    /// feature batching: --batch-max 2 | receives Batch
    /// fault crash: --crashes 1 | crashes
    /// deep: --servers 3
    /// states per instance: 100,000
    /// ```
    const FEATURES: &'static str = "";

    /// The generated instances of the default run: the file that `coverage --generate` writes.
    const COMBINATIONS: &'static str = "";

    /// Tables beside the checks: the costs of a decision, say, or a comparison with other protocols. `checked` has the reports of
    /// the instances that are checked by default, and `options` are those of the searches that a table needs.
    fn tables(_checked: &[CheckReport], _options: &Options<'_>) -> Vec<AddedTable> {
        Vec::new()
    }

    /// Whether its tables give the verdicts. If so, `check MODEL` prints them instead of a list of
    /// properties.
    const TABULATES_REFUTED: bool = false;

    /// Titles, bounds and headline properties. By default, people see names and parameters.
    fn presentation() -> Presentation {
        Presentation::default()
    }
}

/// A mutant in Stateright's `ActorModel`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ActorMutant {
    /// The mutant violates its property in its instance, with these flags added.
    Exposed(MutantSummary, String),
    /// The mutant with this name needs a feature that `ActorModel` lacks, such as "a buffered disk".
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

/// A family of models, whatever the type of its parameters.
pub trait Entry: Sync {
    /// The family's name.
    fn name(&self) -> &'static str;

    /// The family's purpose, in a line.
    fn summary(&self) -> &'static str;

    /// See [`Family::presentation`].
    fn presentation(&self) -> Presentation {
        Presentation::default()
    }

    /// The named instances: the written ones, and then the generated ones.
    fn instances(&self) -> Vec<InstanceSummary>;

    /// The mutants.
    fn mutants(&self) -> Vec<MutantSummary>;

    /// The guided tours.
    fn tours(&self) -> Vec<Tour>;

    /// See [`Family::SWARM`].
    fn swarm(&self) -> &'static str {
        ""
    }

    /// See [`Family::FEATURES`].
    fn features(&self) -> &'static str {
        ""
    }

    /// See [`Family::COMBINATIONS`].
    fn combinations(&self) -> &'static str {
        ""
    }

    /// The model of the default instance, with these flags. They are written as on the command line.
    ///
    /// # Errors
    ///
    /// If the flags are invalid. By default, always.
    fn model_with(&self, _flags: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Err(UsageError(format!(
            "{} takes no flags as text",
            self.name()
        )))
    }

    /// Adds a flag for each parameter to a command.
    fn flags(&self, command: Command) -> Command;

    /// Checks an instance, with the given flags in place of its own parameters.
    ///
    /// # Errors
    ///
    /// If there is no such instance, or the parameters make no sense.
    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
        options: &Options<'_>,
    ) -> Result<CheckReport, UsageError>;

    /// Like [`check`](Self::check), with all settings. By default it uses only their options.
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

    /// Tables beside the checks: see [`Family::tables`].
    fn tables(&self, checked: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable>;

    /// See [`Family::TABULATES_REFUTED`].
    fn tabulates_refuted(&self) -> bool;

    /// Looks for a mutant.
    ///
    /// # Errors
    ///
    /// If there is no such mutant.
    fn check_mutant(&self, mutant: &str, options: &Options<'_>)
    -> Result<MutantReport, UsageError>;

    /// Like [`check_mutant`](Self::check_mutant), with all settings. By default it uses only their
    /// options.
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

    /// See [`Family::actor_mutants`].
    fn actor_mutants(&self) -> Vec<ActorMutant> {
        Vec::new()
    }

    /// Looks for a violation of `mutant.breaks` in `mutant.instance`, whose parameters `flags`
    /// override. The flags are written as on the command line.
    ///
    /// # Errors
    ///
    /// If there is no such mutant or instance, or the flags are invalid. By default, always.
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

    /// The parameters with which [`open`](Self::open) would build the model, as a JSON object. If
    /// this is `None`, the Explorer does not offer to change them.
    fn parameters(&self, _subject: Subject<'_>, _flags: &ArgMatches) -> Option<Value> {
        None
    }

    /// Opens an instance, or a mutant's, in the Explorer.
    ///
    /// # Errors
    ///
    /// If there is no such instance or mutant, or the parameters make no sense.
    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError>;
}

/// A model's flags, parsed from a command line that gives none.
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

/// An instance, and its parameters with some flags in place of its own.
struct Chosen<P> {
    instance: Instance<P>,
    parameters: P,
    generated: Option<Generated>,
}

/// The written or generated instance with this name.
fn choose<F: Family>(
    family: &F,
    name: &str,
    flags: &ArgMatches,
) -> Result<Chosen<F::Parameters>, UsageError> {
    let (instance, generated) = match instance(F::NAME, name, F::instances()) {
        Ok(written) => (written, None),
        Err(unknown) => {
            let generated = Generated::named(family, name)?.ok_or(unknown)?;
            (instance_of(family, &generated)?, Some(generated))
        }
    };
    let parameters = with_flags(instance.parameters.clone(), flags)?;
    F::validate(&parameters).map_err(UsageError)?;
    Ok(Chosen {
        instance,
        parameters,
        generated,
    })
}

fn default_with<F: Family>(family: &F, flags: &str) -> Result<F::Parameters, UsageError> {
    Ok(choose(family, DEFAULT, &parsed_flags(family, flags)?)?.parameters)
}

fn instance_of<F: Family>(
    family: &F,
    generated: &Generated,
) -> Result<Instance<F::Parameters>, UsageError> {
    let parameters = default_with(family, &generated.flags)?;
    Ok(Instance {
        flags: generated.flags.clone(),
        ..Instance::new(generated.name, generated.summary, parameters)
    })
}

fn mutant<F: Family>(name: &str) -> Result<MutantSummary, UsageError> {
    let mutants = F::mutants();
    let found = mutants.iter().find(|mutant| mutant.mutant == name);
    found.cloned().ok_or_else(|| {
        let known = mutants.iter().map(|mutant| mutant.mutant);
        UsageError::unknown(&format!("mutant of {}", F::NAME), name, known)
    })
}

fn instance_and_mutant<F: Family>(
    subject: Subject<'_>,
) -> Result<(&str, Option<MutantSummary>), UsageError> {
    Ok(match subject {
        Subject::Instance(name) => (name, None),
        Subject::Mutant { name, instance } => {
            let mutant = mutant::<F>(name)?;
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
        let mut instances = F::instances();
        for generated in Generated::by_default(self) {
            instances.push(instance_of(self, &generated).expect("its flags were validated"));
        }
        instances.iter().map(|i| i.summary(F::NAME)).collect()
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        F::mutants()
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(F::TOURS)
    }

    fn swarm(&self) -> &'static str {
        F::SWARM
    }

    fn features(&self) -> &'static str {
        F::FEATURES
    }

    fn combinations(&self) -> &'static str {
        F::COMBINATIONS
    }

    fn model_with(&self, flags: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(F::model(&default_with(self, flags)?))
    }

    fn flags(&self, command: Command) -> Command {
        parameter_flags::<F::Parameters>(command)
    }

    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
        options: &Options<'_>,
    ) -> Result<CheckReport, UsageError> {
        self.check_with(instance, flags, engine, &options.clone().into())
    }

    fn check_with(
        &self,
        instance: &str,
        flags: &ArgMatches,
        engine: Engine,
        settings: &Settings<'_>,
    ) -> Result<CheckReport, UsageError> {
        let chosen = choose(self, instance, flags)?;
        let named = named(F::NAME, &chosen.instance, &chosen.parameters);
        let model = F::model(&chosen.parameters);
        Ok(match chosen.generated {
            None => model.check_with(named, engine, settings),
            Some(generated) => generated.check(&*model, named, engine, settings),
        })
    }

    fn tables(&self, checked: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable> {
        F::tables(checked, options)
    }

    fn tabulates_refuted(&self) -> bool {
        F::TABULATES_REFUTED
    }

    fn check_mutant(&self, name: &str, options: &Options<'_>) -> Result<MutantReport, UsageError> {
        self.check_mutant_with(name, &options.clone().into())
    }

    fn check_mutant_with(
        &self,
        name: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let mutant = mutant::<F>(name)?;
        let chosen = choose(self, mutant.instance, &no_flags(self))?;
        let model = F::mutant(&chosen.parameters, name)?;
        Ok(model.check_mutant_with(&mutant, settings))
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
        let name = mutant::<F>(moved.mutant)?.mutant;
        let parameters = choose(self, moved.instance, &parsed_flags(self, flags)?)?.parameters;
        Ok(F::mutant(&parameters, name)?.check_mutant_with(moved, settings))
    }

    fn parameters(&self, subject: Subject<'_>, flags: &ArgMatches) -> Option<Value> {
        let (name, _) = instance_and_mutant::<F>(subject).ok()?;
        Some(json(&choose(self, name, flags).ok()?.parameters))
    }

    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError> {
        let (name, mutant) = instance_and_mutant::<F>(subject)?;
        let Chosen {
            instance,
            parameters,
            ..
        } = choose(self, name, flags)?;
        let model = match &mutant {
            None => F::model(&parameters),
            Some(mutant) => F::mutant(&parameters, mutant.mutant)?,
        };
        let exhibit = model.exhibit(mutant.as_ref());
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

/// The model with this name or alias.
///
/// # Errors
///
/// If there is none.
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
    /// The model, in an instance of this name.
    Instance(&'a str),
    /// A mutant, in the instance in which it must be found or in the one named.
    Mutant {
        /// Its name.
        name: &'a str,
        /// The instance's.
        instance: Option<&'a str>,
    },
}

impl<'a> Subject<'a> {
    /// The subject that these names mean: without any the default instance.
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
