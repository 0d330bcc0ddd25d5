//! Defines the Multi-Paxos model: its clients, properties, instances and mutants.

use std::num::NonZeroU16;

use quorate::multi_paxos::{Extensions, MultiPaxos, Rules};
use quorate::replicated_log::Register;
use quorate_system::System;
use quorate_system::mutant::Mutated;

mod application;
pub(crate) mod entry;
mod mutants;
mod parameters;
mod properties;
mod situations;

/// The correct protocol and its mutants share this type, so that the model is compiled only once.
type Paxos = Mutated<MultiPaxos<Register, &'static dyn Rules>>;

type Model = System<Paxos, application::Clients>;

fn extensions(parameters: &parameters::Parameters) -> Extensions {
    let check_quorum = NonZeroU16::new(parameters.check_quorum.into());
    Extensions {
        pre_vote: parameters.pre_vote,
        check_quorum,
        transfer: match parameters.transfers {
            0 => None,
            _ => check_quorum.or(Some(NonZeroU16::MIN)),
        },
        back_off: false,
        snapshot_spans: parameters.snapshot_spans,
        rollback_checks: false,
    }
}

fn protocol<R: Rules>(parameters: &parameters::Parameters, rules: R) -> MultiPaxos<Register, R> {
    let limits = crate::raft::limits(&parameters.of_raft());
    let paxos = MultiPaxos::new(parameters.servers.into(), limits).expect("valid parameters");
    paxos
        .with_extensions(extensions(parameters))
        .by_rules(rules)
}
