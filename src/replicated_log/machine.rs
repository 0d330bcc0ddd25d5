//! What is replicated: a deterministic state machine.

use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;

use super::{Entry, Membership};
use crate::protocol::Data;

/// A state machine: equal commands in equal order give equal states and replies, on every server. The default is its
/// first state.
///
/// A counter. `examples/state_machine.rs` replicates one.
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
    /// A command: it changes the state.
    type Command: Data;
    /// A query: it reads the state and does not change it.
    type Query: Data;
    /// The reply to a command or a query.
    type Reply: Data;
    /// A part of what it knows, small enough for one message.
    type Chunk: Data;

    /// Whether some commands are membership changes. If so, implement [`Self::membership`],
    /// [`Self::membership_in`] and [`Self::membership_command`], or use
    /// [`WithMembers`](crate::raft::WithMembers), which does.
    const CHANGES_MEMBERS: bool = false;

    /// Applies one command.
    fn apply(&mut self, command: &Self::Command) -> Self::Reply;

    /// Answers, without changing anything.
    fn query(&self, query: &Self::Query) -> Self::Reply;

    /// All that it knows, in parts.
    fn snapshot(&self) -> Vec<Self::Chunk>;

    /// The state machine that gave these parts, or nothing if none did.
    fn restore(chunks: &[Self::Chunk]) -> Option<Self>;

    /// How much room a command takes in a message, in bytes: for flow control, so roughly.
    fn size(command: &Self::Command) -> usize {
        let _ = command;
        size_of::<Self::Command>()
    }

    /// The size of a part of a snapshot in a message, in bytes, roughly.
    fn chunk_size(chunk: &Self::Chunk) -> usize {
        let _ = chunk;
        size_of::<Self::Chunk>()
    }

    /// The membership of the last such command that was applied. Snapshots must preserve it.
    fn membership(&self) -> Option<Membership> {
        None
    }

    /// The membership in a command, if the command is one of [`Self::membership_command`].
    fn membership_in(command: &Self::Command) -> Option<Membership> {
        let _ = command;
        None
    }

    /// Whether a command changes the membership, or anything else that is kept about the members.
    /// A learner is not promoted while it lacks such a command.
    fn concerns_members(command: &Self::Command) -> bool {
        Self::membership_in(command).is_some()
    }

    /// The command that holds this membership and nothing else. `None` if members never change.
    fn membership_command(membership: Membership) -> Option<Self::Command> {
        let _ = membership;
        None
    }
}

/// The size of an entry in a message, in bytes, roughly.
pub(crate) fn size<M: StateMachine>(entry: &Entry<M::Command>) -> usize {
    match entry {
        Entry::NoOp | Entry::OpenSession { .. } => size_of::<u64>(),
        Entry::Command { command, .. } => M::size(command),
    }
}
