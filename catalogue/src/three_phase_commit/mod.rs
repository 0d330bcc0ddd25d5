//! Defines the three-phase commit model: its properties, instances and mutants.

use quorate::three_phase_commit::{Rules, ThreePhaseCommit};
use quorate_checker::Claimed;
use quorate_system::System;

use crate::atomic_commit::application::Clients;
use crate::property;

pub(crate) mod entry;
pub mod mutants;
pub mod parameters;
pub mod properties;
mod shown;

use parameters::Parameters;
use properties::AnyThreePhaseCommit;

/// A [`System`] that runs the protocol `P` and its clients.
pub type Model<P> = System<P, Clients>;

/// Builds the clients from the parameters.
pub(crate) fn clients(parameters: &Parameters) -> Clients {
    Clients {
        participants: parameters.participants,
        transactions: parameters.transactions,
        aborts: parameters.aborts,
        requests: parameters.requests,
    }
}

/// Builds the protocol. `rules` is its decision logic: either the correct version or a mutant's.
/// The parameters must be valid.
pub fn protocol<R: Rules>(parameters: &Parameters, rules: R) -> ThreePhaseCommit<R> {
    ThreePhaseCommit::with_rules(usize::from(parameters.participants), rules)
        .expect("valid parameters")
}

/// Builds the model of a protocol and its properties.
pub fn model<P: AnyThreePhaseCommit>(parameters: &Parameters, protocol: P) -> Claimed<Model<P>> {
    let properties = properties::properties(parameters);
    let environment = parameters.environment.clone();
    let model = System::new(protocol, clients(parameters), environment);
    let is_about_fair_runs = properties.iter().any(|p| p.condition.is_liveness());
    let fairness = is_about_fair_runs.then(|| properties::fairness(parameters));
    property::claimed(model, properties, fairness.unwrap_or_default())
}
