//! Conditions that a Paxos step must satisfy to send each message or produce each output.
//!
//! These properties restate the paper's rules independently of [`quorate::paxos::Rules`].

use quorate::paxos::{Learner, Message, Output, Phase, Progress, Quorums, State, Vote};
use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate_checker::Claimed;
use quorate_system::promises::{ProtocolStep, promise};

use super::Model;
use super::application::Value;
use super::properties::AnyPaxos;
use crate::presentation::properties;

properties! {
    PREPARES = "a Prepare has a ballot of its sender's own, which is never used again",
        title "A proposer prepares only its own ballots, each once";
    PROPOSES = "an Accept has the highest vote that a quorum has reported",
        title "A proposer proposes the highest vote that a quorum has reported";
    RESPONDS = "an acceptor's response states its promise and its vote",
        title "An acceptor's response states its actual promise and vote";
    FORCES = "a ballot, promise or vote is forced before it is sent",
        title "A new ballot, promise or vote is forced to disk before it is sent";
    DECIDES = "a decision rests on a quorum of equal votes",
        title "A value is learned only from a quorum of equal votes, or a decision";
}

pub(super) fn add<P: AnyPaxos>(checked: &mut Claimed<Model<P>>) {
    let [first, second] = [(); 2].map(|()| checked.model.protocol().quorums().clone());
    promise(checked, PREPARES, prepares_own_ballots);
    promise(checked, PROPOSES, move |step| proposes_safely(step, &first));
    promise(checked, RESPONDS, responds_truthfully);
    promise(checked, FORCES, forces_first);
    promise(checked, DECIDES, move |step| decides_safely(step, &second));
}

fn prepares_own_ballots<P: AnyPaxos>(step: &ProtocolStep<'_, P>) -> bool {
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
fn promised<P: AnyPaxos>(step: &ProtocolStep<'_, P>) -> (ProcessSet, Option<Vote<Value>>) {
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

fn proposes_safely<P: AnyPaxos>(step: &ProtocolStep<'_, P>, quorums: &Quorums) -> bool {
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
        _ if quorums.is_quorum(Phase::One, promises) => highest.or(after.campaign).map(|it| it.1),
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

fn responds_truthfully<P: AnyPaxos>(step: &ProtocolStep<'_, P>) -> bool {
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

fn forces_first<P: AnyPaxos>(step: &ProtocolStep<'_, P>) -> bool {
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
fn vote<P: AnyPaxos>(step: &ProtocolStep<'_, P>, acceptor: ProcessId) -> Option<Vote<Value>> {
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

fn decides_safely<P: AnyPaxos>(step: &ProtocolStep<'_, P>, quorums: &Quorums) -> bool {
    let known = |state: &State<Value>| match state {
        State::Learner(Learner::Learned(value)) => Some(*value),
        State::Proposer(proposer) => match proposer.progress {
            Progress::Decided { value } => Some(value),
            _ => None,
        },
        _ => None,
    };
    let evidence = known(step.before).or_else(|| match (step.received()?, step.before) {
        ((_, &Message::Decision { value }), _) => Some(value),
        (
            (from, &Message::Accepted { ballot, value }),
            State::Learner(Learner::Counting(votes)),
        ) => {
            let acceptors = votes.keys().copied().chain([from]);
            let equal = acceptors.filter(|it| vote(step, *it) == Some((ballot, value)));
            (quorums.is_quorum(Phase::Two, equal.collect())).then_some(value)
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
