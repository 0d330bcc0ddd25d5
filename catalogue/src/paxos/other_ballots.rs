//! Renames the ballots in Paxos processes and messages.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use quorate::paxos::{
    Acceptor, Ballot, Durable, Learner, Message, Paxos, Progress, Proposer, Record, State, Vote,
};
use quorate::protocol::Driver;
use quorate_system::mutant::Like;
use quorate_system::other_words::hold_back_in_other_words;
use quorate_system::{Envelope, Interned, Process};

use crate::register::Value;

/// Returns every variant of the messages in `sent` that results from renumbering their ballots.
///
/// A ballot is a round number and a proposer. The proposer stays the same, and the round takes each
/// value from 0 to the highest round in `sent`. If a message holds two ballots, the lower ballot
/// must remain the lower one.
pub fn with_other_ballots(
    sent: &[Interned<Envelope<Message<Value>>>],
) -> Vec<Envelope<Message<Value>>> {
    let mut highest = 0;
    for envelope in sent {
        renamed_message(&envelope.message, &mut |ballot| {
            highest = highest.max(ballot.round);
            ballot
        });
    }
    let renamed = sent.iter().flat_map(|envelope| {
        let mut own = BTreeSet::new();
        renamed_message(&envelope.message, &mut |ballot| {
            own.insert(ballot);
            ballot
        });
        let rounds = own.iter().map(|_| 0..=highest).multi_cartesian_product();
        let ballots = rounds.map(move |rounds| {
            let others = own.iter().zip(rounds).map(|(ballot, round)| {
                let proposer = ballot.proposer;
                (*ballot, Ballot { round, proposer })
            });
            others.collect::<BTreeMap<Ballot, Ballot>>()
        });
        let in_order = ballots.filter(|others| others.values().tuple_windows().all(|(a, b)| a < b));
        in_order.map(|others| Envelope {
            message: renamed_message(&envelope.message, &mut |ballot| others[&ballot]),
            ..Envelope::clone(envelope)
        })
    });
    renamed.unique().collect()
}

pub(crate) type Rename<'a> = &'a mut dyn FnMut(Ballot) -> Ballot;

fn renamed_vote<V: Copy>(vote: &Vote<V>, rename: Rename<'_>) -> Vote<V> {
    let (ballot, value) = *vote;
    (rename(ballot), value)
}

pub(super) fn renamed_process<P: Like<Paxos<Value>>>(
    process: &Process<P>,
    rename: Rename<'_>,
) -> Process<P> {
    let driver = process.driver.as_ref().map(|driver| {
        let hold_back = hold_back_in_other_words(
            &driver.hold_back,
            &mut (&mut *rename),
            |record, rename| renamed_record(record, *rename),
            |message, rename| renamed_message(message, *rename),
            |output, _| output.clone(),
        );
        let state = renamed_state(&driver.state, rename);
        Driver { state, hold_back }
    });
    Process {
        id: process.id,
        driver,
        durable: renamed_durable(&process.durable, rename),
    }
}

pub(crate) fn renamed_state<V: Copy>(knows: &State<V>, rename: Rename<'_>) -> State<V> {
    match knows {
        State::Proposer(Proposer { campaign, progress }) => State::Proposer(Proposer {
            campaign: campaign.as_ref().map(|vote| renamed_vote(vote, rename)),
            progress: match progress {
                Progress::Preparing { promises, adopted } => Progress::Preparing {
                    promises: *promises,
                    adopted: adopted.as_ref().map(|vote| renamed_vote(vote, rename)),
                },
                Progress::Waiting { heard } => Progress::Waiting {
                    heard: rename(*heard),
                },
                Progress::Idle | Progress::Accepting { .. } | Progress::Decided { .. } => {
                    progress.clone()
                }
            },
        }),
        State::Acceptor(Acceptor { promised, accepted }) => State::Acceptor(Acceptor {
            promised: promised.map(&mut *rename),
            accepted: accepted.as_ref().map(|vote| renamed_vote(vote, rename)),
        }),
        State::Learner(Learner::Counting(votes)) => {
            let votes = votes.iter();
            let votes = votes.map(|(acceptor, vote)| (*acceptor, renamed_vote(vote, rename)));
            State::Learner(Learner::Counting(votes.collect()))
        }
        State::Learner(Learner::Learned(_)) => knows.clone(),
    }
}

pub(crate) fn renamed_durable<V: Copy>(durable: &Durable<V>, rename: Rename<'_>) -> Durable<V> {
    Durable {
        campaign: (durable.campaign.as_ref()).map(|vote| renamed_vote(vote, rename)),
        promised: durable.promised.map(&mut *rename),
        accepted: (durable.accepted.as_ref()).map(|vote| renamed_vote(vote, rename)),
    }
}

fn renamed_record(record: &Record<Value>, rename: Rename<'_>) -> Record<Value> {
    let mut record = record.clone();
    match &mut record {
        Record::Campaign { ballot, .. }
        | Record::Promised { ballot }
        | Record::Accepted { ballot, .. } => *ballot = rename(*ballot),
    }
    record
}

pub(crate) fn renamed_message<V: Copy>(message: &Message<V>, rename: Rename<'_>) -> Message<V> {
    let mut message = message.clone();
    match &mut message {
        Message::Prepare { ballot }
        | Message::Accept { ballot, .. }
        | Message::Accepted { ballot, .. } => *ballot = rename(*ballot),
        Message::Promise { ballot, accepted } => {
            *ballot = rename(*ballot);
            *accepted = accepted.as_ref().map(|vote| renamed_vote(vote, rename));
        }
        Message::Rejected { ballot, promised } => {
            *ballot = rename(*ballot);
            *promised = rename(*promised);
        }
        Message::Decision { .. } | Message::Inquire => {}
    }
    message
}
