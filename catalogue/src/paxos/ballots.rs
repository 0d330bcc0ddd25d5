//! Treats Paxos states as equivalent if they differ only in their ballot numbers.
//!
//! Processes do only two things with ballots: they compare them, and proposers pick their next one.
//! A state's behaviour therefore depends mostly on the order and the owners of its ballots. For
//! example, a rejected proposer always picks its lowest ballot above the rival proposer's ballot.
//!
//! The exception is a proposer that starts or restarts. It knows only its own last ballot, so it
//! advances by one round. Whether the new ballot exceeds the rival's depends on the gap between the
//! two. Suppose that proposers can still start or restart n times. Then gaps of at most n rounds
//! are preserved, and larger gaps shrink to n.
//!
//! With three proposers, gaps of any size matter, because a rejected proposer may not know the
//! third one's ballot. This is the reason for `PROPOSERS_MAX`.

use std::collections::{BTreeMap, BTreeSet};

use quorate::paxos::{Ballot, Progress, Published, Rules, State};
use quorate::protocol::ProcessId;
use quorate_system::renumbering::{Faults, Numbering, Renaming};
use quorate_system::{Number, Process, SystemState};

use super::Model;
use super::application::{Clients, Value};
use super::other_ballots::{Rename, renamed_message, renamed_process};
use super::properties::AnyPaxos;

/// Renumbers ballots as low as possible, preserving their order and their owners. Each gap between
/// consecutive ballots is capped at `gap_max` rounds.
pub fn canonical_with_gaps<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    gap_max: u64,
) -> SystemState<P, Clients> {
    model.renamed(state, &BallotNumbering, |numbers, _| {
        rounds(numbers, gap_max)
    })
}

/// Marks a proposer that has no ballot on disk, and may still pick its first ballot.
///
/// `in_process` can return only ballots, as `(round, proposer)` pairs. To mark proposer `id`, it
/// adds the fake ballot `(id, MAY_TAKE_THE_FIRST)`.
const MAY_TAKE_THE_FIRST: u16 = u16::MAX;
/// The pair `(id, BLIND)` in a set of ballots is not a real ballot. It records that proposer `id`
/// will pick its next ballot without knowing any other proposer's ballot.
const BLIND: u16 = u16::MAX - 1;

/// Finds and renames the ballots in Paxos processes and messages.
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

/// Renumbers rounds canonically, shrinking large gaps between them.
///
/// The size of a gap matters only when a proposer picks a ballot without knowing the other
/// proposer's ballot, because it then advances by just one round. Each future crash allows one such
/// pick, and so does each proposer marked `BLIND`. If n such picks remain, all gaps of n or more
/// rounds behave alike, so they shrink to n.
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

fn listed<T>(visit: impl FnOnce(Rename<'_>) -> T) -> BTreeSet<Number> {
    let mut ballots = BTreeSet::new();
    visit(&mut |ballot| {
        ballots.insert((ballot.round, ballot.proposer.0));
        ballot
    });
    ballots
}

/// Maps each ballot to its canonical ballot.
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

/// Whether a proposer in this state takes its next ballot without knowing any rival's ballot.
fn is_blind(state: Option<&State<Value>>) -> bool {
    match state {
        Some(State::Proposer(proposer)) => match &proposer.progress {
            Progress::Waiting { heard } => Some(*heard) == proposer.ballot(),
            _ => proposer.campaign.is_none(),
        },
        _ => true,
    }
}
