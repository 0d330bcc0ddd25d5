//! Classic safety bugs. Most of them appear only in an instance that is larger than the default.

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::raft::{Configuration, Index, Position, Purpose, Role, StateMachine, Term};
use quorate::{multi_paxos, paxos, raft};

use super::{Code, MultiPaxos, Mutant, Raft, SETTLES, with_constant, with_rule};
use crate::features::pairs;
use crate::sizes;

pub fn paxos<V: quorate::protocol::Data>() -> Vec<Mutant<super::PaxosOn<V>, dyn paxos::Rules>> {
    use paxos::Ballot;
    vec![
        with_rule!(
            paxos::Rules,
            fn adopts(&self, held: Option<Ballot>, offered: Ballot, _: usize) -> bool {
                held.is_none_or(|held| offered < held)
            }
        )
        .named(
            "adopts-the-lowest-vote",
            "agreement",
            "a proposer adopts the vote of the lowest ballot",
        )
        .at(sizes::THREE_PROPOSERS),
        with_constant!(paxos::Rules, fn counts_promise(Option<Ballot>, Ballot) -> bool = true)
            .named(
                "counts-old-promises",
                "agreement",
                "a proposer counts a promise for its earlier ballot",
            )
            .at(pairs::of_paxos("rivals,retries")),
    ]
}

pub fn raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    vec![
        with_constant!(raft::Rules, fn commits(Term, Term) -> bool = true)
            .named(
                "figure-8",
                "Leader Completeness",
                "a leader commits an entry of an earlier term by counting its replicas",
            )
            .at(sizes::FOUR_TERMS),
        // This mutant counts a duplicated vote twice. `votes` is a set and would ignore the
        // duplicate, so the mutant changes the vote's sender to a server that is not in the set.
        Code::<Raft<M>, _>::tampering(|server, input| {
            if let Input::Receive {
                from,
                message: raft::Message::Vote { .. },
            } = input
                && let Role::Candidate { votes } = server.role
                && votes.contains(*from)
            {
                *from = (0..)
                    .map(ProcessId)
                    .find(|it| !votes.contains(*it))
                    .expect("it has no majority");
            }
        })
        .named(
            "counts-a-vote-twice",
            "Election Safety",
            "a candidate counts a duplicated vote again",
        )
        .at(sizes::FIVE_SERVERS),
        with_rule!(
            raft::Rules,
            fn counts_vote(&self, _: Term, _: Term, granted: bool) -> bool {
                granted
            }
        )
        .named(
            "counts-old-votes",
            "Election Safety",
            "a candidate counts the votes of earlier terms",
        )
        .at(sizes::FOUR_TERMS),
        with_rule!(
            raft::Rules,
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                candidate.index >= own.index
            }
        )
        .named(
            "elects-the-longest-log",
            "Leader Completeness",
            "a voter compares only the lengths of logs",
        )
        .at(sizes::FOUR_TERMS),
        with_rule!(
            raft::Rules,
            fn commits_to(&self, leader: Index, _: Index) -> Index {
                leader
            }
        )
        .named(
            "heartbeat-commits-too-much",
            "State Machine Safety",
            "a heartbeat commits a follower's entries beyond those that match",
        )
        .at(sizes::HEARTBEATS),
        with_rule!(
            raft::Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                purpose == Purpose::Commitment && set.len() > 1 || voters.is_quorum(set)
            }
        )
        .named(
            "commits-two-copies",
            "Leader Completeness",
            "a leader commits an entry once one follower has it",
        )
        .at(sizes::FIVE_SERVERS),
    ]
}

pub fn multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    vec![
        with_rule!(
            multi_paxos::Rules,
            fn ballot_of_vote(&self, _: u64, adopted: u64) -> u64 {
                adopted
            }
        )
        .named(
            "keeps-the-old-ballot",
            "one value in each slot",
            "a new leader's vote for an adopted value keeps the old ballot",
        )
        .at(sizes::FIVE_BALLOTS),
        with_rule!(
            multi_paxos::Rules,
            fn is_quorum(&self, _: paxos::Phase, count: usize, servers: usize) -> bool {
                count + 1 >= servers
            }
        )
        .named(
            "tolerates-one-failure",
            SETTLES,
            "a quorum needs all servers but one",
        )
        .at(sizes::FIVE_ACCEPTORS),
        Code::<MultiPaxos<M>, _>::tampering(drop_rest_of_batch)
            .named(
                "drops-the-rest-of-a-batch",
                "one value in each slot",
                "a candidate whose votes end within a reported batch adopts only that part of it",
            )
            .at(sizes::OVERLAPPING_BATCH),
    ]
}

fn drop_rest_of_batch<M: StateMachine>(
    server: &mut multi_paxos::State<M>,
    input: &mut Input<MultiPaxos<M>>,
) {
    let Input::Receive { message, .. } = input else {
        return;
    };
    let multi_paxos::Message::Promise {
        after, votes, last, ..
    } = message
    else {
        return;
    };
    let own = server.log.last();
    let Some(batch) = votes.batches().next() else {
        return;
    };
    if *after < own && own < *after + batch.len() as Index {
        let overlap = batch[..(own - *after) as usize].to_vec();
        *votes = raft::Batch::new(batch.term(), overlap).into();
        *last = own;
    }
}
