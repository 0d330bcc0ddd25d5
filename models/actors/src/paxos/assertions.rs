//! What each step of Paxos implies.
//!
//! The assertions restate the paper's rules independently of [`Rules`].

use itertools::Itertools;
use quorate::paxos::{Learner, Message, Output, Progress, Request, Rules, State, Vote};
use quorate::protocol::{Data, Effect, Input, ProcessId, ProcessSet};
use quorate_actors::assertions::{Assertions, Step};

use super::{QuorumSizes, Size, quorums};

type Paxos<V> = quorate::paxos::Paxos<V, &'static dyn Rules>;

/// The assertions on each step.
pub fn assertions(size: Size) -> Assertions<Paxos<char>> {
    message_assertions(quorums(size))
        .assert("promises never decrease", keeps_its_promise)
        .assert(
            "a proposer gives up only a rejected ballot",
            gives_up_when_rejected,
        )
        .assert(
            "a process reports the value that it knows",
            reports_its_value,
        )
}

/// The assertions on what each message implies.
pub fn message_assertions<V: Copy + Data>(quorums: QuorumSizes) -> Assertions<Paxos<V>> {
    Assertions::new()
        .assert(
            "a Prepare has a ballot of its sender's own, which is never used again",
            prepares_own_ballots,
        )
        .assert(
            "an Accept has the highest vote that a quorum has reported",
            move |step| proposes_safely(step, quorums),
        )
        .assert(
            "an acceptor's response states its promise and its vote",
            responds_truthfully,
        )
        .assert(
            "a ballot, promise or vote is forced before it is sent",
            forces_first,
        )
        .assert("a decision rests on a quorum of equal votes", move |step| {
            decides_safely(step, quorums)
        })
}

fn prepares_own_ballots<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> bool {
    step.sent().all(|(_, message)| {
        let Message::Prepare { ballot } = *message else {
            return true;
        };
        let (State::Proposer(before), State::Proposer(after)) = (step.before, step.after) else {
            return false;
        };
        let is_resent = matches!(before.progress, Progress::Preparing { .. });
        ballot.proposer == step.process
            && after.ballot() == Some(ballot)
            && (before.ballot() < Some(ballot) || is_resent && before.ballot() == Some(ballot))
    })
}

/// The acceptors that have promised the proposer's ballot, and the highest vote in their promises.
fn promised<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> (ProcessSet, Option<Vote<V>>) {
    let (State::Proposer(before), State::Proposer(after)) = (step.before, step.after) else {
        return Default::default();
    };
    let (mut promises, mut highest) = match before.progress {
        Progress::Preparing { promises, adopted } if before.ballot() == after.ballot() => {
            (promises, adopted)
        }
        _ => Default::default(),
    };
    if let Some((from, Message::Promise { ballot, accepted })) = step.received()
        && after.ballot() == Some(*ballot)
        && !promises.contains(from)
    {
        promises.insert(from);
        highest = highest.max(*accepted);
    }
    (promises, highest)
}

fn proposes_safely<V: Copy + Data>(step: &Step<'_, Paxos<V>>, quorums: QuorumSizes) -> bool {
    let mut accepts = step.sent().filter_map(|(_, message)| match *message {
        Message::Accept { ballot, value } => Some((ballot, value)),
        _ => None,
    });
    let (State::Proposer(before), State::Proposer(after)) = (step.before, step.after) else {
        return accepts.next().is_none();
    };
    let (promises, highest) = promised(step);
    let value = match before.progress {
        Progress::Accepting { value } if before.ballot() == after.ballot() => Some(value),
        _ if promises.len() >= quorums.phase_1.into() => highest.or(after.campaign).map(|it| it.1),
        _ => None,
    };
    let is_counted_correctly = match after.progress {
        Progress::Preparing {
            promises: counted,
            adopted,
        } => (counted, adopted) == (promises, highest),
        _ => true,
    };
    is_counted_correctly && accepts.all(|accept| Some(accept) == after.ballot().zip(value))
}

