//! Adds `--refinement` and other flags to a family. The released families keep the types of their parameters.

use std::marker::PhantomData;

use clap::Args;
use quorate_checker::Options;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{ActorMutant, Family, FixedInstance, MutantSummary, UsageError};
use quorate_checker::instances::{Extended, Instance};
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, CheckReport};
use serde::Serialize;

/// All parameters of a family.
pub(crate) type Refinable<F> = Extended<<F as Family>::Parameters, <F as HasAbstraction>::Added>;

/// A family whose protocol has an abstraction.
pub(crate) trait HasAbstraction: Family<Parameters: Default> + Sized {
    /// The parameters that the released struct cannot have.
    type Added: Args + Clone + Default + Serialize;

    /// [`Family::FEATURES`], with the added flags.
    const REFINED_FEATURES: &'static str;
    /// [`Family::SWARM`], with the added flags.
    const REFINED_SWARM: &'static str = "";

    /// The instances that need the added parameters or subsumption.
    fn refined_instances() -> Vec<Instance<Refinable<Self>>>;

    /// Refuses the parameters that conflict with the added ones.
    fn validate_added(parameters: &Refinable<Self>) -> Result<(), String>;

    /// [`Family::liveness_assumptions`], with the added flags.
    fn refined_assumptions(_parameters: &Refinable<Self>) -> Vec<String> {
        Vec::new()
    }

    fn refined_model(parameters: Refinable<Self>) -> Box<dyn AnyModel>;

    fn refined_mutant(
        parameters: Refinable<Self>,
        name: &str,
    ) -> Result<Box<dyn AnyModel>, UsageError>;
}

/// The family `F` with the flag `--refinement`.
pub(crate) struct Refined<F>(pub PhantomData<F>);

impl<F: HasAbstraction> Family for Refined<F> {
    type Parameters = Refinable<F>;
    const NAME: &'static str = F::NAME;
    const SUMMARY: &'static str = F::SUMMARY;
    const FEATURES: &'static str = F::REFINED_FEATURES;
    const COMBINATIONS: &'static str = F::COMBINATIONS;
    const TOURS: &'static str = F::TOURS;
    const SWARM: &'static str = F::REFINED_SWARM;
    const TABULATES_REFUTED: bool = F::TABULATES_REFUTED;

    fn presentation() -> Presentation {
        F::presentation()
    }

    fn instances() -> Vec<Instance<Self::Parameters>> {
        let others = F::instances().into_iter().map(|instance| Instance {
            name: instance.name,
            summary: instance.summary,
            flags: instance.flags,
            by_default: instance.by_default,
            parameters: instance.parameters.into(),
        });
        others.chain(F::refined_instances()).collect()
    }

    fn fixed_instance() -> Option<FixedInstance> {
        crate::actors::instance(F::NAME)
    }

    fn validate(parameters: &Self::Parameters) -> Result<(), String> {
        F::validate(&parameters.released)?;
        F::validate_added(parameters)
    }

    fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel> {
        F::refined_model(parameters.clone())
    }

    fn liveness_assumptions(parameters: &Self::Parameters) -> Vec<String> {
        F::refined_assumptions(parameters)
    }

    fn tables(checked: &[CheckReport], options: &Options<'_>) -> Vec<AddedTable> {
        F::tables(checked, options)
    }

    fn mutants() -> Vec<MutantSummary> {
        F::mutants()
    }

    fn actor_mutants() -> Vec<ActorMutant> {
        F::actor_mutants()
    }

    fn mutant(parameters: &Self::Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        F::refined_mutant(parameters.clone(), name)
    }
}
