//! The replicated logs on which the service can run.

use std::any::Any;
use std::sync::Arc;

use quorate::protocol::{DiskState, ProcessId};
use quorate::replicated_log::{Entries, Entry, Index, Timer};
use quorate::timing::{Durations, LogTimeouts, Timeouts};
use quorate::{multi_paxos, raft};

use super::view::Leadership;
use super::{Machine, View, wire};
use crate::storage::{self, Version1Log};
use crate::transport::Wire;

type RecordOf<D> = <D as DiskState>::Record;

/// The state of a Raft or Multi-Paxos server.
pub trait Log<M: Machine> {
    type Message;
    type Durable: DiskState;

    /// The names of four gauges: whether the node is the leader, its term or ballot, its commit
    /// index and its last index.
    const GAUGES: [&'static str; 4];

    /// Returns a protocol-independent view of this state. `me` is the server's own id.
    fn view(&self, me: ProcessId) -> View<'_, M>;

    /// The total size in bytes of the committed entries from index `after + 1` onwards.
    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<M::Command>) -> usize) -> usize;

    /// The number of entries that the current leader has yet to commit.
    fn uncommitted(&self) -> u64;

    /// Returns a handle that keeps the log's entries alive, so that another thread can free them.
    fn share_log(&self) -> Box<dyn Any + Send>;

    /// If a snapshot has been taken but has not replaced the log yet, returns the record that stores
    /// it, and the durable state after that record.
    fn compaction(&self) -> Option<(RecordOf<Self::Durable>, Self::Durable)>;

    /// Whether a message only announces the commit index. Such a message can be delayed, because
    /// the next message with entries also carries that index.
    fn is_commit_notice(message: &Self::Message) -> bool;

    /// The range from which the duration of `timer` is drawn when it is set in this state.
    fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations;

    /// The transport's options for this protocol's messages, such as how to derive keep-alives.
    fn wire() -> Wire<Self::Message>;

    /// For a leader's heartbeat, entries or snapshot chunk, returns a keep-alive that can replace the
    /// message, and whether the message carries values to store.
    fn replication(message: &Self::Message) -> Option<(Self::Message, bool)>;

    /// Converts a log from version 1 of the record format.
    fn migrate(log: Version1Log) -> Result<Vec<RecordOf<Self::Durable>>, storage::Error>;
}

fn has_values<M: Machine>(entries: &Entries<M::Command>) -> bool {
    let mut entries = entries.batches().flat_map(|batch| batch.iter());
    entries.any(|entry| {
        matches!(entry, Entry::Command { command, .. } if M::stores_a_value(command) && !M::concerns_members(command))
    })
}

impl<M: Machine> Log<M> for raft::State<M> {
    type Message = raft::Message<M>;
    type Durable = raft::Durable<M>;

    const GAUGES: [&'static str; 4] = [
        "quorate_raft_leads",
        "quorate_raft_term",
        "quorate_raft_commit_index",
        "quorate_raft_last_index",
    ];

    #[inline]
    fn view(&self, me: ProcessId) -> View<'_, M> {
        use raft::Role;
        View {
            epoch: self.term,
            leader: self.leader(me),
            leadership: match &self.role {
                Role::Leader(leader) => Some(Leadership {
                    progress: &leader.progress,
                    unanswered: leader.unanswered,
                    heard: leader.heard,
                    transfer: leader.transfer,
                }),
                _ => None,
            },
            campaigns: matches!(
                self.role,
                Role::PreCandidate { .. } | Role::Candidate { .. }
            ),
            commit: self.commit,
            last: self.log.last().index,
            is_current: self.log.term(self.commit) == Some(self.term),
            applied: &self.applied,
            snapshot: self.snapshot.as_deref(),
            taken: self.taken.as_ref(),
        }
    }

    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<M::Command>) -> usize) -> usize {
        self.log.bytes(after, self.commit, size)
    }

    fn uncommitted(&self) -> u64 {
        self.log.last().index - self.commit
    }

    fn share_log(&self) -> Box<dyn Any + Send> {
        Box::new(self.log.clone())
    }

    fn compaction(&self) -> Option<(raft::Record<M>, Self::Durable)> {
        let snapshot = self.taken.as_ref()?;
        let record = raft::Record::Snapshot {
            snapshot: Arc::clone(snapshot),
            keeps_suffix: true,
        };
        Some((record, self.durable_with(snapshot)))
    }

    fn is_commit_notice(message: &Self::Message) -> bool {
        matches!(message, raft::Message::Commit { .. })
    }

    fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations {
        timeouts.range(self, timer)
    }

    fn wire() -> Wire<Self::Message> {
        Wire {
            keep_alive: Some(wire::raft_keep_alive),
            ..Wire::default()
        }
    }

    fn replication(message: &Self::Message) -> Option<(Self::Message, bool)> {
        let has_values = match message {
            raft::Message::AppendEntries { entries, .. } => has_values::<M>(entries),
            raft::Message::InstallSnapshot { .. } => true,
            _ => return None,
        };
        Some((message.keep_alive()?, has_values))
    }

    fn migrate(log: Version1Log) -> Result<Vec<raft::Record<M>>, storage::Error> {
        M::migrate(log)
    }
}

