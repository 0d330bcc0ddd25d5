//! Defines the two-phase commit model: its clients, properties, instances and mutants.

use quorate::two_phase_commit::{Rules, TwoPhaseCommit};
use quorate_actors::two_phase_commit::message_assertions;
use quorate_checker::Claimed;
use quorate_system::System;

pub mod entry;
pub mod liveness;
pub mod mutants;
mod new_work;
pub mod parameters;
pub mod properties;

use mutants::MutatedTwoPhaseCommit;
use parameters::Parameters;

use crate::atomic_commit::application::Clients;
use crate::property;

/// A [`System`] that runs two-phase commit with its clients.
pub type Model<P> = System<P, Clients>;

/// Builds the clients that `parameters` describe.
pub(crate) fn clients(parameters: &Parameters) -> Clients {
    Clients {
        participants: parameters.participants,
        transactions: parameters.transactions,
        aborts: parameters.aborts,
        requests: parameters.requests,
    }
}

/// Builds the protocol with the given rules. The parameters must be valid.
pub fn protocol<R: Rules>(parameters: &Parameters, rules: R) -> TwoPhaseCommit<R> {
    TwoPhaseCommit::with_rules(usize::from(parameters.participants), rules)
        .expect("valid parameters")
        .cooperative(parameters.cooperative)
}

/// Builds the model of `protocol`, together with the properties to check.
pub fn model(
    parameters: &Parameters,
    protocol: MutatedTwoPhaseCommit,
) -> Claimed<Model<MutatedTwoPhaseCommit>> {
    let mut properties = properties::properties(parameters);
    properties.extend(liveness::properties(parameters));
    let environment = parameters.environment.clone();
    let model = System::new(protocol, clients(parameters), environment);
    let mut checked = property::claimed(model, properties, liveness::fairness(parameters));
    crate::assertions::add(&mut checked, &message_assertions());
    checked
}
