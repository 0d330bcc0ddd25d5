//! Defines the Raft model: its clients, properties, instances and mutants.

use std::num::NonZeroU16;

use quorate::protocol::ProcessId;
use quorate::raft::{ENTRY_BYTES, Extensions, Limits, Raft, Register, Rules};
use quorate_actors::raft::assertions;
use quorate_checker::Claimed;
use quorate_system::System;
use quorate_system::renumbering::{quotient, same_steps};

use crate::property;

pub mod application;
pub(crate) mod batches;
pub mod bounded_liveness;
pub mod entry;
pub mod events;
pub mod liveness;
pub(crate) mod local_rules;
pub mod mutants;
pub(crate) mod other_terms;
pub mod parameters;
pub(crate) mod predicates;
pub mod properties;
mod settling;
pub(crate) mod sole_candidate;
pub(crate) mod spent;
pub(crate) mod steadiness;
pub mod terms;
pub(crate) mod transfers;

use application::Clients;
use liveness::Unbounded;
use mutants::MutatedRaft;
use parameters::Parameters;
use properties::AnyRaft;

/// The model of a Raft cluster and its clients.
pub type Model<P> = System<P, Clients>;

/// Creates the cluster's clients.
pub fn clients(parameters: &Parameters) -> Clients {
    Clients(parameters.clone())
}

pub(crate) fn limits(parameters: &Parameters) -> Limits {
    Limits {
        message_bytes_max: match parameters.entries_max {
            0 => Limits::default().message_bytes_max,
            entries => usize::from(entries) * ENTRY_BYTES,
        },
        in_flight_messages_max: parameters.in_flight_max.into(),
        tail_bytes_max: match parameters.keeps_tail {
            true => usize::MAX,
            false => 0,
        },
        unmarked_max: match parameters.unmarked_max {
            0 => u64::MAX,
            entries => entries,
        },
        ..Limits::default()
    }
}

fn extensions(parameters: &Parameters) -> Extensions {
    Extensions {
        pre_vote: parameters.pre_vote,
        ignores_candidates: parameters.ignores_candidates,
        check_quorum: NonZeroU16::new(parameters.check_quorum.into()),
        transfer: match parameters.transfers {
            0 => None,
            _ => NonZeroU16::new(parameters.check_quorum.max(1).into()),
        },
        minimum_timeout: false,
        breaks_ties: parameters.breaks_ties,
        rollback_checks: false,
    }
}

/// Builds the protocol. `rules` supplies Raft's decision logic, which a mutant may override. The
/// parameters must be valid.
pub fn protocol<R: Rules>(parameters: &Parameters, rules: R) -> Raft<Register, R> {
    let raft = Raft::with_rules(parameters.servers.into(), limits(parameters), rules);
    raft.expect("valid parameters")
        .with_extensions(extensions(parameters))
}

/// Builds the model and the properties for `protocol`.
pub fn model<P: AnyRaft>(parameters: &Parameters, protocol: P) -> Claimed<Model<P>> {
    let mut properties = properties::properties(parameters);
    let mut of_fair_runs = bounded_liveness::properties(parameters);
    of_fair_runs.extend(steadiness::liveness(parameters));
    of_fair_runs.extend(transfers::liveness(parameters));
    of_fair_runs.extend(sole_candidate::liveness(parameters));
    let fairness = match of_fair_runs.is_empty() {
        true => Vec::new(),
        false => bounded_liveness::fairness(parameters),
    };
    properties.extend(of_fair_runs);
    properties.extend(local_rules::safety(parameters));
    properties.extend(steadiness::safety(parameters));
    properties.extend(transfers::safety(parameters));
    properties.extend(events::properties(parameters));
    let environment = parameters.environment.clone();
    let model = System::new(protocol, clients(parameters), environment);
    property::claimed(model, properties, fairness)
}

/// Adds the assertions of the actor model, which check every step of a server.
fn add_assertions(checked: &mut Claimed<Model<MutatedRaft>>, parameters: &Parameters) {
    let voters = (0..parameters.servers).map(ProcessId).collect();
    let all = assertions(voters, extensions(parameters), limits(parameters));
    crate::assertions::add(checked, &all);
}

/// Builds the model and the properties for elections with no bound on the term.
pub fn unbounded_model<P: AnyRaft>(parameters: &Parameters, protocol: P) -> Claimed<Unbounded<P>> {
    let fairness = liveness::fairness(parameters);
    let mut properties = liveness::properties(parameters);
    properties.push(same_steps(&fairness));
    let environment = parameters.environment.clone();
    let system = System::new(protocol, clients(parameters), environment);
    let model = quotient(system, &terms::TermNumbering);
    property::claimed(model, properties, fairness)
}
