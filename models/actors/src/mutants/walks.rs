//! The bugs that random walks can plant: those of the exhaustive checks, and some that need more
//! servers or longer logs than those have.

use quorate::protocol::{Input, ProcessSet, Protocol};
use quorate::raft::{Configuration, Purpose};
use quorate::replicated_log::{Membership, Stage, Term};
use quorate::{multi_paxos, raft};

use super::RESPONDS;
use super::scenarios::{self, MultiPaxos, Raft};
use super::{Code, Mutant, timers, with_rule};

const COUNTS_RESPONSES: &str = "CheckQuorum counts every response";
const IGNORES_CHUNKS: &str = "CheckQuorum ignores the responses to a snapshot's chunks";

pub fn all_of_raft() -> Vec<Mutant<Raft, dyn raft::Rules>> {
    itertools::concat([super::raft_on(), scenarios::raft(), raft()])
}

pub fn all_of_multi_paxos() -> Vec<Mutant<MultiPaxos, dyn multi_paxos::Rules>> {
    itertools::concat([
        super::multi_paxos_on(),
        scenarios::multi_paxos(),
        multi_paxos(),
    ])
}

pub fn raft() -> Vec<Mutant<Raft, dyn raft::Rules>> {
    vec![
        Code::<Raft, _>::retiming(|server, _, timers, _| {
            let factor = server.log.last().index.max(1) as u32;
            timers::stretch::<Raft>(timers, factor, |timer, _| *timer == raft::Timer::Election);
        })
        .named(
            "backs-off-by-index",
            RESPONDS,
            "the election timeout grows with the index of the last entry",
        ),
        with_rule!(
            raft::Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                purpose == Purpose::Leading && set.len() > 1 || voters.is_quorum(set)
            }
        )
        .named(
            "leads-with-one-follower",
            RESPONDS,
            "CheckQuorum: one follower's responses keep a leader of five in office",
        ),
        with_rule!(
            raft::Rules,
            fn has_quorum(&self, members: Membership, purpose: Purpose, set: ProcessSet) -> bool {
                let is_enough =
                    members.stage == Stage::CatchingUp && 2 * set.len() > members.voters.len();
                purpose == Purpose::Reading && is_enough
                    || raft::Published.has_quorum(members, purpose, set)
            }
        )
        .named(
            "learners-confirm-reads",
            "only voters confirm a read",
            "a learner counts towards the quorum of a read",
        ),
        Code::<Raft, _>::amending(|before, input, after| {
            if let Input::Receive { message, .. } = input
                && let raft::Message::Received { .. } = message
                && let (raft::Role::Leader(old), raft::Role::Leader(new)) =
                    (&before.role, &mut after.role)
            {
                new.heard = old.heard;
            }
        })
        .named("ignores-chunk-responses", COUNTS_RESPONSES, IGNORES_CHUNKS),
    ]
}

/// Gives all votes of a promise the ballot that `choose` selects from the first and the last one.
fn use_one_ballot(input: &mut Input<MultiPaxos>, choose: fn(Term, Term) -> Term) {
    if let Input::Receive { message, .. } = input
        && let multi_paxos::Message::Promise { votes, .. } = message
    {
        let first = votes.batches().next().map(|batch| batch.term());
        if let (Some(first), Some(last)) = (first, votes.last_term()) {
            let entries = votes
                .batches()
                .flat_map(|batch| batch.to_vec())
                .collect::<Vec<_>>();
            *votes = raft::Batch::new(choose(first, last), entries).into();
        }
    }
}

fn ignore_chunk_responses(
    before: &<MultiPaxos as Protocol>::State,
    input: &Input<MultiPaxos>,
    after: &mut <MultiPaxos as Protocol>::State,
) {
    use multi_paxos::{Message, Role};
    if let Input::Receive { message, .. } = input
        && let Message::Received { .. } = message
        && let (Role::Leader(old), Role::Leader(new)) = (&before.role, &mut after.role)
    {
        new.heard = old.heard;
    }
}

pub fn multi_paxos() -> Vec<Mutant<MultiPaxos, dyn multi_paxos::Rules>> {
    vec![
        Code::<MultiPaxos, _>::tampering(|_, input| use_one_ballot(input, |first, _| first))
            .named("ranks-by-the-first-vote", "one value in each slot", "a candidate ranks all votes of a promise by the ballot of the first"),
        Code::<MultiPaxos, _>::tampering(|_, input| use_one_ballot(input, |_, last| last))
            .named("ranks-by-the-last-vote", "one value in each slot", "a candidate ranks all votes of a promise by the ballot of the last, as Raft ranks logs"),
        Code::<MultiPaxos, _>::amending(ignore_chunk_responses)
            .named("ignores-chunk-responses", COUNTS_RESPONSES, IGNORES_CHUNKS),
    ]
}
