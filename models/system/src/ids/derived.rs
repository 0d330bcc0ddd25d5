//! Keys for the results that are cached on an interned value, such as a process or an outbox.

use super::Id;
use super::atomic_map::AtomicMap;
use super::index::ID_BITS;

/// The kinds of results that an interned value caches in its `derived` field.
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
    /// The index of an `InternedOutbox`: a copy of the outbox that holds messages, not their ids.
    Typed,
    /// The view after a request is submitted.
    Submitted,
    /// The view after a list of outputs.
    Outputs,
    /// The list of the value's permuted copies, one for each permutation of the processes.
    Forms,
    /// The set of the ballots or terms in the value.
    Numbers,
    /// The value after its ballots or terms are renamed.
    Renamed,
    /// Like `Sent`, but adds only the messages that `Application::is_recorded` selects.
    Recorded,
    /// Like `Sent`, but keeps duplicate messages, because a stabilised network delivers each once.
    SentOnce,
}

impl<const INLINE: usize> AtomicMap<1, INLINE> {
    /// Returns the id that is cached for `kind` and `argument`, and calls `compute` on a miss.
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
