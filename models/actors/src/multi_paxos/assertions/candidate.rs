//! Assertions about phase 1: the messages that a candidate sends, the promises that it counts,
//! and the votes that it adopts.

use std::collections::BTreeMap;

use quorate::multi_paxos::{Message, Slot, State};
use quorate::protocol::{NUMBER_MAX, ProcessId};
use quorate::replicated_log::{Output, StateMachine};

use super::{
    Step, backed_from, candidate, current, current_from, has_run, in_ballot, indexed, is_quorum,
    leader, responses,
};

/// A server may split its promise over several messages. This struct records how much of one
/// server's promise the candidate has received.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Reported {
    received: Slot,
    /// The slot up to which the server has the same votes as the candidate.
    pub shared: Slot,
    is_complete: bool,
}

/// Returns the highest slot `s` such that all votes in `commit + 1..=s` have the same ballot.
/// Returns `commit` if the log has no uncommitted slot.
fn end_of_run<M: StateMachine>(state: &State<M>) -> Slot {
    let first = state.log.ballot(state.commit + 1);
    let slots = state.commit + 1..=state.log.last();
    let same = slots.take_while(|slot| state.log.ballot(*slot) == first);
    same.last().unwrap_or(state.commit)
}

fn recorded<M: StateMachine>(state: Option<&State<M>>, server: ProcessId) -> Reported {
    (state.and_then(candidate)).map_or_else(Reported::default, |it| Reported {
        received: it.received[server],
        shared: it.shared[server],
        is_complete: it.promises.contains(server),
    })
}

/// A server may split its promise over several messages. Returns how much of `server`'s promise has
/// reached the candidate by the end of `step`.
pub(super) fn reported<M: StateMachine>(step: &Step<'_, M>, server: ProcessId) -> Reported {
    let (old, run) = (recorded(in_ballot(step), server), end_of_run(step.before));
    let known = old.received.max(step.before.commit);
    match current_from(step, server) {
        _ if server == step.process => Reported {
            received: 0,
            shared: run,
            is_complete: true,
        },
        // This part of the promise carries the server's votes from slot `after + 1` onwards. It
        // counts only if the candidate already knows the slots up to `after`.
        Some(Message::Promise {
            after, votes, last, ..
        }) if *after <= known.max(run) => {
            let received = known.max(after + votes.len() as Slot);
            Reported {
                received,
                shared: if *after > known { *after } else { old.shared },
                is_complete: old.is_complete || received >= *last,
            }
        }
        _ => old,
    }
}

pub(super) fn is_elected<M: StateMachine>(step: &Step<'_, M>) -> bool {
    leader(step.after).is_some() && in_ballot(step).and_then(leader).is_none()
}

pub(super) fn names_its_votes<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (state, log) = (step.after, &step.after.log);
    step.sent().all(|(to, message)| match message {
        Message::PrepareHolding { held, .. } | Message::RequestPreVoteHolding { held, .. } => {
            held.after == state.commit && has_run(log, held.after, held.through, held.ballot)
        }
        // A `Prepare` with `after == NUMBER_MAX` is a keep-alive, which requests no votes.
        Message::Prepare { after, .. } => {
            *after == NUMBER_MAX || *after <= state.commit.max(reported(step, to).received)
        }
        Message::Learn { chosen, .. } => {
            let after = backed_from(state, chosen).max(log.begin());
            chosen.through <= state.commit && has_run(log, after, chosen.through, chosen.ballot)
        }
        _ => true,
    })
}

pub(super) fn counts_promises<M: StateMachine>(step: &Step<'_, M>, servers: u16) -> bool {
    let is_justified = |server| {
        let (own, most) = (recorded(Some(step.after), server), reported(step, server));
        own.received <= most.received
            && own.shared <= most.shared
            && own.is_complete <= most.is_complete
    };
    let announces = responses(step).any(|it| matches!(it, Output::Leads { .. }));
    (0..servers).map(ProcessId).all(is_justified)
        && announces == is_elected(step)
        && (!announces || is_quorum(servers, |server| reported(step, server).is_complete))
}

pub(super) fn adopts_highest_votes<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let after = step.after;
    let (adopted, own_ballot) = match (candidate(after), leader(after)) {
        (Some(candidate), _) => (&candidate.adopted, None),
        (_, Some(leader)) if is_elected(step) && leader.recovered < after.log.last() => {
            return false;
        }
        _ if is_elected(step) => (&after.log, Some(after.promised)),
        _ => return true,
    };
    let held = (in_ballot(step).and_then(candidate)).map_or(&step.before.log, |it| &it.adopted);
    let offered = current(step).and_then(|(from, message)| match message {
        Message::Promise {
            after: slot, votes, ..
        } => {
            let is_counted = recorded(Some(after), from) != recorded(Some(step.before), from);
            (is_counted || is_elected(step)).then(|| indexed(*slot, votes))
        }
        _ => None,
    });
    let mut highest = BTreeMap::new();
    for vote @ (slot, ballot, _) in held.votes().chain(offered.into_iter().flatten()) {
        let known = highest.entry(slot).or_insert(vote);
        if known.1 < ballot {
            *known = vote;
        }
    }
    let expected = highest.split_off(&(after.commit + 1)).into_values();
    let expected = expected.map(|(slot, ballot, it)| (slot, own_ballot.unwrap_or(ballot), it));
    (adopted.votes().filter(|vote| vote.0 > after.commit)).eq(expected)
}
