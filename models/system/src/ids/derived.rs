//! Cache keys for results computed from an interned process, outbox, message or observer state.

use super::Id;
use super::index::ID_BITS;
use super::row::Row;

/// The kinds of results that an interned value caches in its `derived` field.
#[derive(Clone, Copy)]
pub enum Derived {
    /// The outbox after a list of messages is sent.
    Sent = 1,
    /// The outbox after a message is removed.
    Removed,
    /// The outbox without the messages that were lost in a crash.
    Crashed,
    /// The outbox without the messages that exceed the capacity of their links.
    PushedOut,
    /// The lists of messages that a crash may remove from the outbox.
    CrashLosses,
    /// The index of the outbox's typed copy. That copy holds envelopes instead of ids.
    Typed,
    /// The application's observer state (`View`) after a request is submitted.
    Submitted,
    /// The application's observer state (`View`) after a list of outputs.
    Outputs,
    /// The list of the value's permuted copies, one for each permutation of the processes.
    Forms,
    /// The set of the ballots or terms in the value.
    Numbers,
    /// The value after its ballots or terms are renamed.
    Renamed,
    /// Like `Sent`, but adds only the messages that `Application::is_recorded` selects.
    Recorded,
    /// Like `Sent`, but after stabilisation. Equal messages stay separate, and each arrives once.
    SentOnce,
}

impl<const INLINE: usize> Row<1, INLINE> {
    /// Returns the id that is cached for `kind` and `argument`, and calls `compute` on a miss.
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
