//! Defines the Multi-Paxos model: its clients, properties, instances and mutants.

use std::num::NonZeroU16;

use quorate::multi_paxos::{MultiPaxos, Rules};
use quorate::replicated_log::Register;
use quorate_system::System;
use quorate_system::mutant::Mutated;

mod abstraction;
mod application;
pub(crate) mod entry;
mod mutants;
mod parameters;
mod promises;
mod properties;
mod shown;
mod situations;

/// The correct protocol and its mutants share this type, so that the model is compiled only once.
type Paxos = Mutated<MultiPaxos<Register, &'static dyn Rules>>;

type Model = System<Paxos, application::Clients>;

fn protocol<R: Rules>(parameters: &parameters::Parameters, rules: R) -> MultiPaxos<Register, R> {
    let limits = crate::raft::limits(&parameters.of_raft());
    let mut paxos = MultiPaxos::new(parameters.servers.into(), limits).expect("valid parameters");
    if parameters.pre_vote {
        paxos = paxos.with_pre_vote();
    }
    if let Some(heartbeats) = NonZeroU16::new(parameters.check_quorum.into()) {
        paxos = paxos.with_check_quorum(heartbeats);
    }
    if parameters.transfers > 0 {
        let heartbeats = NonZeroU16::new(parameters.check_quorum.into());
        paxos = paxos.with_transfer(heartbeats.unwrap_or(NonZeroU16::MIN));
    }
    if parameters.snapshot_spans {
        paxos = paxos.with_snapshot_spans();
    }
    paxos.by_rules(rules)
}
