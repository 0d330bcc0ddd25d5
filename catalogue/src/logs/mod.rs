//! The properties and coverage checks that the Raft and Multi-Paxos models share.
//!
//! This module accesses the servers of either protocol through [`Replica`].

use std::collections::VecDeque;
use std::sync::Arc;

use quorate::protocol::{PerProcess, ProcessId, ProcessSet, Protocol};
use quorate::replicated_log::{
    Applied, Entry, Index, Installing, Output, PendingReads, Progress, Register, Request, Snapshot,
    StateMachine, Term, Transfer,
};
use quorate::{multi_paxos, raft};
use quorate_system::Process;

pub(crate) mod features;
pub(crate) mod goals;
pub(crate) mod queues;
pub(crate) mod situations;

/// A replicated-log protocol whose state machine is a [`Register`].
pub(crate) trait AnyLog:
    Protocol<State: LogState<Register>, Request = Request<Register>, Output: Into<Output<Register>>>
    + 'static
{
}
impl<P> AnyLog for P where
    P: Protocol<
            State: LogState<Register>,
            Request = Request<Register>,
            Output: Into<Output<Register>>,
        > + 'static
{
}

/// The part of a server's state that Raft and Multi-Paxos have in common.
pub(crate) struct Replica<'a, M: StateMachine> {
    /// The current term in Raft, or the promised ballot in Multi-Paxos.
    pub term: Term,
    /// The log index just before the first log entry that is still in memory.
    pub begin: Index,
    /// The last index that the snapshot covers.
    pub compacted: Index,
    /// The commit index on disk.
    pub marked: Index,
    pub commit: Index,
    pub last: Index,
    pub applied: &'a Applied<M>,
    pub snapshot: &'a Option<Arc<Snapshot<M>>>,
    pub taken: &'a Option<Arc<Snapshot<M>>>,
    pub installing: Option<&'a Installing<M>>,
    pub is_pre_candidate: bool,
    pub leading: Option<Leading<'a, M>>,
}

/// The state that a [`Replica`] has only while it is the leader.
pub(crate) struct Leading<'a, M: StateMachine> {
    pub progress: &'a PerProcess<Progress<M>>,
    pub reads: &'a VecDeque<PendingReads<M>>,
    pub heard: ProcessSet,
    pub transfer: Option<Transfer>,
}

impl<'a, M: StateMachine> Replica<'a, M> {
    /// The replication progress of each server. Empty unless this server is the leader.
    pub fn progress(&self) -> impl Iterator<Item = &'a Progress<M>> + use<'a, M> {
        self.leading
            .as_ref()
            .map(|it| it.progress)
            .into_iter()
            .flatten()
    }

    pub fn pending_reads(&self) -> usize {
        let all = self.leading.iter().flat_map(|it| it.reads);
        all.map(|pending| pending.reads.len()).sum()
    }

    pub fn is_transferring(&self) -> bool {
        (self.leading.as_ref()).is_some_and(|it| it.transfer.is_some())
    }
}

/// The state of a Raft or Multi-Paxos server.
pub(crate) trait LogState<M: StateMachine> {
    fn replica(&self) -> Replica<'_, M>;

    /// The current leader according to server `me`. The leader may be `me`.
    fn known_leader(&self, me: ProcessId) -> Option<ProcessId>;

    /// The log entries that the snapshot does not cover.
    fn entries(&self) -> Vec<&Entry<M::Command>>;
}

/// The state of `server`, or `None` if it is down.
fn replica<P: AnyLog>(server: &Process<P>) -> Option<Replica<'_, Register>> {
    server.state().map(LogState::replica)
}

impl<M: StateMachine> LogState<M> for raft::State<M> {
    fn replica(&self) -> Replica<'_, M> {
        Replica {
            term: self.term,
            begin: self.log.begin().index,
            compacted: self.log.before().index,
            marked: self.log.committed(),
            commit: self.commit,
            last: self.log.last().index,
            applied: &self.applied,
            snapshot: &self.snapshot,
            taken: &self.taken,
            installing: self.installing.as_ref(),
            is_pre_candidate: matches!(self.role, raft::Role::PreCandidate { .. }),
            leading: match &self.role {
                raft::Role::Leader(it) => Some(Leading {
                    progress: &it.progress,
                    reads: &it.reads,
                    heard: it.heard,
                    transfer: it.transfer,
                }),
                _ => None,
            },
        }
    }

    fn known_leader(&self, me: ProcessId) -> Option<ProcessId> {
        self.leader(me)
    }

    fn entries(&self) -> Vec<&Entry<M::Command>> {
        self.log.entries().map(|(_, entry)| entry).collect()
    }
}

impl<M: StateMachine> LogState<M> for multi_paxos::State<M> {
    fn replica(&self) -> Replica<'_, M> {
        Replica {
            term: self.promised,
            begin: self.log.begin(),
            compacted: self.log.before(),
            marked: self.log.committed(),
            commit: self.commit,
            last: self.log.last(),
            applied: &self.applied,
            snapshot: &self.snapshot,
            taken: &self.taken,
            installing: self.installing.as_ref().map(|(_, chunks)| chunks),
            is_pre_candidate: matches!(self.role, multi_paxos::Role::PreCandidate(_)),
            leading: match &self.role {
                multi_paxos::Role::Leader(it) => Some(Leading {
                    progress: &it.progress,
                    reads: &it.reads,
                    heard: it.heard,
                    transfer: it.transfer,
                }),
                _ => None,
            },
        }
    }

    fn known_leader(&self, me: ProcessId) -> Option<ProcessId> {
        self.leader(me)
    }

    fn entries(&self) -> Vec<&Entry<M::Command>> {
        self.log.votes().map(|(_, _, entry)| entry).collect()
    }
}
