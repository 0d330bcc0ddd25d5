//! Each interned value, such as a process or an outbox, has a cache of the results that were
//! computed from it. This module defines the keys of that cache.

use super::Id;
use super::atomic_map::AtomicMap;
use super::index::ID_BITS;

/// The kinds of results that can be cached for an interned value.
#[derive(Clone, Copy)]
pub enum Derived {
    /// The outbox after a list of messages is sent.
    Sent = 1,
    /// The outbox after a message is removed.
    Removed,
    /// The outbox without the messages that were lost in a crash.
    Crashed,
    /// The outbox after each overfull link drops its excess messages.
    PushedOut,
    /// Every set of messages that the outbox may lose if its sender crashes.
    CrashLosses,
    /// The outbox with its message ids decoded into messages, as an index into the store's
    /// `outboxes` table.
    Typed,
    /// The application's state after a request is submitted.
    Submitted,
    /// The application's state after it receives a list of outputs.
    Outputs,
    /// The list of the value's permuted copies, one for each permutation of the processes.
    Forms,
    /// The set of the ballots or terms in the value.
    Numbers,
    /// The value after its ballots or terms are replaced by other numbers.
    Renamed,
    /// Like `Sent`, but adds only the messages for which `Application::is_recorded` is true.
    Recorded,
    /// Like `Sent`, but for a network that has become reliable and delivers exactly once per send.
    /// The outbox therefore keeps duplicate messages.
    SentOnce,
}

impl<const INLINE: usize> AtomicMap<1, INLINE> {
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
