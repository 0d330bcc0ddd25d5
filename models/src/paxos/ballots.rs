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
use super::application::Clients;
use super::other_ballots::{Rename, renamed_message, renamed_process};
use super::properties::AnyPaxos;
use crate::system::{Number, Numbers, Process, Renumbering, SystemState};

/// The same state with the lowest ballots that keep order, owners, and gaps as far as they matter.
pub fn canonical<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
) -> SystemState<P, Clients> {
    canonical_with_gaps(model, state, blind_steps(model, state))
}

/// The same state with all ballots raised by a round: another of its class, unless a proposer may take its first one.
pub fn raised<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
) -> SystemState<P, Clients> {
    if may_take_the_first(model, state) {
        return state.clone();
    }
    let ranks = ballots(model, state).into_iter().map(|ballot| {
        let round = ballot.round + 1;
        (ballot, Ballot { round, ..ballot })
    });
    with_ranks(model, state, ranks.collect())
}

/// The same, with gaps up to this size: [`canonical`] knows which.
pub fn canonical_with_gaps<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    gap_max: u64,
) -> SystemState<P, Clients> {
    let ballots = ballots(model, state);
    let ranks = ranks(&ballots, may_take_the_first(model, state), gap_max);
    match ranks.iter().all(|(ballot, rank)| ballot == rank) {
        true => state.clone(),
        false => with_ranks(model, state, ranks),
    }
}

/// The ballots in a state.
fn ballots<P: AnyPaxos>(model: &Model<P>, state: &SystemState<P, Clients>) -> BTreeSet<Ballot> {
    let mut ballots = BTreeSet::new();
    let mut note = |numbers: Numbers| {
        ballots.extend(numbers.iter().map(|&(round, proposer)| Ballot {
            round,
            proposer: ProcessId(proposer),
        }));
    };
    for &process in &state.processes {
        note(model.numbers_in_process(process, |process| {
            listed(|note| renamed_process(process, note))
        }));
    }
    for envelope in state.network.in_flight() {
        note(model.numbers_in_message(envelope, |message| {
            listed(|note| renamed_message(message, note))
        }));
    }
    ballots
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

/// The same state with these ballots in the place of its own.
fn with_ranks<P: AnyPaxos>(
    model: &Model<P>,
    state: &SystemState<P, Clients>,
    ranks: BTreeMap<Ballot, Ballot>,
) -> SystemState<P, Clients> {
    let ranks = Renumbering::new(ranks);
    model.renumbered(
        state,
        |_| &ranks,
        |process, ranks| renamed_process(process, &mut |ballot| ranks[&ballot]),
        |message, ranks| renamed_message(message, &mut |ballot| ranks[&ballot]),
    )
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

fn proposers<'a, P: AnyPaxos>(
    model: &Model<P>,
    state: &'a SystemState<P, Clients>,
) -> impl Iterator<Item = &'a Process<P>> {
    let processes = state.processes().map(|(_, process)| process);
    processes.take(model.application().proposers.into())
}

/// Whether a proposer may, now or after a crash, take the first of its ballots.
fn may_take_the_first<P: AnyPaxos>(model: &Model<P>, state: &SystemState<P, Clients>) -> bool {
    proposers(model, state).any(|process| process.durable.campaign.is_none())
}

/// How many ballots may still be taken by proposers that know none but their own.
fn blind_steps<P: AnyPaxos>(model: &Model<P>, state: &SystemState<P, Clients>) -> u64 {
    let crashes = match state.stable {
        true => 0,
        false => model.environment().crashes - state.crashes,
    };
    let blind = proposers(model, state).filter(|process| match process.state() {
        Some(State::Proposer(proposer)) => match &proposer.progress {
            Progress::Waiting { heard } => Some(*heard) == proposer.ballot(),
            _ => proposer.campaign.is_none(),
        },
        _ => true,
    });
    u64::from(crashes) + blind.count() as u64
}
