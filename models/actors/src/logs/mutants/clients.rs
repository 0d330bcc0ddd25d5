//! Bugs in reads, sessions and snapshots that tamper with either log in the same way.

use std::collections::VecDeque;
use std::sync::Arc;

use quorate::protocol::{Input, ProcessId};
use quorate::raft::OrMembership;
use quorate::replicated_log::{
    Applied, Chunk, PendingReads, Proposal, Request, SESSIONS_MAX, Sessions, Snapshot, Timer,
};
use quorate::{multi_paxos, raft};

use super::properties::{ADVANCES, AGREE, LINEARIZABLE, ONCE, PANICS, QUORUM, RESPONDS, SESSIONS};
use super::{Machine, MultiPaxos, Raft};
use crate::mutants::{Code, Mutant};
use crate::service::{Log, Versioned};

type Saved = Option<Arc<Snapshot<Machine>>>;

/// The parts of a server that the bugs of both logs change.
pub trait Parts: Log<Machine = Versioned> {
    fn applied(state: &mut Self::State) -> &mut Applied<Machine>;
    fn taken(state: &mut Self::State) -> &mut Saved;
    /// The leader's latest round, if exactly one read is pending.
    fn pending_round(state: &mut Self::State) -> Option<&mut u64>;
    /// A leader's pending reads.
    fn reads(state: &mut Self::State) -> Option<&mut VecDeque<PendingReads<Machine>>>;
    /// The round that a follower echoes, if the message acknowledges entries.
    fn acknowledged_round(message: &Self::Message) -> Option<u64>;
    fn snapshot(disk: &mut Self::Durable) -> &mut Saved;
    fn term(disk: &mut Self::Durable) -> &mut u64;
    /// Makes a leader believe that its whole log is on its disk.
    fn count_log_as_synced(state: &mut Self::State);
}

macro_rules! parts {
    ($log:ty, $protocol:ident, $term:ident, $acknowledgement:ident) => {
        impl Parts for $log {
            fn applied(state: &mut Self::State) -> &mut Applied<Machine> {
                &mut state.applied
            }

            fn taken(state: &mut Self::State) -> &mut Saved {
                &mut state.taken
            }

            fn pending_round(state: &mut Self::State) -> Option<&mut u64> {
                match &mut state.role {
                    $protocol::Role::Leader(it) if it.reads.len() == 1 => Some(&mut it.round),
                    _ => None,
                }
            }

            fn reads(state: &mut Self::State) -> Option<&mut VecDeque<PendingReads<Machine>>> {
                match &mut state.role {
                    $protocol::Role::Leader(leader) => Some(&mut leader.reads),
                    _ => None,
                }
            }

            fn acknowledged_round(message: &Self::Message) -> Option<u64> {
                match message {
                    $protocol::Message::$acknowledgement { round, .. } => Some(*round),
                    _ => None,
                }
            }

            fn snapshot(disk: &mut Self::Durable) -> &mut Saved {
                &mut disk.snapshot
            }

            fn term(disk: &mut Self::Durable) -> &mut u64 {
                &mut disk.$term
            }

            fn count_log_as_synced(state: &mut Self::State) {
                let last = Self::view(ProcessId(0), state).last;
                if let $protocol::Role::Leader(leader) = &mut state.role {
                    leader.durable = last;
                }
            }
        }
    };
}
parts!(Raft<Machine>, raft, term, Appended);
parts!(MultiPaxos<Machine>, multi_paxos, promised, Accepted);

/// After etcd#21399, where a retried read reused its id.
fn reuses_round<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let (Input::Submit(Request::Read(_)), Some(round)) = (input, L::pending_round(state)) {
        *round -= 1;
    }
}

/// A leader's pending reads, if `input` acknowledges entries and echoes no new round.
fn waiting_reads<'a, L: Parts>(
    state: &'a L::State,
    input: &Input<L>,
) -> Option<&'a VecDeque<PendingReads<Machine>>> {
    let Input::Receive { from, message } = input else {
        return None;
    };
    let leader = L::view(ProcessId(0), state).leader?;
    let is_old = L::acknowledged_round(message)? <= leader.progress[*from].round;
    is_old.then_some(leader.pending_reads)
}

/// The step cannot answer the reads, and [`restore_reads`] puts them back after it.
fn hide_reads<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if waiting_reads(state, input).is_some()
        && let Some(reads) = L::reads(state)
    {
        reads.clear();
    }
}

fn restore_reads<L: Parts>(before: &L::State, input: &Input<L>, after: &mut L::State) {
    if let (Some(hidden), Some(reads)) = (waiting_reads(before, input), L::reads(after)) {
        reads.clone_from(hidden);
    }
}

/// After apache/ratis#915, where a retry was applied again once its cache entry had expired.
fn reopens_session<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    let sessions = &mut L::applied(state).sessions;
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [Proposal::Command { origin, .. }] = proposals[..]
        && let Some(origin) = origin
        && sessions.iter().all(|(id, _)| id != origin.session)
    {
        sessions.open(origin.session, origin.client, SESSIONS_MAX);
    }
}

fn opens_session_early<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    let is_recovering = {
        let server = L::view(ProcessId(0), state);
        server.leader.is_some_and(|it| server.commit < it.inherited)
    };
    if is_recovering {
        reopens_session(state, input);
    }
}

fn ignores_applied_retries<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    let mut sessions = L::applied(state).sessions.iter();
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [Proposal::Command { origin, .. }] = proposals[..]
        && let Some(origin) = origin
        && sessions.any(|(id, it)| id == origin.session && it.sequence == origin.sequence)
    {
        proposals.clear();
    }
}

