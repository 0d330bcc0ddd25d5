//! Bugs in Raft's snapshots.

use std::sync::Arc;

use quorate::protocol::{Effect, Input, ProcessId};
use quorate::raft::{
    Chunk, Durable, Log, Message, OrMembership, Rules, Sending, Sessions, State, StateMachine, Term,
};
use quorate::replicated_log::is_probe;
use quorate_actors::logs::alarms::NO_ALARM;
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::{AGREE, CATCHES_UP, QUORUM};
use quorate_actors::logs::mutants::summaries::{IDLES, NEW_SESSIONS, RESTARTS_LOG};
use quorate_actors::{with_constant, with_rule};

use super::super::assertions::names;
use super::{AnyLogWillDo, Bug, Effects, Mutants, Raft, each_sent, leader, unsent};

/// The bugs that need no particular state machine.
pub fn on_any_machine<M: StateMachine>() -> Mutants<M> {
    vec![
        with_constant!(Rules, fn keeps_suffix(Option<Term>, Term) -> bool = true)
            .named(
                "conflict-stays-behind-snapshot",
                names::SNAPSHOTS,
                "a conflicting log survives a snapshot",
            )
            .at("two-snapshots"),
        with_rule!(
            Rules,
            fn keeps_suffix(&self, own: Option<Term>, _: Term) -> bool {
                own.is_some()
            }
        )
        .named(
            "long-log-stays-behind-snapshot",
            names::SNAPSHOTS,
            "a conflicting log survives a snapshot if it reaches the snapshot's end",
        )
        .at("conflicting-snapshot"),
        Bug::rewriting(sends_no_sessions)
            .named(
                "sends-no-sessions",
                AGREE,
                "a leader sends snapshots without client sessions",
            )
            .at("two-snapshots"),
        Bug::recovering(restores_snapshot_alone)
            .named(
                "snapshot-covers-all",
                AGREE,
                "a restart assumes that the snapshot covers the whole log",
            )
            .at("retries"),
        Bug::<M>::rewriting(|_, _, effects| {
            unsent(effects, |it| matches!(it, Message::InstallSnapshot { .. }))
        })
        .named(
            "never-sends-snapshots",
            CATCHES_UP,
            "a leader never sends snapshots",
        )
        .at("live-snapshots"),
        Bug::<M>::rewriting(|_, _, effects| unsent(effects, is_probing))
            .named(
                "never-probes",
                CATCHES_UP,
                "a leader never asks whether a chunk was lost",
            )
            .at("live-snapshots"),
        Bug::rewriting(resends_without_asking)
            .named(
                "resends-without-asking",
                names::ASKS,
                "a leader resends a chunk at each heartbeat, in place of a probe",
            )
            .at("probed-snapshot"),
        Bug::<M>::overriding(AnyLogWillDo::RULE, &AnyLogWillDo)
            .named(
                "any-log-will-do",
                "State Machine Safety",
                "a voter skips the comparison of logs",
            )
            .at("snapshots"),
    ]
}

/// The bugs for the state machine of the models with clients.
pub fn on_clients_machine() -> Mutants<Machine> {
    vec![
        with_constant!(Rules, fn knows_session_at(u64, u64) -> bool = true)
            .named("stops-at-a-later-snapshot", NO_ALARM, NEW_SESSIONS)
            .at("snapshots"),
        Bug::<Machine>::tampering(idles)
            .named("idles-after-compaction", CATCHES_UP, IDLES)
            .at("live-snapshots"),
        Bug::<Machine>::tampering(restarts_log)
            .named("restarts-its-log", QUORUM, RESTARTS_LOG)
            .at("late-messages"),
        Bug::<Machine>::tampering(keeps_old_membership)
            .named(
                "keeps-old-membership",
                AGREE,
                "a server's membership survives the installation of a snapshot",
            )
            .at("membership"),
    ]
}

fn sends_no_sessions<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::InstallSnapshot { chunk, .. } = message
            && let Chunk::Sessions(sessions) = chunk
        {
            *sessions = Sessions::default();
        }
    })
}

/// Recovery drops the entries after the snapshot, and relabels the snapshot as if it included them.
fn restores_snapshot_alone<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    let last = disk.log.last();
    if let Some(snapshot) = &mut disk.snapshot {
        Arc::make_mut(snapshot).last = last;
        disk.log = Log::after(last);
    }
}

fn is_probing<M: StateMachine>(message: &Message<M>) -> bool {
    matches!(message, Message::AppendEntries { previous, .. } if is_probe(previous.index))
}

fn resends_without_asking<M: StateMachine>(
    _: &State<M>,
    after: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    for effect in &mut effects {
        if let (Effect::Send { to, message }, Some(leader)) = (effect, leader(after))
            && let Sending::Snapshot(sent) = &leader.progress[*to].sending
            && matches!(message, Message::AppendEntries { .. })
            && let Some(part) = sent.snapshot.part(sent.received)
        {
            *message = Message::InstallSnapshot {
                term: after.term,
                last: part.last,
                number: part.number,
                chunks: part.chunks,
                chunk: part.chunk,
                round: leader.round,
            };
        }
    }
    effects
}

fn restarts_log(server: &mut State<Machine>, input: &mut Input<Raft<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::AppendEntries { term, previous, .. } = message
        && *term == server.term
        && previous.index == 0
    {
        server.log.truncate(server.log.before().index);
    }
}

fn idles(server: &mut State<Machine>, input: &mut Input<Raft<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::NotAppended { .. } = message
        && server.log.before() == server.log.last()
    {
        // Every server ignores this message.
        *message = Message::StaleTerm { term: 0 };
    }
}

/// After openraft#1808.
fn keeps_old_membership(server: &mut State<Machine>, input: &mut Input<Raft<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::InstallSnapshot { chunk, .. } = message
        && let Chunk::Machine(OrMembership::Membership(new)) = chunk
    {
        *new = server.members(new.voters).latest;
    }
}
