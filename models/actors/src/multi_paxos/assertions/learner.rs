//! Assertions about a learner: the slots that it commits and the commands that it applies.

use quorate::multi_paxos::{self, Message, Slot};
use quorate::protocol::Input;
use quorate::replicated_log::{Chunk, Entry, Origin, Output, Session, StateMachine};

use super::candidate::is_elected;
use super::{Step, candidate, current, has_run, indexed, is_quorum, leader, responses};

pub(super) fn commits_safely<M: StateMachine>(step: &Step<'_, M>, servers: u16) -> bool {
    let (old, new, log) = (step.before.commit, step.after.commit, &step.after.log);
    let ballot = step.after.promised;
    let is_chosen = || match (step.input, current(step)) {
        (Input::Start(disk), _) => new == disk.log.committed(),
        _ if is_elected(step) => {
            is_quorum(servers, |it| candidate::reported(step, it).shared >= new)
        }
        _ if leader(step.after).is_some() => {
            has_run(log, old, new, ballot)
                && is_quorum(servers, |it| leader::reported(step, it).0 >= new)
        }
        (_, Some((_, Message::Accept { commit, .. } | Message::Commit { commit, .. }))) => {
            new <= *commit && has_run(log, old, new, ballot)
        }
        (_, Some((_, Message::Learn { chosen, .. }))) => (old + 1..=new).all(|slot| {
            let is_named = slot > chosen.after && log.ballot(slot) == Some(chosen.ballot);
            slot <= chosen.through && (is_named || log.ballot(slot) == Some(ballot))
        }),
        (_, Some((_, Message::Install { part, .. } | Message::Compacted { part, .. }))) => {
            new == part.last.index && new == log.before()
        }
        _ => false,
    };
    (log.before()..=new).contains(&log.committed()) && (new == old || new > old && is_chosen())
}

pub(super) fn applies_chosen_entries<M: StateMachine>(step: &Step<'_, M>) -> bool {
    let (before, after) = (step.before, step.after);
    let from = before.commit.max(after.log.before());
    let chosen = || (after.log.votes()).filter(|vote| from < vote.0 && vote.0 <= after.commit);
    let announced = step.outputs().filter_map(|output| match output {
        multi_paxos::Output::Chosen { first, entries } => Some(indexed(first - 1, entries)),
        _ => None,
    });
    let is_answerable = |output: &Output<M>| {
        match *output {
        Output::Opened { ticket, session } => chosen().any(|(slot, _, entry)| {
            slot == session
                && matches!(entry, Entry::OpenSession { ticket: own, .. } if *own == ticket)
        }),
        Output::Replied { origin, .. } | Output::Ended { origin } => chosen().any(
            |(.., entry)| matches!(entry, Entry::Command { origin: Some(own), .. } if *own == origin),
        ),
        _ => true,
    }
    };
    announced.flatten().eq(chosen())
        && responses(step).all(is_answerable)
        && applies_only_new_commands(step, from)
}

/// Checks the sessions against the entries after the slot `from` that the step commits. The machine
/// may change only if one of them is neither a retry nor a stranger's command.
///
/// This calls no method of the machine, so a faulty machine is not blamed on the protocol. The
/// invariants of the service check the machine's contents.
fn applies_only_new_commands<M: StateMachine>(step: &Step<'_, M>, from: Slot) -> bool {
    let (before, after) = (&step.before.applied, &step.after.applied);
    if step.after.commit == step.before.commit {
        return after == before;
    }
    let restored = (step.after.snapshot.as_ref()).filter(|_| from > step.before.commit);
    let sessions = match restored.and_then(|it| it.chunks.first()) {
        Some(Chunk::Sessions(sessions)) => sessions,
        _ => &before.sessions,
    };
    let mut expected: Vec<Origin> = sessions.iter().map(last_origin).collect();
    let mut may_change_machine = restored.is_some();
    let mut may_evict = false;
    let committed = from + 1..=step.after.commit;
    for (slot, _, entry) in step
        .after
        .log
        .votes()
        .filter(|it| committed.contains(&it.0))
    {
        match *entry {
            Entry::OpenSession { client, .. } => {
                may_evict = true;
                expected.push(Origin {
                    client,
                    session: slot,
                    sequence: 0,
                });
            }
            Entry::Command {
                origin: Some(origin),
                ..
            } => {
                if let Some(last) = expected.iter_mut().find(|it| it.session == origin.session)
                    && last.client == origin.client
                    && last.sequence < origin.sequence
                {
                    *last = origin;
                    may_change_machine = true;
                }
            }
            Entry::Command { origin: None, .. } => may_change_machine = true,
            _ => {}
        }
    }
    let open: Vec<Origin> = after.sessions.iter().map(last_origin).collect();
    open.iter().all(|it| expected.contains(it))
        && (may_evict || open.len() == expected.len())
        && (may_change_machine || after.machine == before.machine)
}

/// The origin of the last command that a session has applied.
fn last_origin<R>((session, state): (Slot, &Session<R>)) -> Origin {
    Origin {
        client: state.client,
        session,
        sequence: state.sequence,
    }
}
