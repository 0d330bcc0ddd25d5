//! The replicated logs on which the key-value service can run.

use std::any::Any;
use std::sync::Arc;

use quorate::protocol::{DiskState, PerProcess, ProcessId, ProcessSet};
use quorate::replicated_log::{
    Applied, Entries, Entry, Index, Output, Progress, Snapshot, StateMachine, Term, Timer, Transfer,
};
use quorate::timing::{Durations, LogTimeouts, Timeouts};
use quorate::{multi_paxos, raft};

use super::{Command, Map, migration, wire};
use crate::storage::{self, Version1Log};
use crate::transport::Wire;

/// The service's view of a server's state. With Multi-Paxos, terms are ballots and indexes are
/// slots.
#[derive(Debug)]
#[non_exhaustive]
pub struct Replica<'a> {
    pub(super) epoch: Term,
    pub(super) leader: Option<ProcessId>,
    pub(super) leadership: Option<Leadership<'a>>,
    pub(super) campaigns: bool,
    pub(super) commit: Index,
    pub(super) last: Index,
    /// Whether, as far as it knows, the server has applied all entries committed in earlier terms.
    pub(super) is_current: bool,
    pub(super) applied: &'a Applied<Map>,
    pub(super) snapshot: Option<&'a Snapshot<Map>>,
    /// A snapshot that has been taken, but has not replaced the log yet.
    pub(super) taken: Option<&'a Snapshot<Map>>,
}

/// The part of a [`Replica`] that only a leader has.
#[derive(Debug)]
pub(super) struct Leadership<'a> {
    pub(super) progress: &'a PerProcess<Progress<Map>>,
    /// The number of heartbeats in a row without responses from a quorum.
    pub(super) unanswered: u16,
    /// The followers that have responded since `unanswered` was last reset.
    pub(super) heard: ProcessSet,
    pub(super) transfer: Option<Transfer>,
}

impl Leadership<'_> {
    /// The follower with the highest match index among `followers`, and that index.
    pub(super) fn most_advanced(&self, followers: ProcessSet) -> Option<(ProcessId, Index)> {
        let matched = |node| Some((node, self.progress.get(node)?.matched));
        followers
            .iter()
            .filter_map(matched)
            .max_by_key(|(_, matched)| *matched)
    }
}

impl Replica<'_> {
    /// The last index that the snapshot covers.
    pub(super) fn compacted(&self) -> Index {
        self.snapshot.map_or(0, |snapshot| snapshot.last.index)
    }
}

type RecordOf<L> = <<L as ReplicatedLog>::Durable as DiskState>::Record;

/// A common interface to the state of a Raft or Multi-Paxos server. Other crates cannot implement
/// it from scratch, because only this crate can build a [`Replica`].
pub trait ReplicatedLog {
    /// The protocol's messages.
    type Message;
    /// The state that the server keeps on disk.
    type Durable: DiskState;
    /// The protocol's outputs.
    type Output: Into<Output<Map>>;

    /// The names of four gauges: whether the node is the leader, its term or ballot, its commit
    /// index and its last index.
    const GAUGES: [&'static str; 4];

    /// Whether an election may outlast an election timeout, because the candidate must download log
    /// entries. [`ReplicatedLog::timeouts`] allows for such elections.
    const HAS_LONG_ELECTIONS: bool;

    /// Returns a protocol-independent view of this state. `me` is the server's own id.
    fn replica(&self, me: ProcessId) -> Replica<'_>;

    /// The total size in bytes of the committed entries from index `after + 1` onwards.
    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<Command>) -> usize) -> usize;

    /// The number of entries that the current leader has yet to commit.
    #[doc(hidden)]
    fn uncommitted(&self) -> u64 {
        let state = self.replica(ProcessId(0));
        state.last - state.commit
    }

    /// Returns a handle that keeps the log's entries alive, so that another thread can free them.
    fn share_log(&self) -> Box<dyn Any + Send>;

    /// Returns the record that stores the pending snapshot, and the durable state after that record
    /// is written. A snapshot is *pending* from when it is taken until it replaces the log. Returns
    /// `None` if no snapshot is pending.
    fn compaction(&self) -> Option<(RecordOf<Self>, Self::Durable)>;

    /// Whether `message` shows that `follower` has lost entries that it had acknowledged. Returns
    /// `None` if the message is no evidence either way.
    fn has_forgotten(&self, follower: ProcessId, message: &Self::Message) -> Option<bool>;

    /// Whether a message only announces the commit index. Such a message can be delayed, because
    /// the next message with entries also carries that index.
    fn is_commit_notice(message: &Self::Message) -> bool;

    /// The range from which the duration of `timer` is drawn when it is set in this state.
    fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations {
        timeouts.of_server(self.replica(ProcessId(0)).leadership.is_some(), timer)
    }

    /// The transport's options for this protocol's messages, such as how to derive keep-alives.
    fn wire() -> Wire<Self::Message> {
        Wire::default()
    }

    /// Classifies a replication message: a leader's heartbeat, entries or snapshot chunk. Returns
    /// `None` for any other message. The result holds:
    ///
    /// * a keep-alive that can replace the message;
    /// * whether the message carries values to store.
    fn replication(_message: &Self::Message) -> Option<(Self::Message, bool)> {
        None
    }

    /// Converts a log from version 1 of the record format to the current version.
    ///
    /// # Errors
    ///
    /// If the log cannot be decoded, or the protocol never used version 1.
    fn migrate(log: Version1Log) -> Result<Vec<RecordOf<Self>>, storage::Error>;
}

