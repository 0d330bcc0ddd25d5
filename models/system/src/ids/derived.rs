//! The keys under which a row stores what is derived from its part.

use super::Id;
use super::index::ID_BITS;
use super::row::Row;

/// The kinds of keys in the row `derived` of a record.
#[derive(Clone, Copy)]
pub enum Derived {
    /// Of an outbox: the outbox after a list of messages is sent.
    Sent = 1,
    /// Of an outbox: the outbox without a message.
    Removed,
    /// Of an outbox: the outbox after a crash has lost a list of messages.
    Crashed,
    /// Of an outbox: the outbox without the messages that do not fit their links.
    PushedOut,
    /// Of an outbox: the list of the lists that a crash may lose.
    CrashLosses,
    /// Of an outbox: the index of its typed form.
    Typed,
    /// Of a view: the view after a request.
    Submitted,
    /// Of a view: the view after outputs.
    Outputs,
    /// The list of a part's forms under all permutations.
    Forms,
    /// The set of the numbers in a part.
    Numbers,
    /// The part under a renaming of its numbers.
    Renamed,
    /// Of an outbox: the outbox after the recorded messages of a list are sent.
    Recorded,
    /// Of an outbox: the outbox after a list of messages is sent in a system that has settled.
    SentOnce,
}

impl<const INLINE: usize> Row<1, INLINE> {
    /// The id that is derived from this row's part and an argument.
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
