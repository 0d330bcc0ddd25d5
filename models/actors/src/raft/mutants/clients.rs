//! Bugs in Raft's reads, sessions, snapshots and transfers. Each needs a scenario.

use std::sync::Arc;

use quorate::protocol::{Effect, ProcessId};
use quorate::raft::{
    Chunk, ClientId, Durable, Index, Log, Message, Output, Rules, Sending, Sessions, State,
    StateMachine, Term,
};
use quorate::replicated_log::is_probe;

use super::{Code, Effects, Mutant, each_sent, leader, unsent};
use crate::mutants::with_constant;
use crate::raft::assertions::names;
use crate::sizes::scenarios as sizes;

const AGREE: &str = "replicas agree";
const CATCHES_UP: &str = "every running member catches up";

pub fn mutants<M: StateMachine>() -> Vec<Mutant<M>> {
    itertools::concat([clients(), snapshots(), transfers()])
}

fn clients<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        with_constant!(Rules, fn confirms(Term, Term) -> bool = true)
            .named(
                "counts-earlier-rounds",
                names::READS,
                "responses from an earlier term confirm a read",
            )
            .at(sizes::LEADS_AGAIN),
        Code::<M>::rewriting(|_, _, mut effects| {
            effects.retain(|it| !matches!(it, Effect::Emit(Output::Refused { .. })));
            effects
        })
        .named(
            "refuses-silently",
            names::REQUESTS,
            "a server does not tell a client that it has rejected its request",
        )
        .at(sizes::RETRIES),
        with_constant!(Rules, fn may_use(ClientId, ClientId) -> bool = true)
            .named(
                "lets-strangers-in",
                "a stranger's command is not applied",
                "any client can use a session that it guesses",
            )
            .at(sizes::STRANGER),
        Code::rewriting(repeats_first_reply)
            .named(
                "repeats-first-reply",
                "linearizable",
                "a session answers every command with its first reply",
            )
            .at(sizes::LATE_RETRIES),
        Code::rewriting(names_the_next_session)
            .named(
                "names-the-next-session",
                names::REPLIES,
                "a client is told the index after that of its new session",
            )
            .at(sizes::EVICTION),
    ]
}

fn snapshots<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        with_constant!(Rules, fn keeps_suffix(Option<Term>, Term) -> bool = true)
            .named(
                "conflict-stays-behind-snapshot",
                names::SNAPSHOTS,
                "a conflicting log survives a snapshot",
            )
            .at(sizes::TWO_SNAPSHOTS),
        Code::rewriting(sends_no_sessions)
            .named(
                "sends-no-sessions",
                AGREE,
                "a leader sends snapshots without client sessions",
            )
            .at(sizes::TWO_SNAPSHOTS),
        Code::recovering(restores_snapshot_alone)
            .named(
                "snapshot-covers-all",
                AGREE,
                "a restart assumes that the snapshot covers the whole log",
            )
            .at(sizes::RETRIES),
        Code::<M>::rewriting(|_, _, effects| {
            unsent(effects, |it| matches!(it, Message::InstallSnapshot { .. }))
        })
        .named(
            "never-sends-snapshots",
            CATCHES_UP,
            "a leader never sends snapshots",
        )
        .at(sizes::LIVE_SNAPSHOTS),
        Code::<M>::rewriting(|_, _, effects| unsent(effects, is_probing))
            .named(
                "never-probes",
                CATCHES_UP,
                "a leader never asks whether a chunk was lost",
            )
            .at(sizes::LIVE_SNAPSHOTS),
        Code::rewriting(resends_without_asking)
            .named(
                "resends-without-asking",
                names::ASKS,
                "a leader resends a chunk at each heartbeat, in place of a probe",
            )
            .at(sizes::PROBED_SNAPSHOT),
    ]
}

fn transfers<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        with_constant!(Rules, fn may_take_over(Index, Index) -> bool = true)
            .named(
                "hands-over-early",
                names::REPLICATES,
                "a leader transfers to a lagging server",
            )
            .at(sizes::TRANSFER),
        Code::rewriting(tells_once)
            .named(
                "hands-over-once",
                names::HANDS_OVER,
                "a leader never resends a lost TimeoutNow",
            )
            .at(sizes::TRANSFER),
        Code::rewriting(compares_with_length)
            .named(
                "transfer-compares-length",
                names::HANDS_OVER,
                "a transfer compares the match index with the log's length",
            )
            .at(sizes::TRANSFER),
        Code::rewriting(asks_as_others_do)
            .named(
                "no-vote-in-transfer",
                names::TAKES_OVER,
                "followers deny votes to the target of a transfer",
            )
            .at(sizes::TRANSFER),
    ]
}

fn repeats_first_reply<M: StateMachine>(
    before: &State<M>,
    _: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    for effect in &mut effects {
        let mut sessions = before.applied.sessions.iter();
        if let Effect::Emit(Output::Replied { origin, reply }) = effect
            && let Some((_, session)) = sessions.find(|(index, _)| *index == origin.session)
            && let Some(earlier) = &session.reply
        {
            reply.clone_from(earlier);
        }
    }
    effects
}

fn names_the_next_session<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    for effect in &mut effects {
        if let Effect::Emit(Output::Opened { session, .. }) = effect {
            *session += 1;
        }
    }
    effects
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

/// The leader sends `TimeoutNow` only in the step in which a target with its whole log is found.
fn tells_once<M: StateMachine>(
    before: &State<M>,
    after: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    let ready_target = |server: &State<M>| {
        let leader = leader(server)?;
        let target = leader.transfer?.to?;
        (leader.progress[target].matched == server.log.last().index).then_some(target)
    };
    let mut effects = unsent(effects, |it| matches!(it, Message::TimeoutNow { .. }));
    if let (None, Some(to)) = (ready_target(before), ready_target(after)) {
        let message = Message::TimeoutNow { term: after.term };
        effects.push(Effect::Send { to, message });
    }
    effects
}

/// After a compaction, a log's length is less than its last index.
fn compares_with_length<M: StateMachine>(
    _: &State<M>,
    after: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    if let Some(leader) = leader(after) {
        let length = after.log.entries().count() as Index;
        effects.retain(|effect| match effect {
            Effect::Send {
                to,
                message: Message::TimeoutNow { .. },
            } => leader.progress[*to].matched == length,
            _ => true,
        });
    }
    effects
}

/// The target sends an ordinary `RequestVote`, which servers that follow the old leader ignore.
fn asks_as_others_do<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::RequestVoteInTransfer { term, last } = *message {
            *message = Message::RequestVote { term, last };
        }
    })
}
