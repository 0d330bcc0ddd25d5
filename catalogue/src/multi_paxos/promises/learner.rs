//! Step properties of a learner: the slots that it commits and the commands that it applies.

use itertools::Itertools;
use quorate::multi_paxos::{self, Message};
use quorate::protocol::Input;
use quorate::replicated_log::{Applied, Chunk, Entry, Output, Register};

use super::candidate::is_elected;
use super::{Step, candidate, current, has_run, indexed, is_quorum, leader, responses};
use crate::raft::application::FORGED;

pub(super) fn commits_safely(step: &Step<'_>, servers: u16) -> bool {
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

pub(super) fn applies_chosen_entries(step: &Step<'_>) -> bool {
    let (before, after) = (step.before, step.after);
    let from = before.commit.max(after.log.before());
    let chosen = || (after.log.votes()).filter(|vote| from < vote.0 && vote.0 <= after.commit);
    let announced = step.outputs().filter_map(|output| match output {
        multi_paxos::Output::Chosen { first, entries } => Some(indexed(first - 1, entries)),
        _ => None,
    });
    let is_answerable = |output: &Output<Register>| match *output {
        Output::Opened { ticket, session } => chosen().any(|(slot, _, entry)| {
            slot == session
                && matches!(entry, Entry::OpenSession { ticket: own, .. } if *own == ticket)
        }),
        Output::Replied { origin, reply } => {
            let (origin, command) = (Some(origin), reply);
            chosen().any(|(.., entry)| *entry == Entry::Command { origin, command })
        }
        _ => true,
    };
    let restored = (after.snapshot.as_ref()).filter(|_| from > before.commit);
    let mut expected = restored.map_or_else(|| before.applied.clone(), |it| contents(&it.chunks));
    // Clients send distinct commands, so a duplicate is a retry and must be applied only once.
    let commands = chosen().filter_map(|(.., entry)| match entry {
        Entry::Command { command, .. } if *command != FORGED => Some(*command),
        _ => None,
    });
    expected.machine.0 = (expected.machine.0.into_iter().chain(commands).unique()).collect();
    let keeps_sessions = expected.sessions.iter().all(|(index, old)| {
        (after.applied.sessions.iter()).any(|it| it.0 == index && it.1.sequence >= old.sequence)
    });
    announced.flatten().eq(chosen())
        && responses(step).all(is_answerable)
        && after.applied.machine == expected.machine
        && keeps_sessions
}

/// The state that a snapshot's chunks describe.
pub(super) fn contents(chunks: &[Chunk<Register>]) -> Applied<Register> {
    let mut applied = Applied::<Register>::default();
    for chunk in chunks {
        match chunk {
            Chunk::Sessions(sessions) => applied.sessions = sessions.clone(),
            Chunk::Machine(command) => applied.machine.0.push(*command),
        }
    }
    applied
}
