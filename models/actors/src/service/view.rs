//! The parts of a server's state that Raft and Multi-Paxos have in common. For Multi-Paxos, read
//! *ballot* for *term* and *slot* for *index*.

use std::collections::VecDeque;

use derive_where::derive_where;
use quorate::protocol::{PerProcess, ProcessId, ProcessSet};
use quorate::raft::OrMembership;
use quorate::replicated_log::{
    Applied, Chunk, Index, Membership, PendingReads, Position, Progress, Snapshot, Stage,
    StateMachine, Term, Ticket,
};

use super::machine::{Audited, Entry, Machine, Replicated, membership_in, ticket_of};

#[derive_where(Clone, Debug)]
#[doc(hidden)]
pub struct View<'a, M: Machine> {
    pub id: ProcessId,
    pub term: Term,
    pub is_pre_candidate: bool,
    pub is_candidate: bool,
    pub leader: Option<Leader<'a, M>>,
    pub snapshot: Option<&'a Snapshot<Replicated<M>>>,
    /// The end of a snapshot that the server has taken, but not yet used to compact its log.
    pub taken: Option<Position>,
    /// The entries after the snapshot.
    pub entries: Vec<(Position, &'a Entry<M>)>,
    pub last: Index,
    pub commit: Index,
    pub applied: &'a Applied<Replicated<M>>,
}

#[derive_where(Clone, Copy, Debug)]
pub struct Leader<'a, M: Machine> {
    /// The index of the last entry that comes from an earlier leader.
    pub inherited: Index,
    /// Whether the timer of a lease is running.
    pub has_lease: bool,
    pub progress: &'a PerProcess<Progress<Replicated<M>>>,
    pub reads_begun: u64,
    pub pending_reads: &'a VecDeque<PendingReads<Replicated<M>>>,
    pub is_transferring: bool,
    /// The followers that CheckQuorum has noted as responding.
    pub heard: ProcessSet,
    /// The number of consecutive heartbeats without responses from a quorum.
    pub unanswered: u16,
}

impl<M: Machine> View<'_, M> {
    pub(crate) fn audited(&self) -> &Audited<M> {
        &self.applied.machine.machine
    }

    /// The index at which the snapshot ends.
    pub(crate) fn compacted(&self) -> Index {
        self.snapshot.map_or(0, |snapshot| snapshot.last.index)
    }

    pub(crate) fn last_entry_term(&self) -> Term {
        match self.entries.last() {
            Some((position, _)) => position.term,
            None => self.snapshot.map_or(0, |snapshot| snapshot.last.term),
        }
    }

    pub(crate) fn chunks(&self) -> &[Chunk<Replicated<M>>] {
        self.snapshot.map_or(&[], |snapshot| &snapshot.chunks)
    }

    /// The machine in the snapshot.
    pub(crate) fn compacted_machine(&self) -> Replicated<M> {
        let mut own = Vec::new();
        for chunk in self.chunks() {
            if let Chunk::Machine(chunk) = chunk {
                own.push(chunk.clone());
            }
        }
        Replicated::restore(&own).unwrap_or_default()
    }

    /// The committed entries after the snapshot.
    pub(crate) fn committed(&self) -> impl Iterator<Item = (Position, &Entry<M>)> {
        let entries = self.entries.iter().copied();
        entries.take_while(|(position, _)| position.index <= self.commit)
    }

    pub(crate) fn pending_reads(&self) -> usize {
        let rounds = self.leader.iter().flat_map(|it| it.pending_reads);
        rounds.map(|it| it.reads.len()).sum()
    }

    pub(crate) fn has_committed_in_term(&self) -> bool {
        self.committed()
            .any(|(position, _)| position.term == self.term)
    }

    /// How often a request is in the log. A snapshot that has applied it counts once.
    pub(crate) fn copies(&self, ticket: Ticket) -> usize {
        let tickets = self.entries.iter().map(|(_, entry)| ticket_of::<M>(entry));
        let logged = tickets.filter(|it| *it == Some(ticket)).count();
        let is_compacted = self.compacted_machine().machine.tickets.contains(ticket);
        logged + usize::from(is_compacted)
    }

    /// The last membership in the snapshot or in the entries up to `index`. `None` stands for the
    /// first voters.
    pub(crate) fn membership_at(&self, index: Index) -> Option<Membership> {
        let entries = self
            .entries
            .iter()
            .filter(|(position, _)| position.index <= index);
        let logged = entries
            .rev()
            .find_map(|(_, entry)| membership_in::<M>(entry));
        logged.or_else(|| {
            self.chunks().iter().find_map(|chunk| match chunk {
                Chunk::Machine(OrMembership::Membership(membership)) => Some(*membership),
                _ => None,
            })
        })
    }
}

/// Whether a membership change is complete.
pub fn is_replaced<M: Machine>(server: &View<'_, M>) -> bool {
    let committed = server.applied.machine.membership;
    committed.is_some_and(|it| it.stage == Stage::Stable)
}