fn restores_no_sessions<L: Parts>(_: &mut L::State, input: &mut Input<L>) {
    if let Input::Start(disk) = input
        && let Some(snapshot) = L::snapshot(disk)
    {
        Arc::make_mut(snapshot).chunks[0] = Chunk::Sessions(Sessions::default());
    }
}

fn evicts_early<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [Proposal::OpenSession { .. }] = proposals[..]
    {
        L::applied(state).sessions = Sessions::default();
    }
}

fn lowers_term<L: Parts>(_: &mut L::State, input: &mut Input<L>) {
    if let Input::Start(disk) = input
        && let Some(snapshot) = L::snapshot(disk)
    {
        *L::term(disk) = snapshot.last.term;
    }
}

fn omits_first_chunk<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let (Input::Submit(Request::Compact), Some(taken)) = (input, L::taken(state)) {
        Arc::make_mut(taken).chunks.remove(0);
    }
}

fn swaps_batched_commands<L: Parts>(_: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [
            Proposal::Command { command: first, .. },
            Proposal::Command {
                command: second, ..
            },
        ] = &mut proposals[..]
    {
        std::mem::swap(first, second);
    }
}

/// The leader compares a command's sequence number with that of the oldest session.
fn confuses_sessions<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [
            Proposal::Command {
                origin: Some(origin),
                command,
            },
        ] = &mut proposals[..]
        && let Some((id, oldest)) = L::applied(state).sessions.iter().next()
        && id != origin.session
        && oldest.sequence == origin.sequence
        && let OrMembership::Machine(tagged) = command
        && let Some(OrMembership::Machine(cached)) = &oldest.reply
    {
        tagged.command = cached.value();
    }
}

fn compaction_counts_as_a_sync<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Compact) = input {
        L::count_log_as_synced(state);
    }
}

/// The timeout becomes a request without any effect, so the timer is not set again either.
fn campaigns_once<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Timeout(Timer::Election) = input
        && L::view(ProcessId(0), state).is_candidate
    {
        *input = Input::Submit(Request::Propose(Vec::new()));
    }
}

/// The mutants that tamper with either log in the same way.
pub fn all<L: Parts>() -> Vec<Mutant<L, L::Rules>>
where
    Code<L, L::Rules>: Default,
{
    vec![
        Code::tampering(reuses_round::<L>)
            .named(
                "reuses-a-read-round",
                LINEARIZABLE,
                "a read joins the round of a pending read, so late responses confirm it",
            )
            .at("two-reads"),
        Code::tampering(hide_reads::<L>)
            .with_amend(restore_reads::<L>)
            .named(
                "commits-without-answering",
                "a commit answers confirmed reads",
                "a new leader leaves a confirmed read unanswered when its commit index advances",
            )
            .at("reads"),
        Code::tampering(ignores_applied_retries::<L>)
            .named(
                "ignores-applied-retries",
                RESPONDS,
                "a leader drops the retry of an applied command, and sends no cached reply",
            )
            .at("reads+liveness"),
        Code::tampering(campaigns_once::<L>)
            .named(
                "campaigns-once",
                RESPONDS,
                "a candidate whose election has failed never begins another",
            )
            .at("elections+liveness"),
        Code::tampering(reopens_session::<L>)
            .named(
                "reopens-evicted-sessions",
                ONCE,
                "a command revives its evicted session, without the cached reply",
            )
            .at("evicted-retry"),
        Code::tampering(opens_session_early::<L>)
            .named(
                "opens-sessions-early",
                AGREE,
                "a new leader opens a command's session before it has applied that session's entry",
            )
            .at("new-session"),
        Code::tampering(evicts_early::<L>)
            .named(
                "evicts-early",
                SESSIONS,
                "a leader evicts sessions when a client asks for one, before that commits",
            )
            .at("eviction"),
        Code::tampering(restores_no_sessions::<L>)
            .named(
                "restores-no-sessions",
                SESSIONS,
                "a restart loses the snapshot's sessions",
            )
            .at("retries"),
        Code::tampering(lowers_term::<L>)
            .named(
                "snapshot-lowers-term",
                ADVANCES,
                "loading a snapshot sets the term or ballot to that of the snapshot",
            )
            .at("snapshots"),
        Code::tampering(omits_first_chunk::<L>)
            .named(
                "omits-a-chunk",
                PANICS,
                "a server saves its snapshot without the first chunk",
            )
            .at("two-snapshots"),
        Code::checkpointing(|records| _ = records.pop())
            .named(
                "checkpoint-omits-a-record",
                PANICS,
                "a checkpoint lacks its last record",
            )
            .at("retries"),
        Code::tampering(swaps_batched_commands::<L>)
            .named(
                "swaps-batched-commands",
                LINEARIZABLE,
                "the two commands of one request are logged under each other's session",
            )
            .at("reads+batches"),
        Code::tampering(confuses_sessions::<L>)
            .named(
                "confuses-sessions",
                LINEARIZABLE,
                "a leader takes a command for the retry of another client's, and logs that one",
            )
            .at("two-writers"),
        Code::tampering(compaction_counts_as_a_sync::<L>)
            .named(
                "compaction-counts-as-a-sync",
                QUORUM,
                "a leader that compacts its log counts its unsynced entries as synced",
            )
            .at("unsynced-snapshots"),
    ]
}
