//! Defines the Paxos model: its clients, properties, instances and mutants.

use quorate::paxos::{Paxos, Rules};
use quorate_actors::paxos::{QuorumSizes, message_assertions};
use quorate_checker::Claimed;
use quorate_system::System;
use quorate_system::renumbering::{quotient, same_steps};

use crate::property;

pub mod application;
pub mod ballots;
pub mod bounded_liveness;
pub mod cost;
pub mod entry;
pub(crate) mod letters;
pub mod liveness;
pub mod mutants;
pub(crate) mod other_ballots;
pub mod parameters;
pub mod properties;
mod settling;

use application::{Clients, Value};
use liveness::Unbounded;
use mutants::MutatedPaxos;
use parameters::Parameters;
use properties::AnyPaxos;

/// A [`System`] that runs protocol `P` with the Paxos clients.
pub type Model<P> = System<P, Clients>;

/// Builds the clients for these parameters.
pub fn clients(parameters: &Parameters) -> Clients {
    Clients(parameters.clone())
}

/// Builds the protocol with the given rules. The parameters must be valid.
pub fn protocol<R: Rules>(parameters: &Parameters, rules: R) -> Paxos<Value, R> {
    let quorums = parameters.quorums().expect("valid parameters");
    let (proposers, learners) = (parameters.proposers.into(), parameters.learners.into());
    Paxos::with_rules(proposers, learners, quorums, rules).expect("valid parameters")
}

/// Builds the model of `protocol`, together with the properties to check.
pub fn model(parameters: &Parameters, protocol: MutatedPaxos) -> Claimed<Model<MutatedPaxos>> {
    let mut properties = properties::properties(parameters);
    let of_fair_runs = bounded_liveness::properties(parameters);
    let fairness = match of_fair_runs.is_empty() {
        true => Vec::new(),
        false => bounded_liveness::fairness(parameters),
    };
    properties.extend(of_fair_runs);
    let environment = parameters.environment.clone();
    let model = System::new(protocol, clients(parameters), environment);
    let mut checked = property::claimed(model, properties, fairness);
    let size = |phase| u8::try_from(parameters.quorum_size(phase)).expect("few acceptors");
    let quorums = QuorumSizes::new(size(parameters.phase_1), size(parameters.phase_2));
    crate::assertions::add(&mut checked, &message_assertions(quorums));
    checked
}

/// Builds the model with unbounded ballots, together with the properties to check.
pub fn unbounded_model<P: AnyPaxos>(parameters: &Parameters, protocol: P) -> Claimed<Unbounded<P>> {
    let fairness = liveness::fairness(parameters);
    let mut properties = liveness::properties(parameters);
    properties.push(same_steps(&fairness));
    let environment = parameters.environment.clone();
    let mut system = System::new(protocol, clients(parameters), environment);
    system.liveness_begins_at_stabilisation();
    // States count as equal if they differ only by a renumbering of their ballots. That makes the
    // model finite.
    let model = quotient(system, &ballots::BallotNumbering);
    property::claimed(model, properties, fairness)
}
