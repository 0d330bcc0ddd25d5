//! Ballots by rank: states of Paxos that differ in the numbers of ballots only.
//!
//! Processes compare ballots, and take the next one of their own. So what a state means is the order of its ballots,
//! and who owns which; their numbers mean nothing, but for one thing. A proposer that was rejected knows a ballot of
//! the other's, and takes the next one of its own: between these two there is no ballot, whatever their numbers. One
//! that starts, or starts again, knows none but its own last, and takes the next one *blindly*: whether that is above
//! another's depends on how many ballots lie between. So such gaps are kept, but no larger than the number of blind
//! steps that can still come.
//!
//! With three proposers that is not so: a rejected one takes a ballot above the one it heard of, and not knowing the
//! third's, so gaps of any size would matter. Hence there are at most [`PROPOSERS_MAX`](super::parameters::PROPOSERS_MAX).

use std::collections::{BTreeMap, BTreeSet};

use quorate::paxos::{Ballot, Progress, Published, Rules, State};
use quorate::protocol::ProcessId;

use super::Model;
use super::application::{Clients, Value};
use super::other_ballots::{Rename, renamed_message, renamed_process};
use super::properties::AnyPaxos;
use crate::system::renumbering::{Faults, Numbering, Renaming};
use crate::system::{Number, Process, SystemState};

/// The same state with the lowest ballots that keep order, owners, and gaps as far as they matter.
pub fn canonical<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
) -> SystemState<P, Clients> {
    model.renamed(state, &BallotNumbering, canonical_rounds)
}

/// The same state with all ballots raised by a round: another of its class, unless a proposer may take its first one.
pub fn raised<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
) -> SystemState<P, Clients> {
    model.renamed(state, &BallotNumbering, |numbers, _| raised_rounds(numbers))
}

/// The same, with gaps up to this size: [`canonical`] knows which.
pub fn canonical_with_gaps<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    gap_max: u64,
) -> SystemState<P, Clients> {
    model.renamed(state, &BallotNumbering, |numbers, _| {
        rounds(numbers, gap_max)
    })
}

/// The number of a ballot is its round with its proposer. This kind in place of a proposer marks a
/// proposer that may take its first ballot, now or after a crash.
const MAY_TAKE_THE_FIRST: u16 = u16::MAX;
/// This kind marks a proposer that knows no ballot but its own.
const BLIND: u16 = u16::MAX - 1;

/// The ballots of Paxos's processes and messages.
pub(super) struct BallotNumbering;

impl<P: AnyPaxos> Numbering<P, Clients> for BallotNumbering {
    fn in_process(&self, model: &Model<P>, process: &Process<P>) -> BTreeSet<Number> {
        let mut numbers = listed(|note| renamed_process(process, note));
        if process.id.0 < model.application().proposers {
            let id = u64::from(process.id.0);
            numbers.extend(
                process
                    .durable
                    .campaign
                    .is_none()
                    .then_some((id, MAY_TAKE_THE_FIRST)),
            );
            numbers.extend(is_blind(process.state()).then_some((id, BLIND)));
        }
        numbers
    }

    fn in_message(&self, message: &P::Message) -> BTreeSet<Number> {
        listed(|note| renamed_message(message, note))
    }

    fn renamed_process(&self, process: &Process<P>, renaming: &Renaming) -> Process<P> {
        renamed_process(process, &mut by(renaming))
    }

    fn renamed_message(&self, message: &P::Message, renaming: &Renaming) -> P::Message {
        renamed_message(message, &mut by(renaming))
    }

    fn canonical(&self, numbers: &[Number], faults: Faults) -> Renaming {
        canonical_rounds(numbers, faults)
    }

    fn raised(&self, numbers: &[Number]) -> Renaming {
        raised_rounds(numbers)
    }
}

fn by(renaming: &Renaming) -> impl FnMut(Ballot) -> Ballot {
    |ballot| match renaming.get(&(ballot.round, ballot.proposer.0)) {
        Some(&round) => Ballot { round, ..ballot },
        None => ballot,
    }
}

fn count(numbers: &[Number], mark: u16) -> u64 {
    numbers.iter().filter(|(_, kind)| *kind == mark).count() as u64
}

pub(super) fn ballots(numbers: &[Number]) -> impl Iterator<Item = Ballot> {
    let ballots = numbers.iter().filter(|(_, kind)| *kind < BLIND);
    ballots.map(|&(round, proposer)| Ballot {
        round,
        proposer: ProcessId(proposer),
    })
}

/// Each crash, and each proposer that is blind now, allows one more blind step.
fn canonical_rounds(numbers: &[Number], faults: Faults) -> Renaming {
    rounds(numbers, u64::from(faults.crashes) + count(numbers, BLIND))
}

fn rounds(numbers: &[Number], gap_max: u64) -> Renaming {
    let is_anchored = count(numbers, MAY_TAKE_THE_FIRST) > 0;
    let ranks = ranks(&ballots(numbers).collect(), is_anchored, gap_max);
    let ranks = ranks.into_iter();
    (ranks.map(|(ballot, rank)| ((ballot.round, ballot.proposer.0), rank.round))).collect()
}

fn raised_rounds(numbers: &[Number]) -> Renaming {
    if count(numbers, MAY_TAKE_THE_FIRST) > 0 {
        return Renaming::new();
    }
    let raised = |ballot: Ballot| ((ballot.round, ballot.proposer.0), ballot.round + 1);
    ballots(numbers).map(raised).collect()
}

/// The ballots that `visit` passes to a renaming.
fn listed<T>(visit: impl FnOnce(Rename<'_>) -> T) -> BTreeSet<Number> {
    let mut ballots = BTreeSet::new();
    visit(&mut |ballot| {
        ballots.insert((ballot.round, ballot.proposer.0));
        ballot
    });
    ballots
}

/// The canonical ballot for each of these.
fn ranks(ballots: &BTreeSet<Ballot>, is_anchored: bool, gap_max: u64) -> BTreeMap<Ballot, Ballot> {
    let mut ranks = BTreeMap::new();
    let mut below: Option<(Ballot, Ballot)> = None;
    for &ballot in ballots {
        let lowest = |below| Published.ballot(below, None, ballot.proposer);
        let gap = match below {
            None if !is_anchored => 0,
            _ => ballot.round - lowest(below.map(|(ballot, _)| ballot)).round,
        };
        let mut rank = lowest(below.map(|(_, rank)| rank));
        rank.round += gap.min(gap_max);
        ranks.insert(ballot, rank);
        below = Some((ballot, rank));
    }
    ranks
}

/// Whether a proposer in this state takes its next ballot knowing none but its own.
fn is_blind(state: Option<&State<Value>>) -> bool {
    match state {
        Some(State::Proposer(proposer)) => match &proposer.progress {
            Progress::Waiting { heard } => Some(*heard) == proposer.ballot(),
            _ => proposer.campaign.is_none(),
        },
        _ => true,
    }
}