fn has_values(entries: &Entries<Command>) -> bool {
    let mut entries = entries.batches().flat_map(|batch| batch.iter());
    entries.any(|entry| {
        matches!(entry, Entry::Command { command, .. } if command.stores_a_value() && !Map::concerns_members(command))
    })
}

impl ReplicatedLog for raft::State<Map> {
    type Message = raft::Message<Map>;
    type Durable = raft::Durable<Map>;
    type Output = Output<Map>;

    const GAUGES: [&'static str; 4] = [
        "quorate_raft_leads",
        "quorate_raft_term",
        "quorate_raft_commit_index",
        "quorate_raft_last_index",
    ];
    const HAS_LONG_ELECTIONS: bool = false;

    #[inline]
    fn replica(&self, me: ProcessId) -> Replica<'_> {
        use raft::Role;
        Replica {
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
            taken: self.taken.as_deref(),
        }
    }

    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<Command>) -> usize) -> usize {
        self.log.bytes(after, self.commit, size)
    }

    fn share_log(&self) -> Box<dyn Any + Send> {
        Box::new(self.log.clone())
    }

    fn compaction(&self) -> Option<(raft::Record<Map>, Self::Durable)> {
        let snapshot = self.taken.as_ref()?;
        let record = raft::Record::Snapshot {
            snapshot: Arc::clone(snapshot),
            keeps_suffix: true,
        };
        Some((record, self.durable_with(snapshot)))
    }

    fn has_forgotten(&self, follower: ProcessId, message: &Self::Message) -> Option<bool> {
        match message {
            raft::Message::Appended { .. } => Some(false),
            _ => self.shows_lost_entries(follower, message).then_some(true),
        }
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
            raft::Message::AppendEntries { entries, .. } => has_values(entries),
            raft::Message::InstallSnapshot { .. } => true,
            _ => return None,
        };
        Some((message.keep_alive()?, has_values))
    }

    fn migrate(log: Version1Log) -> Result<Vec<raft::Record<Map>>, storage::Error> {
        Ok(migration::convert(log.decode()?))
    }
}

impl ReplicatedLog for multi_paxos::State<Map> {
    type Message = multi_paxos::Message<Map>;
    type Durable = multi_paxos::Durable<Map>;
    type Output = multi_paxos::Output<Map>;

    const GAUGES: [&'static str; 4] = [
        "quorate_multi_paxos_leads",
        "quorate_multi_paxos_ballot",
        "quorate_multi_paxos_commit_index",
        "quorate_multi_paxos_last_index",
    ];
    const HAS_LONG_ELECTIONS: bool = true;

    #[inline]
    fn replica(&self, me: ProcessId) -> Replica<'_> {
        use multi_paxos::Role;
        Replica {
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
            taken: self.taken.as_deref(),
        }
    }

    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<Command>) -> usize) -> usize {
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

    fn compaction(&self) -> Option<(multi_paxos::Record<Map>, Self::Durable)> {
        let snapshot = self.taken.as_ref()?;
        let record = multi_paxos::Record::Snapshot(Arc::clone(snapshot));
        Some((record, self.durable_with(snapshot)))
    }

    fn has_forgotten(&self, follower: ProcessId, message: &Self::Message) -> Option<bool> {
        use multi_paxos::{Message, Role};
        match (message, &self.role) {
            (Message::Accepted { .. }, _) => Some(false),
            (Message::Missing { ballot, after, .. }, Role::Leader(leader)) => {
                let acknowledged = leader.progress.get(follower)?.matched;
                (*ballot == self.promised && *after <= acknowledged).then_some(true)
            }
            _ => None,
        }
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
            without_additions: Some(multi_paxos::Message::without_additions),
            ..Wire::default()
        }
    }

    fn replication(message: &Self::Message) -> Option<(Self::Message, bool)> {
        let has_values = match message {
            multi_paxos::Message::Accept { entries, .. } => has_values(entries),
            multi_paxos::Message::Install { .. } => true,
            _ => return None,
        };
        Some((message.keep_alive()?, has_values))
    }

    fn migrate(log: Version1Log) -> Result<Vec<multi_paxos::Record<Map>>, storage::Error> {
        Err(log.refusal())
    }
}
