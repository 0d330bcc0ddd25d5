//! Bugs in ballots, promises and the adoption of votes.

use quorate::multi_paxos::{
    Ballot, Durable, Log, Message, Phase, Record, Role, Rules, Slot, State,
};
use quorate::protocol::{DiskState, Effect, Input, ProcessId};
use quorate::replicated_log::{Batch, Entries, Entry, Index, StateMachine};
use quorate_actors::logs::mutants::{Forged, Machine};
use quorate_actors::{with_constant, with_rule};

use super::super::assertions as asserted;
use super::{AGREEMENT, Bug, Effects, MultiPaxos, Mutants, RECOVERS, instead};

pub fn without_clients<M: Forged>() -> Mutants<M> {
    vec![
        with_rule!(
            Rules,
            fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
                phase == Phase::One || count > servers / 2
            }
        )
        .named(
            "skips-phase-1",
            "one value in each slot",
            "a candidate leads without any promise but its own",
        ),
        Bug::<M>::tampering(|_, input| {
            if let Input::Receive { message, .. } = input
                && let Message::Promise { votes, .. } = message
                && let Some(ballot) = votes.last_term()
            {
                *votes = Batch::new(ballot, vec![Entry::NoOp; votes.len()]).into();
            }
        })
        .named(
            "adopts-no-ops",
            "only proposed values",
            "a new leader fills the reported slots with no-ops",
        ),
        with_rule!(
            Rules,
            fn adopts(&self, held: u64, offered: u64) -> bool {
                held == 0 || offered < held
            }
        )
        .named(
            "adopts-the-lowest-vote",
            "one value in each slot",
            "a new leader adopts the vote of the lowest ballot",
        ),
        Bug::<M>::tampering(|_, input| {
            if let Input::Receive { message, .. } = input
                && let Message::Promise { votes, .. } = message
                && let Some(ballot) = votes.last_term()
            {
                let (origin, command) = (None, M::command(2));
                *votes = Batch::new(
                    ballot,
                    vec![Entry::Command { origin, command }; votes.len()],
                )
                .into();
            }
        })
        .named(
            "adopts-another-command",
            "only proposed values",
            "a new leader adopts a command that the client has not submitted yet",
        ),
        with_rule!(
            Rules,
            fn ballot_of_vote(&self, _: u64, adopted: u64) -> u64 {
                adopted
            }
        )
        .named(
            "keeps-the-old-ballot",
            "one value in each slot",
            "a new leader's vote for an adopted value keeps the old ballot",
        )
        .at("five-ballots"),
        Bug::<M>::tampering(drop_rest_of_batch)
            .named(
                "drops-the-rest-of-a-batch",
                "one value in each slot",
                "a candidate whose votes end within a reported batch adopts only that part of it",
            )
            .at("overlapping-batch"),
        Bug::<M>::tampering(|_, input| use_one_ballot(input, |first, _| first))
            .named(
                "ranks-by-the-first-vote",
                AGREEMENT,
                "a candidate ranks all votes of a promise by the ballot of the first",
            )
            .at("split-chosen-promise"),
        Bug::<M>::tampering(|_, input| use_one_ballot(input, |_, last| last))
            .named(
                "ranks-by-the-last-vote",
                AGREEMENT,
                "a candidate ranks all votes of a promise by the ballot of the last",
            )
            .at("split-unchosen-promise"),
        Bug::<M>::tampering(|server, _| rank_own_votes(server, |first, _| first))
            .named(
                "ranks-own-votes-by-the-first",
                AGREEMENT,
                "a candidate ranks all its own votes by the ballot of the first",
            )
            .at("split-chosen-votes"),
        Bug::<M>::tampering(|server, _| rank_own_votes(server, |_, last| last))
            .named(
                "ranks-own-votes-by-the-last",
                AGREEMENT,
                "a candidate ranks all its own votes by the ballot of the last",
            )
            .at("split-unchosen-votes"),
        Bug::<M>::tampering(forgets_own_votes)
            .named(
                "forgets-own-votes",
                asserted::ADOPTS,
                "a candidate adopts only the votes that other servers report",
            )
            .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn ballot(&self, promised: Ballot, _: ProcessId, _: u64) -> Ballot {
                promised + 1
            }
        )
        .named(
            "shared-ballots",
            AGREEMENT,
            "all servers use the same ballot numbers",
        )
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn promises(&self, promised: Ballot, ballot: Ballot) -> bool {
                promised < ballot
            }
        )
        .named(
            "promises-once",
            asserted::BALLOTS,
            "an acceptor rejects the Prepare for a promise's next chunk",
        )
        .at("lost-commits"),
        Bug::<M>::rewriting(names_one_vote_more)
            .named(
                "names-one-vote-more",
                asserted::NAMES,
                "a candidate claims a vote that it lacks",
            )
            .at("lost-commits"),
        with_constant!(Rules, fn counts_promise(Ballot, Ballot) -> bool = true)
            .named(
                "counts-earlier-promises",
                asserted::COUNTS,
                "a candidate counts the promises of its earlier ballots",
            )
            .at("two-deployed-servers"),
        with_constant!(Rules, fn adopts(Ballot, Ballot) -> bool = false)
            .named(
                "keeps-own-votes",
                AGREEMENT,
                "a candidate adopts votes only for the slots that it lacks",
            )
            .at("five-ballots"),
        with_constant!(Rules, fn adopts(Ballot, Ballot) -> bool = true)
            .named(
                "ignores-own-ballots",
                AGREEMENT,
                "a reported vote replaces the candidate's own, even a higher one",
            )
            .at("two-slots"),
        with_constant!(Rules, fn is_same_vote(Ballot, Ballot) -> bool = true)
            .named(
                "shares-any-vote",
                AGREEMENT,
                "votes of different ballots count as the same vote",
            )
            .at("two-slots"),
        Bug::<M>::rewriting(reports_from_the_start)
            .named(
                "merges-at-wrong-offset",
                AGREEMENT,
                "a promise's votes are merged at the wrong slots",
            )
            .at("two-slots"),
    ]
}

