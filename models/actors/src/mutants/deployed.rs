//! Bugs in the options that nodes run, and bugs that only a lost write or a deaf server reveals.

use quorate::protocol::{Effect, Input, ProcessId, ProcessSet, Protocol};
use quorate::replicated_log::{Entries, StateMachine, Timer};
use quorate::{multi_paxos, raft};

use super::{Code, MultiPaxos, Mutant, Raft, SETTLES, with_constant, with_rule};
use crate::adapter::code::{Ranges, Timers};
use crate::sizes;

const STAYS: &str = "CheckQuorum: a leader that hears from no quorum stays in office";
const STICKS: &str = "stickiness: a follower takes a pre-vote request for a sign of its leader";

/// Restarts the timers that a message from the leader restarts.
fn renew<P: Protocol<Timer = Timer>>(timers: &mut Timers<P>, range: &Ranges<'_, P>) {
    timers.extend([Timer::Election, Timer::Silence].map(|it| (it, Some(range(&it)))));
}

pub fn raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    use raft::{Follower, Message::RequestPreVote, Role};
    vec![
        with_rule!(
            raft::Rules,
            fn first_votes(&self, _: ProcessId, pre_votes: ProcessSet) -> ProcessSet {
                pre_votes
            }
        )
        .named(
            "counts-pre-votes",
            "Election Safety",
            "Pre-Vote: a candidate counts pre-votes as votes",
        )
        .at(sizes::LOST_WRITES),
        with_constant!(raft::Rules, fn leads_on(u16, u16) -> bool = true)
            .named("never-steps-down", SETTLES, STAYS)
            .at(sizes::DEAF),
        Code::<Raft<M>, _>::retiming(|server, input, timers, range| {
            if let Input::Receive { message, .. } = input
                && let RequestPreVote { .. } = message
                && let Role::Follower(Follower { leader: Some(_) }) = server.role
            {
                renew::<Raft<M>>(timers, range);
            }
        })
        .named("sticks-to-a-dead-leader", SETTLES, STICKS)
        .at(sizes::DEPLOYED),
        // The first server wins every tie, so the others defer to it.
        Code::<Raft<M>, _>::retiming(|server, input, timers, range| {
            if let Input::Receive { from, message } = input
                && let RequestPreVote { term, last } = *message
                && let Role::PreCandidate { .. } = server.role
                && (*from, term, last) == (ProcessId(0), server.term, server.log.last())
            {
                timers.push((Timer::Election, Some(range(&Timer::Election))));
            }
        })
        .named(
            "keeps-deferring",
            SETTLES,
            "tie-breaking: a pre-candidate defers to its rival at every request",
        )
        .at(sizes::DEAF),
        // `ReportDurable` waits only for the writes that precede it.
        Code::<Raft<M>, _>::rewriting(|_, _, mut effects| {
            effects.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
            effects
        })
        .named(
            "counts-unsynced-entries",
            "Leader Completeness",
            "a leader counts its own entries before they are synced",
        )
        .at(sizes::LOST_WRITES),
    ]
}

pub fn multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    use multi_paxos::{Message, Role};
    vec![
        Code::<MultiPaxos<M>, _>::tampering(|server, input| {
            if let Input::Receive { message, .. } = input
                && let (Message::PreVote { .. }, Role::Candidate(_)) = (&message, &server.role)
            {
                *message = Message::Promise {
                    ballot: server.promised,
                    after: 0,
                    votes: Entries::default(),
                    last: 0,
                };
            }
        })
        .named(
            "counts-pre-votes",
            "one value in each slot",
            "Pre-Vote: a candidate counts a late pre-vote as a promise",
        )
        .at(sizes::TWO_SLOTS),
        with_constant!(multi_paxos::Rules, fn leads_on(u16, u16) -> bool = true)
            .named("never-steps-down", super::timers::APPLIES, STAYS)
            .at(sizes::DEAF_BALLOT),
        Code::<MultiPaxos<M>, _>::retiming(|server, input, timers, range| {
            if let Input::Receive { message, .. } = input
                && let Message::RequestPreVoteHolding { .. } = message
                && let Role::Follower(Some(_)) = server.role
            {
                renew::<MultiPaxos<M>>(timers, range);
            }
        })
        .named("sticks-to-a-dead-leader", SETTLES, STICKS)
        .at(sizes::DEPLOYED),
        Code::<MultiPaxos<M>, _>::tampering(|server, _| {
            if let Role::Leader(leader) = &mut server.role {
                leader.durable = leader.durable.max(leader.recovered);
            }
        })
        .named(
            "counts-unsynced-votes",
            "one value in each slot",
            "a new leader counts its own votes for adopted values before they are synced",
        )
        .at(sizes::LOST_VOTES),
    ]
}