fn responds_truthfully<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> bool {
    let acceptor = match (step.before, step.after) {
        (State::Acceptor(before), State::Acceptor(after)) => Some((before, after)),
        _ => None,
    };
    let request = step.received().map(|(_, request)| request);
    step.sent().all(|(_, response)| match *response {
        Message::Promise { ballot, accepted } => acceptor.is_some_and(|(before, after)| {
            request == Some(&Message::Prepare { ballot })
                && before.promised <= Some(ballot)
                && (after.promised, before.accepted) == (Some(ballot), accepted)
        }),
        Message::Accepted { ballot, value } => acceptor.is_some_and(|(before, after)| {
            let is_new = request == Some(&Message::Accept { ballot, value })
                && before.promised <= Some(ballot);
            after.accepted == Some((ballot, value))
                && after.promised >= Some(ballot)
                && (is_new || before.accepted == after.accepted)
        }),
        Message::Rejected { ballot, promised } => {
            acceptor.is_some_and(|(_, after)| after.promised == Some(promised) && promised > ballot)
        }
        Message::Inquire => matches!(step.after, State::Learner(Learner::Counting(_))),
        Message::Prepare { .. } | Message::Accept { .. } | Message::Decision { .. } => true,
    })
}

fn forces_first<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> bool {
    let is_changed = match (step.before, step.after) {
        (State::Acceptor(before), State::Acceptor(after)) => before != after,
        (State::Proposer(before), State::Proposer(after)) => before.campaign != after.campaign,
        _ => false,
    };
    let mut effects = step.effects.iter();
    let first = effects.find(|it| matches!(it, Effect::Persist(_) | Effect::Send { .. }));
    !is_changed || !matches!(first, Some(Effect::Send { .. }))
}

/// The highest vote that the learner has received from `acceptor`, up to and including `step`.
fn vote<V: Copy + Data>(step: &Step<'_, Paxos<V>>, acceptor: ProcessId) -> Option<Vote<V>> {
    let State::Learner(Learner::Counting(votes)) = step.before else {
        return None;
    };
    let received = match step.received() {
        Some((from, &Message::Accepted { ballot, value })) if from == acceptor => {
            Some((ballot, value))
        }
        _ => None,
    };
    votes.get(&acceptor).copied().max(received)
}

/// The value that a process knows to be chosen.
fn known<V: Copy + Data>(state: &State<V>) -> Option<V> {
    match state {
        State::Learner(Learner::Learned(value)) => Some(*value),
        State::Proposer(proposer) => match proposer.progress {
            Progress::Decided { value } => Some(value),
            _ => None,
        },
        _ => None,
    }
}

fn decides_safely<V: Copy + Data>(step: &Step<'_, Paxos<V>>, quorums: QuorumSizes) -> bool {
    let evidence = known(step.before).or_else(|| match (step.received()?, step.before) {
        ((_, &Message::Decision { value }), _) => Some(value),
        (
            (from, &Message::Accepted { ballot, value }),
            State::Learner(Learner::Counting(votes)),
        ) => {
            let acceptors = votes.keys().copied().chain([from]).unique();
            let equal = acceptors.filter(|it| vote(step, *it) == Some((ballot, value)));
            (equal.count() >= quorums.phase_2.into()).then_some(value)
        }
        _ => None,
    });
    let sent = step.sent().filter_map(|(_, message)| match *message {
        Message::Decision { value } => Some(value),
        _ => None,
    });
    let told = step.outputs().filter_map(|output| match *output {
        Output::Chosen(value) => Some(value),
        Output::Refused(_) => None,
    });
    (sent.chain(told).chain(known(step.after))).all(|value| Some(value) == evidence)
}

fn keeps_its_promise<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> bool {
    match (step.before, step.after) {
        (State::Acceptor(before), State::Acceptor(after)) => after.promised >= before.promised,
        _ => true,
    }
}

/// A proposer that gives up for any other reason is safe, but may never finish a ballot.
fn gives_up_when_rejected<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> bool {
    let (State::Proposer(before), State::Proposer(after)) = (step.before, step.after) else {
        return true;
    };
    let is_busy = matches!(
        before.progress,
        Progress::Preparing { .. } | Progress::Accepting { .. }
    );
    let has_stopped = matches!(after.progress, Progress::Idle | Progress::Waiting { .. });
    if !is_busy || !has_stopped && after.ballot() == before.ballot() {
        return true;
    }
    matches!(step.received(), Some((_, Message::Rejected { ballot, .. })) if before.ballot() == Some(*ballot))
}

/// A process reports the chosen value when it learns that value, and again at each request.
fn reports_its_value<V: Copy + Data>(step: &Step<'_, Paxos<V>>) -> bool {
    let Some(value) = known(step.after) else {
        return true;
    };
    let is_asked = matches!(
        (step.input, step.before),
        (Input::Submit(Request::Read), State::Learner(_))
            | (Input::Submit(Request::Propose(_)), State::Proposer(_))
    );
    let is_due = is_asked || known(step.before).is_none();
    !is_due || step.outputs().any(|it| *it == Output::Chosen(value))
}
