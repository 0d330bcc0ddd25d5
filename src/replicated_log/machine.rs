//! The interface of a replicated state machine.

use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;

use super::{Entry, Index, Membership};
use crate::codec;
use crate::protocol::Data;

/// A deterministic state machine. The same sequence of commands must produce the same state and
/// replies on every server. The default value is the initial state.
///
/// This example defines a counter. `examples/state_machine.rs` shows how to replicate one.
///
/// ```
/// use quorate::replicated_log::StateMachine;
///
/// #[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
/// struct Counter(u64);
///
/// impl StateMachine for Counter {
///     type Command = u64;
///     type Query = ();
///     type Reply = u64;
///     type Chunk = u64;
///
///     fn apply(&mut self, more: &u64) -> u64 {
///         self.0 += more;
///         self.0
///     }
///     fn query(&self, _: &()) -> u64 {
///         self.0
///     }
///     fn snapshot(&self) -> Vec<u64> {
///         vec![self.0]
///     }
///     fn restore(chunks: &[u64]) -> Option<Self> {
///         match chunks {
///             [count] => Some(Self(*count)),
///             _ => None,
///         }
///     }
/// }
///
/// let mut counter = Counter::default();
/// assert_eq!(counter.apply(&3), 3);
/// assert_eq!(Counter::restore(&counter.snapshot()), Some(counter));
/// ```
pub trait StateMachine: Clone + Debug + Default + Eq + Hash + 'static {
    /// An operation that may change the state.
    type Command: Data;
    /// A read-only operation.
    type Query: Data;
    /// The reply to a command or a query.
    type Reply: Data;
    /// A part of a snapshot, small enough for one message.
    type Chunk: Data;

    /// Whether some commands are membership changes. If so, implement [`Self::membership`],
    /// [`Self::membership_in`] and [`Self::membership_command`], or use
    /// [`WithMembers`](crate::raft::WithMembers), which implements them for you.
    const CHANGES_MEMBERS: bool = false;

    /// Applies one command.
    fn apply(&mut self, command: &Self::Command) -> Self::Reply;

    /// Applies the command at this index of the log. Only wrappers of a machine override this, so
    /// that a node can say which command has caused a panic.
    #[doc(hidden)]
    #[inline]
    fn apply_at(&mut self, _index: Index, command: &Self::Command) -> Self::Reply {
        self.apply(command)
    }

    /// Answers a read-only query.
    fn query(&self, query: &Self::Query) -> Self::Reply;

    /// The complete state, split into chunks.
    fn snapshot(&self) -> Vec<Self::Chunk>;

    /// Rebuilds the state from the result of [`Self::snapshot`]. Returns `None` if the chunks are
    /// malformed.
    fn restore(chunks: &[Self::Chunk]) -> Option<Self>;

    /// The approximate encoded size of a command, in bytes, for flow control. The default measures
    /// the encoding.
    fn size(command: &Self::Command) -> usize {
        codec::size(command).max(size_of::<Self::Command>())
    }

    /// The approximate encoded size of a chunk, in bytes, for flow control. The default measures
    /// the encoding.
    fn chunk_size(chunk: &Self::Chunk) -> usize {
        codec::size(chunk).max(size_of::<Self::Chunk>())
    }

    /// The most recently applied membership. Snapshots must preserve it.
    fn membership(&self) -> Option<Membership> {
        None
    }

    /// The membership in a command, if [`Self::membership_command`] created the command.
    fn membership_in(command: &Self::Command) -> Option<Membership> {
        let _ = command;
        None
    }

    /// Whether a command changes the membership, or any other replicated data about the members. A
    /// learner is not promoted to voter while such a command is missing from its log.
    fn concerns_members(command: &Self::Command) -> bool {
        Self::membership_in(command).is_some()
    }

    /// Creates a command that only sets the membership. Returns `None` if the state machine does
    /// not support membership changes.
    fn membership_command(membership: Membership) -> Option<Self::Command> {
        let _ = membership;
        None
    }
}

/// The approximate encoded size of an entry, in bytes.
pub(crate) fn size<M: StateMachine>(entry: &Entry<M::Command>) -> usize {
    match entry {
        Entry::NoOp | Entry::OpenSession { .. } => size_of::<u64>(),
        Entry::Command { command, .. } => M::size(command),
    }
}
