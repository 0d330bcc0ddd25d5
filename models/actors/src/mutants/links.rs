//! Bugs that show while a link stays broken.

use quorate::multi_paxos::{self, Phase};
use quorate::protocol::ProcessSet;
use quorate::raft::{self, Configuration, Purpose, StateMachine};

use super::{Code, MultiPaxos, Mutant, Raft, with_constant, with_rule};
use crate::sizes;

const KEEPS_OFFICE: &str = "a leader keeps its office";
const REACHED_APPLY: &str = "the servers that a leader reaches apply a new command";

/// Raft's quorums, except that one purpose needs every server.
struct NeedsAll(Purpose);

impl raft::Rules for NeedsAll {
    fn is_quorum(&self, members: &Configuration, purpose: Purpose, servers: ProcessSet) -> bool {
        if purpose == self.0 {
            members.voters.without(servers).is_empty()
        } else {
            members.is_quorum(servers)
        }
    }
}

pub fn raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    vec![
        Code::overriding(
            &["is_quorum"],
            &NeedsAll(Purpose::Leading) as &dyn raft::Rules,
        )
        .named(
            "needs-every-response",
            KEEPS_OFFICE,
            "CheckQuorum: a leader steps down unless every server responds",
        )
        .at(sizes::BROKEN_LINKS[0]),
        Code::overriding(
            &["is_quorum"],
            &NeedsAll(Purpose::Commitment) as &dyn raft::Rules,
        )
        .named(
            "waits-for-every-server",
            REACHED_APPLY,
            "a leader commits an entry only once every server has it",
        )
        .at(sizes::BROKEN_LINKS[0]),
    ]
}

pub fn multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    vec![
        with_constant!(multi_paxos::Rules, fn grants_pre_vote(bool) -> bool = true)
            .named(
                "grants-every-pre-vote",
                KEEPS_OFFICE,
                "Pre-Vote: a server grants a pre-vote although it hears from a leader",
            )
            .at(sizes::BROKEN_BALLOTS[0]),
        with_rule!(
            multi_paxos::Rules,
            fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
                match phase {
                    Phase::One => count > servers / 2,
                    Phase::Two => count == servers,
                }
            }
        )
        .named(
            "waits-for-every-server",
            REACHED_APPLY,
            "a leader needs every server, both to choose a value and to keep its office",
        )
        .at(sizes::BROKEN_BALLOTS[0]),
    ]
}
