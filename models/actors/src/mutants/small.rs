//! Bugs that need a sole voter, or quorums that are no majorities.

use quorate::paxos::{self, Phase, Quorums};
use quorate::protocol::{Input, ProcessSet};
use quorate::replicated_log::{Request, StateMachine};
use quorate::{multi_paxos, raft};

use super::{Code, MultiPaxos, Mutant, Raft, with_rule};
use crate::features::pairs;
use crate::paxos::Paxos;
use crate::sizes;

const SKIPS_SYNC: &str = "a sole voter commits its unsynced entries when the next command arrives";

pub fn paxos() -> Vec<Mutant<Paxos, dyn paxos::Rules>> {
    vec![
        with_rule!(
            paxos::Rules,
            fn is_quorum(&self, quorums: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                quorums.is_quorum(Phase::One, acceptors)
            }
        )
        .named(
            "uses-phase-1-quorums",
            "agreement",
            "a value is chosen once a quorum of phase 1 has voted for it",
        )
        .at(pairs::of_paxos("rivals,small-phase-1")),
        with_rule!(
            paxos::Rules,
            fn is_quorum(&self, quorums: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                quorums.is_quorum(Phase::Two, acceptors)
            }
        )
        .named(
            "uses-phase-2-quorums",
            "agreement",
            "a proposer ends phase 1 once a quorum of phase 2 has promised",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
    ]
}

/// After etcd#14370.
pub fn raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    vec![
        Code::<Raft<M>, _>::tampering(|server, input| {
            let last = server.log.last().index;
            if let Input::Submit(Request::Propose(_)) = input
                && let raft::Role::Leader(leader) = &server.role
                && leader.progress.iter().count() == 1
                && leader.durable < last
            {
                *input = Input::Durable(last);
            }
        })
        .named("sole-voter-skips-sync", "Leader Completeness", SKIPS_SYNC)
        .at(sizes::SOLE_VOTER),
    ]
}

pub fn multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    vec![
        Code::<MultiPaxos<M>, _>::tampering(|server, input| {
            let last = server.log.last();
            if let Input::Submit(Request::Propose(_)) = input
                && let multi_paxos::Role::Leader(leader) = &server.role
                && leader.progress.iter().count() == 1
                && leader.durable < last
            {
                *input = Input::Durable(last);
            }
        })
        .named(
            "sole-voter-skips-sync",
            "one value in each slot",
            SKIPS_SYNC,
        )
        .at(sizes::SOLE_VOTER),
    ]
}
