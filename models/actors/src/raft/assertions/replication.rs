//! What a leader sends and commits, and how a follower's log changes (§5.3, §5.4.2, §7).

use quorate::protocol::{Effect, Input, ProcessId, ProcessSet};
use quorate::raft::{
    Entries, Entry, Index, Log, Message, Output, Position, Record, Sending, StateMachine, Term,
};
use quorate::replicated_log::is_probe;

use super::{Step, current, current_from, is_quorum, leader, leader_in_term};

/// The entries of `log` after the index `after`, each with its position.
pub fn entries_after<C>(log: &Log<C>, after: Index) -> impl Iterator<Item = (Position, &Entry<C>)> {
    let runs = log.range(after.max(log.begin().index) + 1, log.last().index);
    runs.flat_map(|(first, term, entries)| {
        (first..)
            .map(move |index| Position { term, index })
            .zip(entries)
    })
}

/// The entries of a message, each with its position.
fn positioned<C>(
    previous: Position,
    entries: &Entries<C>,
) -> impl Iterator<Item = (Position, &Entry<C>)> {
    let batches = entries.batches();
    let all = batches.flat_map(|batch| batch.iter().map(|entry| (batch.term(), entry)));
    let position = |index, term: Term| Position { term, index };
    (previous.index + 1..)
        .zip(all)
        .map(move |(index, (term, entry))| (position(index, term), entry))
}

/// Whether `log` has an entry at this position. Compacted entries count as present.
fn has_position<C>(log: &Log<C>, position: Position) -> bool {
    position.index < log.begin().index || log.term(position.index) == Some(position.term)
}

/// Whether `log` has the position `previous`, followed by the entries in `sent`.
fn has<C: Eq>(log: &Log<C>, previous: Position, sent: &Entries<C>) -> bool {
    let mut in_memory = positioned(previous, sent).filter(|(it, _)| it.index > log.begin().index);
    let mut own = entries_after(log, previous.index);
    has_position(log, previous) && in_memory.all(|it| own.next() == Some(it))
}

/// What a follower has acknowledged to a leader.
pub struct Reported {
    /// The highest index.
    pub matched: Index,
    /// The highest round of heartbeats.
    pub round: u64,
}

/// What `server` has acknowledged in the leader's term, up to and including this step.
pub fn reported<M: StateMachine>(step: &Step<'_, M>, server: ProcessId) -> Reported {
    let known = leader_in_term(step).and_then(|leader| leader.progress.get(server));
    let (matched, round) = match current_from(step, server) {
        Some(Message::Appended { matched, round, .. }) => (*matched, *round),
        Some(Message::NotAppended { round, .. } | Message::Received { round, .. }) => (0, *round),
        _ => (0, 0),
    };
    Reported {
        matched: known.map_or(0, |it| it.matched).max(matched),
        round: known.map_or(0, |it| it.round).max(round),
    }
}

pub fn sends_what_it_has<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let after = step.after;
    // A removed leader sends its last messages in the step in which it steps down.
    let leader = leader(after).or(leader_in_term(step));
    let is_round = |round: &u64| leader.is_some_and(|leader| *round == leader.round);
    step.sent().all(|(to, message)| match message {
        Message::AppendEntries {
            previous,
            entries,
            commit,
            round,
            ..
        } => {
            let is_probe = is_probe(previous.index) && entries.is_empty();
            is_round(round)
                && *commit <= after.commit
                && (is_probe || has(&after.log, *previous, entries))
                && has_harmless_keep_alive(message, *round)
        }
        Message::Commit { last, commit, .. } => {
            leader.is_some() && *commit <= after.commit && has_position(&after.log, *last)
        }
        Message::InstallSnapshot {
            last,
            number,
            chunks,
            chunk,
            round,
            ..
        } => {
            let sending = leader.and_then(|leader| match &leader.progress.get(to)?.sending {
                Sending::Snapshot(sent) => Some(&sent.snapshot),
                Sending::Probe | Sending::Pipeline { .. } => None,
            });
            let is_own = sending.into_iter().chain(&after.snapshot).any(|snapshot| {
                (snapshot.last, snapshot.chunks.len() as u64) == (*last, *chunks)
                    && snapshot.chunks.get(*number as usize) == Some(chunk)
            });
            is_round(round)
                && last.index <= after.commit
                && is_own
                && has_harmless_keep_alive(message, *round)
        }
        Message::TimeoutNow { .. } => {
            leader.is_some() && reported(step, to).matched >= step.before.log.last().index
        }
        _ => true,
    })
}

/// A node delivers a keep-alive while a large message is arriving, which no model does. It must be
/// a probe, whose effects the models cover.
fn has_harmless_keep_alive<M: StateMachine>(message: &Message<M>, own_round: u64) -> bool {
    let Some(Message::AppendEntries {
        term,
        previous,
        entries,
        round,
        ..
    }) = message.keep_alive()
    else {
        return false;
    };
    term == message.term() && is_probe(previous.index) && entries.is_empty() && round <= own_round
}

pub fn asks_before_it_resends<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let progress = |to| leader(step.before)?.progress.get(to);
    let is_sending = |to| progress(to).is_some_and(|it| matches!(it.sending, Sending::Snapshot(_)));
    let mut sent = step.sent();
    !matches!(step.input, Input::Timeout(_))
        || !sent.any(|(to, it)| matches!(it, Message::InstallSnapshot { .. }) && is_sending(to))
}

