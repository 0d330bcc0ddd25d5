//! Checks the votes, `Promise` messages and disk writes in each step of an acceptor.

use quorate::multi_paxos::{Ballot, Durable, Log, Message, MultiPaxos, Slot};
use quorate::protocol::{DiskState, Effect, Input, Protocol};
use quorate::replicated_log::StateMachine;

use super::{
    Step, backed_from, current, current_from, has_run, has_value, indexed, leader, old_log,
};

pub(super) fn reports_its_votes<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let log = &step.after.log;
    step.sent().all(|(to, message)| {
        let Message::Promise {
            after, votes, last, ..
        } = message
        else {
            return true;
        };
        let omits_only_known_votes = match current_from(step, to) {
            Some(Message::Prepare { after: known, .. }) => after == known,
            Some(Message::PrepareHolding { held, .. }) => {
                (held.after..=held.through).contains(after)
                    && has_run(log, backed_from(step.after, held), *after, held.ballot)
            }
            _ => false,
        };
        let own = log.votes().filter(|(slot, ..)| slot > after);
        omits_only_known_votes
            && *after >= log.before()
            && *last == log.last()
            && indexed(*after, votes).eq(own.take(votes.len()))
            && (!votes.is_empty() || after >= last)
    })
}

pub(super) fn accepts_only_proposals<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (old, promised) = (old_log(step), step.after.promised);
    if *old == step.after.log {
        return true;
    }
    let mut new = (step.after.log.votes()).filter(|vote| !old.votes().any(|it| it == *vote));
    new.all(|vote @ (slot, ballot, _)| {
        let is_proposed = match current(step) {
            Some((_, Message::Accept { after, entries, .. })) => {
                indexed(*after, entries).any(|it| it == vote)
            }
            _ => leader(step.after).is_some(),
        };
        is_proposed
            && ballot == promised
            && old.ballot(slot) < Some(ballot)
            && slot > step.before.commit
    })
}

pub(super) fn keeps_votes<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (old, log) = (old_log(step), &step.after.log);
    let mut later = old.votes().filter(|(slot, ..)| *slot > log.before());
    later.all(|(slot, ballot, _)| log.ballot(slot) >= Some(ballot))
        && log.before() >= old.before()
        && log.last() >= old.last()
}

/// True if `log` has a vote with `ballot` in every uncommitted slot up to `through`. A server
/// asserts this when it sends `Accepted`.
///
/// The assertion must remain true after a restart, which loses the commit index in memory. A slot
/// therefore counts as committed only up to `log.committed()`, the commit index on disk.
fn covers<C>(log: &Log<C>, through: Slot, ballot: Ballot) -> bool {
    has_run(log, log.committed(), through, ballot)
}

pub(super) fn acknowledges_truthfully<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (log, promised) = (&step.after.log, step.after.promised);
    step.sent().all(|(to, response)| {
        let (proposed, asked) = match current_from(step, to) {
            Some(Message::Accept {
                after,
                entries,
                round,
                ..
            }) => (Some((*after, entries)), Some(round)),
            Some(Message::Install { round, .. }) => (None, Some(round)),
            _ => (None, None),
        };
        match response {
            Message::Accepted { through, round, .. } => {
                let mut votes = proposed.into_iter().flat_map(|it| indexed(it.0, it.1));
                asked == Some(round)
                    && covers(log, *through, promised)
                    && votes.all(|vote| vote.0 <= *through && has_value(log, vote))
            }
            Message::Missing {
                after,
                through,
                round,
                ..
            } => {
                asked == Some(round)
                    && proposed.is_some_and(|it| it.0 == *after && through < after)
                    && covers(log, *through, promised)
            }
            Message::Received { round, .. } => asked == Some(round),
            _ => true,
        }
    })
}

/// Checks that the step makes state durable before it sends a message that reveals that state.
///
/// `Effect::Append` writes a record without syncing the disk. `Effect::Persist` is a forced write:
/// it makes its own record and all earlier records durable.
pub(super) fn forces_first<M: StateMachine>(step: &Step<'_, M>, paxos: &MultiPaxos<M>) -> bool {
    let mut written = match step.input {
        Input::Start(disk) => disk.clone(),
        _ => paxos.durable(step.before),
    };
    let (mut forced, after) = (written.clone(), step.after);
    let are_backed = step.effects.iter().all(|effect| {
        match effect {
            Effect::Append(record) => written.apply(record),
            Effect::Persist(record) => {
                written.apply(record);
                forced = written.clone();
            }
            Effect::ReportDurable(slot) => {
                return has_run(&written.log, after.commit, *slot, after.promised);
            }
            Effect::Send { message, .. } => return is_backed(message, &forced),
            _ => {}
        }
        true
    });
    // A server that takes a snapshot must normally force it to disk, because a candidate may fetch
    // the snapshot. If the server knows a leader, the current ballot has no candidate, so an
    // unforced write is enough.
    let may_be_lazy =
        matches!(step.input, Input::Submit(_)) && after.leader(step.process).is_some();
    let stored = if may_be_lazy { &written } else { &forced };
    are_backed && (forced.promised, &stored.snapshot) == (after.promised, &after.snapshot)
}

fn is_backed<M: StateMachine>(message: &Message<M>, disk: &Durable<M>) -> bool {
    match *message {
        Message::PreVote { .. } => true,
        Message::Accepted {
            ballot, through, ..
        } => disk.promised >= ballot && covers(&disk.log, through, ballot),
        _ => disk.promised >= message.ballot(),
    }
}
