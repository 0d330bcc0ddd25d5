//! Defines the keys under which a record caches its derived values.

use super::Id;
use super::index::ID_BITS;
use super::row::Row;

/// The kinds of keys in a record's `derived` row.
#[derive(Clone, Copy)]
pub enum Derived {
    /// The outbox after a list of messages is sent.
    Sent = 1,
    /// The outbox after a message is removed.
    Removed,
    /// The outbox after a crash has lost a list of messages.
    Crashed,
    /// The outbox without the messages that exceed the capacity of their links.
    PushedOut,
    /// The lists of messages that a crash may remove from the outbox.
    CrashLosses,
    /// The index of the outbox's typed form.
    Typed,
    /// The view after a request.
    Submitted,
    /// The view after outputs.
    Outputs,
    /// The list of a part's forms under all permutations.
    Forms,
    /// The set of the ballots or terms in a part.
    Numbers,
    /// The part under a renaming of its numbers.
    Renamed,
    /// The outbox after the recorded messages of a list are sent.
    Recorded,
    /// The outbox after a list of messages is sent in a system that has settled.
    SentOnce,
}

impl<const INLINE: usize> Row<1, INLINE> {
    /// Returns the id that is cached for `kind` and `argument`, and calls `compute` on a miss.
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
