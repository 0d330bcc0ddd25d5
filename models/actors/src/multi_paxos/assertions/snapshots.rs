//! Assertions about the steps in which a server takes, sends or receives a snapshot.

use quorate::multi_paxos::{Message, MultiPaxos, Record, State};
use quorate::protocol::{DiskState, Input, ProcessId, Protocol};
use quorate::replicated_log::{Chunk, Part, Sending, Snapshot, StateMachine};

use super::candidate::is_elected;
use super::{Step, current, current_from, in_ballot, leader, matches_snapshot};

type Chunks<M> = Vec<Chunk<M>>;

/// A snapshot is sent in chunks, one per message. If `step` receives such a message, returns its
/// sender, its payload, and all chunks of that snapshot that have arrived in order so far.
fn assembled<'a, M: StateMachine>(
    step: &Step<'a, M>,
) -> Option<(ProcessId, &'a Part<M>, Chunks<M>)> {
    let (from, Message::Install { part, .. } | Message::Compacted { part, .. }) = current(step)?
    else {
        return None;
    };
    let so_far = in_ballot(step).and_then(|it| it.installing.as_ref());
    let same = so_far.filter(|(sender, it)| (*sender, it.last) == (from, part.last));
    let mut chunks = same.map_or_else(Vec::new, |(_, it)| it.chunks.clone());
    chunks.extend((part.number == chunks.len() as u64).then(|| part.chunk.clone()));
    Some((from, part, chunks))
}

pub(super) fn are_whole<M: StateMachine>(step: &Step<'_, M>, paxos: &MultiPaxos<M>) -> bool {
    let (before, after, assembled) = (step.before, step.after, assembled(step));
    let is_applied_state = |it: &Snapshot<M>| {
        it.last.index == after.commit
            && matches!(it.chunks.first(), Some(Chunk::Sessions(own)) if *own == after.applied.sessions)
    };
    let is_taken = after.taken.iter().all(|it| {
        it.last.index > after.log.before() && (after.taken == before.taken || is_applied_state(it))
    });
    let is_stored = match (step.input, &after.snapshot) {
        (Input::Start(disk), own) => *own == disk.snapshot,
        (_, own) if *own == before.snapshot => true,
        (Input::Submit(_), Some(own)) => after.snapshot == before.taken || is_applied_state(own),
        (_, Some(own)) => assembled.iter().any(|(_, part, chunks)| {
            (own.last, &own.chunks, chunks.len() as u64) == (part.last, chunks, part.chunks)
                && is_applied_state(own)
        }),
        (_, None) => false,
    };
    let is_arriving = after.installing.iter().all(|(sender, own)| {
        in_ballot(step).is_some_and(|it| it.installing == after.installing)
            || (assembled.iter())
                .any(|it| (it.0, it.1.last, &it.2) == (*sender, own.last, &own.chunks))
    });
    let covered = after.snapshot.as_ref().map_or(0, |it| it.last.index);
    is_taken
        && is_stored
        && is_arriving
        && covered == after.log.before()
        && sends_own_chunks(step)
        && can_replace_disk(after, paxos)
}

/// A node that has written a snapshot in the background replaces its disk's contents by those of
/// `State::durable_with`. That must have the same result as appending the snapshot's record.
fn can_replace_disk<M: StateMachine>(state: &State<M>, paxos: &MultiPaxos<M>) -> bool {
    let Some(taken) = &state.taken else {
        return true;
    };
    let mut expected = paxos.durable(state);
    expected.apply(&Record::Snapshot(taken.clone()));
    state.durable_with(taken) == expected
}

fn sends_own_chunks<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let after = step.after;
    let has =
        |snapshot: &Snapshot<M>, part: &Part<M>| snapshot.part(part.number).as_ref() == Some(part);
    step.sent().all(|(to, message)| match message {
        Message::Compacted { part, .. } => after.snapshot.iter().any(|it| has(it, part)),
        Message::Install { part, .. } => leader(after).is_some_and(|it| {
            matches!(&it.progress[to].sending, Sending::Snapshot(sent) if has(&sent.snapshot, part))
        }),
        Message::Received { last, next, .. } => {
            let held = (after.installing.as_ref()).filter(|(_, it)| it.last == *last);
            matches!(current_from(step, to), Some(Message::Install { part, .. }) if part.last == *last)
                && *next == held.map_or(0, |(_, it)| it.chunks.len() as u64)
        }
        _ => true,
    })
}

pub(super) fn asks_before_it_resends<M: StateMachine>(step: &Step<'_, M>) -> bool {
    !matches!(step.input, Input::Timeout(_))
        || (step.sent()).all(|(_, it)| !matches!(it, Message::Install { .. }))
}

/// Checks two rules that avoid needless snapshot transfers.
///
/// First, an acceptor must not send its snapshot to a candidate that already has the votes that the
/// snapshot replaced.
///
/// Second, if a new leader's snapshot covers all chosen slots, the leader must describe the
/// replaced votes in `inherited`. A follower with the same votes can then commit them without the
/// snapshot.
pub(super) fn offers_spans<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let after = step.after;
    match current(step) {
        Some((_, Message::PrepareHolding { held, .. })) if matches_snapshot(after, held) => {
            (step.sent()).all(|(_, it)| !matches!(it, Message::Compacted { .. }))
        }
        _ if is_elected(step)
            && after
                .snapshot
                .iter()
                .any(|it| it.last.index == after.commit) =>
        {
            let inherited = leader(after).and_then(|it| it.inherited);
            inherited.is_some_and(|span| span.after == 0 && matches_snapshot(after, &span))
        }
        _ => true,
    }
}