pub fn responds_truthfully<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (after, log) = (step.after, &step.after.log);
    step.sent().all(|(to, response)| {
        let request = current_from(step, to);
        let (previous, sent, asked) = match request {
            Some(Message::AppendEntries {
                previous,
                entries,
                round,
                ..
            }) => (Some(*previous), Some(entries), Some(round)),
            Some(Message::Commit { last, .. }) => (Some(*last), None, Some(&0)),
            Some(Message::InstallSnapshot { round, .. }) => (None, None, Some(round)),
            _ => (None, None, None),
        };
        match response {
            Message::Appended { matched, round, .. } => {
                // The follower may acknowledge the entries of the leader's request, if they are now
                // in its log. It may also acknowledge any index up to its own commit index, because
                // every later leader has the committed entries.
                let is_shown = previous.zip(sent).is_some_and(|(previous, sent)| {
                    has(log, previous, sent) && *matched <= previous.index + sent.len() as Index
                });
                asked == Some(round) && (is_shown || *matched <= after.commit)
            }
            Message::NotAppended {
                rejected,
                conflict,
                first,
                round,
                ..
            } => {
                previous.is_some_and(|it| it.index == *rejected && !has_position(log, it))
                    && (asked, *conflict) == (Some(round), log.term(*rejected))
                    && first <= rejected
            }
            Message::Received {
                last, next, round, ..
            } => {
                let held = after.installing.as_ref().filter(|it| it.last == *last);
                matches!(request, Some(Message::InstallSnapshot { last: sent, .. }) if sent == last)
                    && (asked, *next) == (Some(round), held.map_or(0, |it| it.chunks.len() as u64))
            }
            _ => true,
        }
    })
}

/// This implies that the terms along a log never decrease.
pub fn changes_log_correctly<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (old, new) = (&step.before.log, &step.after.log);
    if let Input::Start(disk) = step.input {
        return *new == disk.log;
    }
    let extends = has_position(new, old.last());
    match current(step) {
        _ if new.last() == old.last() => true,
        _ if leader(step.after).is_some() => {
            let mut added = entries_after(new, old.last().index);
            extends && added.all(|(it, _)| it.term == step.after.term)
        }
        Some((_, Message::InstallSnapshot { last, .. })) => {
            new.last() == *last && !has_position(old, *last)
        }
        Some((
            _,
            Message::AppendEntries {
                previous, entries, ..
            },
        )) => {
            let mut sent = positioned(*previous, entries);
            has_position(old, *previous)
                && sent.any(|(it, _)| !has_position(old, it))
                && new.last().index == previous.index + entries.len() as Index
                && has(new, *previous, entries)
        }
        _ => false,
    }
}

/// A follower installs a snapshot only after all its chunks have arrived in order. It keeps its log
/// only if that has the snapshot's last entry (Figure 13).
pub fn installs_correctly<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let Some((
        _,
        Message::InstallSnapshot {
            last,
            number,
            chunks,
            chunk,
            ..
        },
    )) = current(step)
    else {
        return true;
    };
    let before = step.before;
    let earlier = match &before.installing {
        Some(it) if it.last == *last && before.term == step.after.term => &it.chunks[..],
        _ => &[],
    };
    let next = (*number == earlier.len() as u64).then_some(chunk);
    let arrived = || earlier.iter().chain(next);
    let mut installing = step.after.installing.iter();
    let is_partial = installing.all(|it| it.last == *last && it.chunks.iter().eq(arrived()));
    is_partial
        && step.effects.iter().all(|effect| {
            let (Effect::Persist(record) | Effect::Append(record)) = effect else {
                return true;
            };
            let Record::Snapshot {
                snapshot,
                keeps_suffix,
            } = record
            else {
                return true;
            };
            (snapshot.last, snapshot.chunks.len() as u64) == (*last, *chunks)
                && snapshot.chunks.iter().eq(arrived())
                && *keeps_suffix == has_position(&before.log, *last)
        })
}

pub fn tracks_reports<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let all = leader(step.after).into_iter().flat_map(|it| &it.progress);
    (0..).map(ProcessId).zip(all).all(|(server, progress)| {
        let reported = reported(step, server);
        progress.matched <= reported.matched && progress.round <= reported.round
    })
}

pub fn commits_safely<M: StateMachine>(step: &Step<'_, M>, first_voters: ProcessSet) -> bool {
    let (before, after, index) = (step.before, step.after, step.after.commit);
    let is_reported = step.outputs().all(|output| match *output {
        Output::Committed { last, .. } => last <= index,
        _ => true,
    });
    if index < before.commit || !is_reported {
        return false;
    }
    if index == before.commit {
        return true;
    }
    if let Some(leader) = leader_in_term(step) {
        let durable = match *step.input {
            Input::Durable(durable) => durable.max(leader.durable),
            _ => leader.durable,
        };
        let has_entry = |server| match server == step.process {
            true => durable >= index,
            false => reported(step, server).matched >= index,
        };
        return after.log.term(index) == Some(after.term)
            && is_quorum(step, first_voters, has_entry);
    }
    if let Input::Start(disk) = step.input {
        return index <= disk.log.committed();
    }
    match current(step).map(|(_, message)| message) {
        Some(Message::AppendEntries {
            previous,
            entries,
            commit,
            ..
        }) => {
            index <= (previous.index + entries.len() as Index).min(*commit)
                && has(&after.log, *previous, entries)
        }
        Some(Message::Commit { last, commit, .. }) => {
            index <= last.index.min(*commit) && has_position(&after.log, *last)
        }
        Some(Message::InstallSnapshot { last, .. }) => index == last.index,
        _ => false,
    }
}
