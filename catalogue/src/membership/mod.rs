//! Models a Raft cluster that serves a client while an operator changes the membership.
//!
//! This model has no symmetry reduction, because its log entries contain server ids.

use std::num::NonZeroU16;

use quorate::raft::{Extensions, Limits, Published, Raft, Register, Rules, WithMembers};
use quorate_actors::raft::assertions;
use quorate_actors::service::membership;
use quorate_checker::Claimed;
use quorate_system::mutant::Mutated;
use quorate_system::{System, SystemState};

pub(crate) mod application;
pub(crate) mod entry;
mod liveness;
pub mod mutants;
pub mod parameters;
mod properties;
mod start;

use application::Operator;
use mutants::Bug;
use parameters::Parameters;

/// The replicated state machine: a register plus the cluster's membership.
pub type Machine = WithMembers<Register>;

/// Raft or one of its mutants. They share one type, so that [`System`] is compiled only once.
pub type MutatedRaft = Mutated<Raft<Machine, &'static dyn Rules>>;

/// The model of a Raft cluster whose membership changes.
pub type Model = System<MutatedRaft, Operator>;

/// A state of the model.
pub type ModelState = SystemState<MutatedRaft, Operator>;

fn limits(parameters: &Parameters) -> Limits {
    Limits {
        tail_bytes_max: 0,
        unmarked_max: match parameters.unmarked_max {
            0 => u64::MAX,
            entries => entries,
        },
        ..Limits::default()
    }
}

fn extensions(parameters: &Parameters) -> Extensions {
    let has_transfer = parameters.transfers > 0 || parameters.names_successor;
    Extensions {
        pre_vote: parameters.pre_vote,
        ignores_candidates: parameters.ignores_candidates,
        check_quorum: NonZeroU16::new(parameters.check_quorum.into()),
        transfer: NonZeroU16::new(parameters.check_quorum.max(1).into()).filter(|_| has_transfer),
        minimum_timeout: parameters.minimum_timeout,
        breaks_ties: false,
        rollback_checks: false,
    }
}

fn protocol(
    parameters: &Parameters,
    rules: &'static dyn Rules,
) -> Raft<Machine, &'static dyn Rules> {
    let raft = Raft::with_rules(parameters.servers(), limits(parameters), rules);
    let raft = raft.and_then(|raft| raft.with_voters(parameters.voters.0));
    let raft = raft
        .expect("valid parameters")
        .with_extensions(extensions(parameters));
    raft.with_lag_max(parameters.lag_max)
}

/// Builds the model, optionally with a `bug` in the servers. `parameters` must be valid.
pub fn model(parameters: &Parameters, bug: Option<Bug>) -> Claimed<Model> {
    let rules: &dyn Rules = match bug {
        Some(Bug::Rule(_, wrong)) => wrong,
        _ => &Published,
    };
    let protocol = match bug {
        Some(bug) => bug.put_into(|_| protocol(parameters, rules)),
        None => Mutated::of(protocol(parameters, rules)),
    };
    let operator = Operator::new(parameters.clone(), rules);
    let mut properties = properties::properties(parameters);
    properties.extend(liveness::properties(parameters));
    let mut checked = Claimed {
        model: System::new(protocol, operator, parameters.environment.clone()),
        properties,
        fairness: liveness::fairness(parameters),
    };
    let mut all = assertions(
        parameters.voters.0,
        extensions(parameters),
        limits(parameters),
    );
    all = membership::add_assertions(all, parameters.voters.0);
    if parameters.minimum_timeout {
        all = all.assert(
            membership::MINIMUM_RESTARTS,
            membership::restarts_minimum_timeout,
        );
    }
    crate::assertions::add(&mut checked, &all);
    if let Some(state) = start::prepared(&checked.model) {
        checked.model.begin_at(state);
    }
    checked
}
