//! Raft on the command line.

use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;

use super::actor_model::actor_model;
use super::liveness::Unbounded;
use super::mutants::{MUTANTS, unmutated};
use super::parameters::{Parameters, instances};
use super::properties::AnyRaft;
use super::{Model, model, unbounded_model};
use crate::entry::{in_actor_model, in_quotient, in_system_or_orbits, mutant, summaries};
use crate::framework::Framework;

/// The models of Raft.
#[derive(Clone, Copy, Debug)]
pub struct RaftEntry;

impl Family for RaftEntry {
    type Parameters = Parameters;
    const NAME: &'static str = "raft";
    const SUMMARY: &'static str = "a replicated log, with snapshots, reads and sessions";
    const TOURS: &'static str = include_str!("tours.txt");

    fn presentation() -> Presentation {
        crate::presentation::raft()
    }

    fn instances() -> Vec<Instance<Parameters>> {
        instances()
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        parameters.validate()
    }

    fn model(parameters: &Parameters) -> Box<dyn AnyModel> {
        let parameters = parameters.clone();
        match parameters.framework {
            Framework::System => of(parameters, unmutated),
            Framework::ActorModel => in_actor_model(move || actor_model(&parameters)),
        }
    }

    fn mutants() -> Vec<MutantSummary> {
        summaries(Self::NAME, MUTANTS)
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let mutant = mutant(name, MUTANTS, parameters.framework)?;
        Ok(of(parameters.clone(), |parameters| {
            mutant.protocol(parameters)
        }))
    }
}

/// The model of a protocol, with a bound on terms or without.
fn of<P: AnyRaft>(
    parameters: Parameters,
    protocol: impl Fn(&Parameters) -> P + 'static,
) -> Box<dyn AnyModel>
where
    Model<P>: Send + Sync,
    Unbounded<P>: Send + Sync,
{
    if parameters.is_unbounded() {
        return in_quotient(move || unbounded_model(&parameters, protocol(&parameters)));
    }
    let interchangeable = parameters.symmetry.then(|| parameters.interchangeable());
    in_system_or_orbits(interchangeable, move || {
        model(&parameters, protocol(&parameters))
    })
}
