//! Keys for the results that are cached on an interned value, such as a process or an outbox.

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
    /// The index of the outbox's decoded copy, which holds messages instead of their ids.
    Typed,
    /// The application's state after a request is submitted.
    Submitted,
    /// The application's state after it receives a list of outputs.
    Outputs,
    /// The list of the value's permuted copies, one for each permutation of the processes.
    Forms,
    /// The set of the ballots or terms in the value.
    Numbers,
    /// The value after its ballots or terms are renamed.
    Renamed,
    /// The outbox after a send, keeping only the messages that the application records.
    Recorded,
    /// The outbox after a send on a stable network, which keeps duplicates and delivers each once.
    SentOnce,
}

impl<const INLINE: usize> AtomicMap<1, INLINE> {
    /// Returns the id that is cached for `kind` and `argument`, and calls `compute` on a miss.
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