pub fn with_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::tampering(keep_alive_is_a_promise)
            .named(
                "counts-keep-alives",
                RECOVERS,
                "a candidate counts a promise that is still arriving",
            )
            .at("slow-links"),
        Bug::<M>::tampering(erases_votes)
            .named(
                "promise-erases-votes",
                asserted::KEEPS_VOTES,
                "an acceptor discards its votes when it promises a higher ballot",
            )
            .at("retries"),
        with_constant!(Rules, fn is_complete(Slot, Slot) -> bool = true)
            .named(
                "first-chunk-suffices",
                RECOVERS,
                "a promise counts before all its chunks have arrived",
            )
            .at("reads"),
    ]
}

/// The bugs for the state machine of the models with clients.
pub fn on_clients_machine() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::tampering(recovers_no_ops)
            .named(
                "recovers-no-ops",
                "only proposed values",
                "the winner of a race for leadership fills the reported slots with no-ops",
            )
            .at("transfer"),
    ]
}

/// A `Promise` carries the log's first votes instead of the votes for the requested slots.
fn reports_from_the_start<M: StateMachine>(
    _: &State<M>,
    now: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Promise { votes, .. } = message
        {
            let first = now.log.votes().take(votes.len());
            *votes = (first.map(|(_, ballot, it)| Batch::new(ballot, vec![it.clone()]))).collect();
        }
    }
    all
}

fn names_one_vote_more<M: StateMachine>(_: &State<M>, _: &State<M>, all: Effects<M>) -> Effects<M> {
    instead(all, |message| match *message {
        Message::PrepareHolding { ballot, mut held } => {
            held.through += 1;
            Some(Message::PrepareHolding { ballot, held })
        }
        _ => None,
    })
}

fn erases_votes<M: StateMachine>(server: &mut State<M>, input: &mut Input<MultiPaxos<M>>) {
    if let Input::Receive { message, .. } = input
        && let Message::Prepare { .. } | Message::PrepareHolding { .. } = message
        && message.ballot() > server.promised
        && server.commit == server.log.before()
    {
        let mut disk = Durable::<M>::default();
        if let Some(snapshot) = &server.snapshot {
            disk.apply(&Record::Snapshot(snapshot.clone()));
        }
        server.log = disk.log;
    }
}

fn forgets_own_votes<M: StateMachine>(server: &mut State<M>, _: &mut Input<MultiPaxos<M>>) {
    if let Role::Candidate(candidate) = &mut server.role
        && server.commit == 0
    {
        candidate.adopted = Log::default();
    }
}

fn keep_alive_is_a_promise<M: StateMachine>(
    server: &mut State<M>,
    input: &mut Input<MultiPaxos<M>>,
) {
    if let Input::Receive { message, .. } = input
        && let Message::Promising { ballot } = *message
    {
        *message = Message::Promise {
            ballot,
            after: server.commit,
            votes: Entries::default(),
            last: server.commit,
        };
    }
}

fn drop_rest_of_batch<M: StateMachine>(server: &mut State<M>, input: &mut Input<MultiPaxos<M>>) {
    let Input::Receive { message, .. } = input else {
        return;
    };
    let Message::Promise {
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
        *votes = Batch::new(batch.term(), overlap).into();
        *last = own;
    }
}

/// Gives all votes of a promise the ballot that `choose` selects from the first and the last one.
fn use_one_ballot<M: StateMachine>(
    input: &mut Input<MultiPaxos<M>>,
    choose: fn(Ballot, Ballot) -> Ballot,
) {
    if let Input::Receive { message, .. } = input
        && let Message::Promise { votes, .. } = message
    {
        let first = votes.batches().next().map(|batch| batch.term());
        if let (Some(first), Some(last)) = (first, votes.last_term()) {
            let entries = votes
                .batches()
                .flat_map(|batch| batch.to_vec())
                .collect::<Vec<_>>();
            *votes = Batch::new(choose(first, last), entries).into();
        }
    }
}

/// The same for the votes that a candidate has adopted so far.
fn rank_own_votes<M: StateMachine>(server: &mut State<M>, choose: fn(Ballot, Ballot) -> Ballot) {
    if let Role::Candidate(candidate) = &mut server.role {
        let ballots = Vec::from_iter(candidate.adopted.votes().map(|(_, ballot, _)| ballot));
        if let [first, .., last] = ballots[..] {
            candidate.adopted.renumber(&mut |_| choose(first, last));
        }
    }
}

fn recovers_no_ops(_: &mut State<Machine>, input: &mut Input<MultiPaxos<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::Promise { votes, .. } = message
        && let Some(ballot) = votes.last_term()
    {
        *votes = Batch::new(ballot, vec![Entry::NoOp; votes.len()]).into();
    }
}
