//! Defines [`Declaration`], which each model implements in its `entry.rs`.
//!
//! The command line sees all of a model's parameters. The library API omits the newer ones, to stay
//! backward compatible. A model can therefore have two implementations of [`Family`]: one for the
//! command line, and one for the library API.

use std::marker::PhantomData;

use clap::Args;
use itertools::Itertools;
use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, FixedInstance, MutantSummary, UsageError};
use quorate_checker::explorer::About;
use quorate_checker::instances::{Extended, Instance, Placement};
use quorate_checker::presentation::{FreePlay, Presentation};
use quorate_checker::report::{AddedTable, CheckReport};
use serde::Serialize;
use serde_json::Value;

use crate::actor_mutants::{Exception, actor_mutants};
use crate::actors;
use crate::instances::Instances;
use crate::presentation::Bounds;

/// All parameters of a model.
pub(crate) type All<D> = Extended<<D as Declaration>::Parameters, <D as Declaration>::Added>;

/// A model, or an error if the requested mutant is incompatible with the parameters.
pub(crate) type Built = Result<Box<dyn AnyModel>, UsageError>;

/// Builds a model's `FEATURES` text from two files. `environment.txt` declares the faults that all
/// models share, and the model's own `features.txt` declares the rest.
macro_rules! features {
    () => {
        concat!(
            include_str!("../environment.txt"),
            include_str!("features.txt")
        )
    };
}
pub(crate) use features;

/// Everything that the command line and the Explorer know about a model. [`Family`] describes the
/// items that have no comment here.
pub(crate) trait Declaration: Sized + Sync + 'static {
    /// The public parameter struct. Adding a field to it would be a breaking change.
    type Parameters: Args + Clone + Serialize + 'static;
    /// The parameters that were added after `Parameters` was released.
    type Added: Args + Clone + Default + PartialEq + Serialize + 'static;

    const NAME: &'static str;
    const SUMMARY: &'static str;
    const INSTANCES: &'static Instances<Self::Parameters, Self::Added>;
    const FEATURES: &'static str = "";
    const COMBINATIONS: &'static str = "";
    const TOURS: &'static str = "";
    const SWARM: &'static str = "";
    /// The model's public `Family` impl (in `released.rs`) uses the next two constants in place of
    /// `COMBINATIONS` and `SWARM`. That impl accepts only the flags in `Self::Parameters`, so these
    /// two constants must not mention a flag from `Self::Added`.
    const RELEASED_COMBINATIONS: &'static str = Self::COMBINATIONS;
    const RELEASED_SWARM: &'static str = Self::SWARM;
    /// By default, `--framework actor-model` checks each mutant in its usual instance, with disk
    /// writes that are durable at once. This constant lists the mutants that need other settings.
    /// It is `None` if the model does not support that framework.
    const IN_ACTOR_MODEL: Option<&'static [Exception]> = None;

    fn validate(parameters: &All<Self>) -> Result<(), String>;

    /// Builds the model. `parameters` must be valid, and `mutant` is a name from `Self::mutants`.
    fn model(parameters: All<Self>, mutant: Option<&str>) -> Built;

    fn mutants() -> Vec<MutantSummary>;

    fn liveness_assumptions(_parameters: &All<Self>) -> Vec<String> {
        Vec::new()
    }

    fn tables(_options: &Options<'_>) -> Vec<AddedTable> {
        Vec::new()
    }

    /// How reports and help show the model: property titles, flag groups and summary lines.
    fn presentation() -> Presentation;

    fn bounds(parameters: &Value) -> Bounds;

    fn free_play(about: &About, parameters: &Value) -> FreePlay;
}

/// Adapts the model declaration `D` to the checker's `Family` trait. The adapter accepts all of the
/// model's flags: those in the public struct `D::Parameters`, and the rest in `D::Added`.
pub(crate) struct Declared<D>(PhantomData<D>);

impl<D: Declaration> Declared<D> {
    pub const ENTRY: Self = Self(PhantomData);

    fn bounds(parameters: &Value) -> Bounds {
        actors::bounds(parameters).unwrap_or_else(|| D::bounds(parameters))
    }
}

impl<D: Declaration> Family for Declared<D> {
    type Parameters = All<D>;
    const NAME: &'static str = D::NAME;
    const SUMMARY: &'static str = D::SUMMARY;
    const FEATURES: &'static str = D::FEATURES;
    const COMBINATIONS: &'static str = D::COMBINATIONS;
    const TOURS: &'static str = D::TOURS;
    const SWARM: &'static str = D::SWARM;

    fn instances() -> Vec<Instance<All<D>>> {
        D::INSTANCES.all()
    }

    fn placements() -> Vec<Placement> {
        D::INSTANCES.placements()
    }

    fn fixed_instance() -> Option<FixedInstance> {
        actors::instance(D::NAME)
    }

    fn validate(parameters: &All<D>) -> Result<(), String> {
        D::validate(parameters)
    }

    fn model(parameters: &All<D>) -> Box<dyn AnyModel> {
        D::model(parameters.clone(), None).expect("only a mutant can be refused")
    }

    fn mutants() -> Vec<MutantSummary> {
        D::mutants()
    }

    fn mutant(parameters: &All<D>, name: &str) -> Built {
        D::model(parameters.clone(), Some(name))
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        D::IN_ACTOR_MODEL.map_or_else(Vec::new, |exceptions| {
            actor_mutants(D::mutants(), exceptions)
        })
    }

    fn liveness_assumptions(parameters: &All<D>) -> Vec<String> {
        D::liveness_assumptions(parameters)
    }

    fn tables(_: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable> {
        D::tables(options)
    }

    fn presentation() -> Presentation {
        let mut presentation = D::presentation();
        presentation.bounds = |parameters| Self::bounds(parameters).full;
        presentation.largest_bounds =
            Some(|all| all.iter().map(|it| Self::bounds(it).brief).join("; "));
        presentation.free_play = Some(D::free_play);
        presentation
    }
}
