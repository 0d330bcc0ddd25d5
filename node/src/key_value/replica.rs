//! The public interface of the logs on which the key-value service can run.

use std::any::Any;

use quorate::protocol::{DiskState, ProcessId};
use quorate::replicated_log::{Entry, Index, Output, Timer};
use quorate::timing::{Durations, LogTimeouts};
use quorate::{multi_paxos, raft};

use super::{Command, Map};
use crate::log_service::{self, RecordOf, View};
use crate::storage::{self, Version1Log};
use crate::transport::Wire;

/// The service's view of a server's state. With Multi-Paxos, terms are ballots and indexes are
/// slots.
#[derive(Debug)]
#[non_exhaustive]
pub struct Replica<'a> {
    view: View<'a, Map>,
}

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
        let state = self.replica(ProcessId(0)).view;
        state.last - state.commit
    }

    /// Returns a handle that keeps the log's entries alive, so that another thread can free them.
    fn share_log(&self) -> Box<dyn Any + Send>;

    /// Returns the record that stores the pending snapshot, and the durable state after that record
    /// is written. A snapshot is *pending* from when it is taken until it replaces the log. Returns
    /// `None` if no snapshot is pending.
    fn compaction(&self) -> Option<(<Self::Durable as DiskState>::Record, Self::Durable)>;

    /// Whether `message` shows that `follower` has lost entries that it had acknowledged. Returns
    /// `None` if the message is no evidence either way.
    fn has_forgotten(&self, follower: ProcessId, message: &Self::Message) -> Option<bool>;

    /// Whether a message only announces the commit index. Such a message can be delayed, because
    /// the next message with entries also carries that index.
    fn is_commit_notice(message: &Self::Message) -> bool;

    /// The range from which the duration of `timer` is drawn when it is set in this state.
    fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations {
        timeouts.of_server(self.replica(ProcessId(0)).view.leadership.is_some(), timer)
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
    fn migrate(
        log: Version1Log,
    ) -> Result<Vec<<Self::Durable as DiskState>::Record>, storage::Error>;
}

/// The items of [`ReplicatedLog`] for a state that the service knows.
macro_rules! items_of_log {
    () => {
        const GAUGES: [&'static str; 4] = <Self as log_service::Log<Map>>::GAUGES;

        #[inline]
        fn replica(&self, me: ProcessId) -> Replica<'_> {
            let view = log_service::Log::view(self, me);
            Replica { view }
        }

        fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<Command>) -> usize) -> usize {
            <Self as log_service::Log<Map>>::committed_bytes(self, after, size)
        }

        fn uncommitted(&self) -> u64 {
            <Self as log_service::Log<Map>>::uncommitted(self)
        }

        fn share_log(&self) -> Box<dyn Any + Send> {
            <Self as log_service::Log<Map>>::share_log(self)
        }

        fn compaction(&self) -> Option<(RecordOf<Self::Durable>, Self::Durable)> {
            <Self as log_service::Log<Map>>::compaction(self)
        }

        fn has_forgotten(&self, follower: ProcessId, message: &Self::Message) -> Option<bool> {
            <Self as log_service::Log<Map>>::has_forgotten(self, follower, message)
        }

        fn is_commit_notice(message: &Self::Message) -> bool {
            <Self as log_service::Log<Map>>::is_commit_notice(message)
        }

        fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations {
            <Self as log_service::Log<Map>>::timeouts(self, timeouts, timer)
        }

        fn wire() -> Wire<Self::Message> {
            <Self as log_service::Log<Map>>::wire()
        }

        fn replication(message: &Self::Message) -> Option<(Self::Message, bool)> {
            <Self as log_service::Log<Map>>::replication(message)
        }

        fn migrate(log: Version1Log) -> Result<Vec<RecordOf<Self::Durable>>, storage::Error> {
            <Self as log_service::Log<Map>>::migrate(log)
        }
    };
}

impl ReplicatedLog for raft::State<Map> {
    type Message = raft::Message<Map>;
    type Durable = raft::Durable<Map>;
    type Output = Output<Map>;

    const HAS_LONG_ELECTIONS: bool = false;

    items_of_log!();
}

impl ReplicatedLog for multi_paxos::State<Map> {
    type Message = multi_paxos::Message<Map>;
    type Durable = multi_paxos::Durable<Map>;
    type Output = multi_paxos::Output<Map>;

    const HAS_LONG_ELECTIONS: bool = true;

    items_of_log!();
}

/// Presents any [`ReplicatedLog`] to the service, including a wrapper from another crate.
pub(super) struct AsLog<'a, L>(pub(super) &'a L);

impl<L: ReplicatedLog> log_service::Log<Map> for AsLog<'_, L> {
    type Message = L::Message;
    type Durable = L::Durable;

    const GAUGES: [&'static str; 4] = L::GAUGES;

    #[inline]
    fn view(&self, me: ProcessId) -> View<'_, Map> {
        self.0.replica(me).view
    }

    fn committed_bytes(&self, after: Index, size: impl Fn(&Entry<Command>) -> usize) -> usize {
        L::committed_bytes(self.0, after, size)
    }

    fn uncommitted(&self) -> u64 {
        L::uncommitted(self.0)
    }

    fn share_log(&self) -> Box<dyn Any + Send> {
        L::share_log(self.0)
    }

    fn compaction(&self) -> Option<(RecordOf<Self::Durable>, Self::Durable)> {
        L::compaction(self.0)
    }

    fn has_forgotten(&self, follower: ProcessId, message: &Self::Message) -> Option<bool> {
        L::has_forgotten(self.0, follower, message)
    }

    fn is_commit_notice(message: &Self::Message) -> bool {
        L::is_commit_notice(message)
    }

    fn timeouts(&self, timeouts: &LogTimeouts, timer: &Timer) -> Durations {
        L::timeouts(self.0, timeouts, timer)
    }

    fn wire() -> Wire<Self::Message> {
        L::wire()
    }

    fn replication(message: &Self::Message) -> Option<(Self::Message, bool)> {
        L::replication(message)
    }

    fn migrate(log: Version1Log) -> Result<Vec<RecordOf<Self::Durable>>, storage::Error> {
        L::migrate(log)
    }
}
