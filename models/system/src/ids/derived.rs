//! Defines the keys under which a process, outbox, message or view caches values computed from it.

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
    /// The list of the value's permuted copies, one for each permutation of the processes.
    Forms,
    /// The set of the ballots or terms in the value.
    Numbers,
    /// The value after its ballots or terms are renamed.
    Renamed,
    /// Like `Sent`, but adds only the messages that `Application::is_recorded` selects.
    Recorded,
    /// Like `Sent`, but for sends after stabilisation, when every copy is kept and delivered once.
    SentOnce,
}

impl<const INLINE: usize> Row<1, INLINE> {
    /// Returns the id that is cached for `kind` and `argument`, and calls `compute` on a miss.
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