impl<M: Machine> Log<M> for multi_paxos::State<M> {
    type Message = multi_paxos::Message<M>;
    type Durable = multi_paxos::Durable<M>;

    const GAUGES: [&'static str; 4] = [
        "quorate_multi_paxos_leads",
        "quorate_multi_paxos_ballot",
        "quorate_multi_paxos_commit_index",
        "quorate_multi_paxos_last_index",
    ];

    #[inline]
    fn view(&self, me: ProcessId) -> View<'_, M> {
        use multi_paxos::Role;
        View {
            epoch: self.promised,
            leader: self.leader(me),
            leadership: match &self.role {
                Role::Leader(leader) => Some(Leadership {
                    progress: &leader.progress,
                    unanswered: leader.unanswered,
                    heard: leader.heard,
                    transfer: leader.transfer,
                }),
                _ => None,
            },
            campaigns: matches!(self.role, Role::PreCandidate(_) | Role::Candidate(_)),
            commit: self.commit,
            last: self.log.last(),
            is_current: match &self.role {
                Role::Leader(leader) => self.commit >= leader.recovered,
                _ => self.leader(me).is_some() && self.installing.is_none(),
            },
            applied: &self.applied,
            snapshot: self.snapshot.as_deref(),
            taken: self.taken.as_ref(),
        }
    }

    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<M::Command>) -> usize) -> usize {
        self.log.bytes(after, self.commit, size)
    }

    fn share_log(&self) -> Box<dyn Any + Send> {
        Box::new(self.log.clone())
    }

    /// Counts only the slots with a vote in the current ballot. A follower may also hold older
    /// votes beyond the end of the leader's log. Those slots stay uncommitted until the leader
    /// fills them with new commands.
    fn uncommitted(&self) -> u64 {
        let slots = self.commit + 1..=self.log.last();
        slots
            .filter(|slot| self.log.ballot(*slot) == Some(self.promised))
            .count() as u64
    }

    fn compaction(&self) -> Option<(multi_paxos::Record<M>, Self::Durable)> {
        let snapshot = self.taken.as_ref()?;
        let record = multi_paxos::Record::Snapshot(Arc::clone(snapshot));
        Some((record, self.durable_with(snapshot)))
    }

    fn is_commit_notice(message: &Self::Message) -> bool {
        matches!(message, multi_paxos::Message::Commit { .. })
    }

    fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations {
        timeouts.range(self, timer)
    }

    fn wire() -> Wire<Self::Message> {
        Wire {
            keep_alive: Some(wire::multi_paxos_keep_alive),
            ..Wire::default()
        }
    }

    fn replication(message: &Self::Message) -> Option<(Self::Message, bool)> {
        let has_values = match message {
            // The node does not store such a value.
            _ if message.resent_value().is_some() => return None,
            multi_paxos::Message::Accept { entries, .. } => has_values::<M>(entries),
            multi_paxos::Message::Install { .. } => true,
            _ => return None,
        };
        Some((message.keep_alive()?, has_values))
    }

    fn migrate(log: Version1Log) -> Result<Vec<multi_paxos::Record<M>>, storage::Error> {
        Err(log.refusal())
    }
}
