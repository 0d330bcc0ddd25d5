//! Each interned value, such as a process or an outbox, has a cache of the results that were
//! computed from it. This module defines the keys of that cache.

use super::Id;
use super::atomic_map::AtomicMap;
use super::index::ID_BITS;

/// The kinds of results that can be computed from an interned value and cached with that value.
///
/// Most kinds apply to an outbox: the messages from one sender that are still in flight.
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
    /// A copy of the outbox that holds the messages themselves instead of their ids. The cache
    /// stores the copy's index in `NetworkStores::outboxes`.
    Typed,
    /// The clients' state after they submit a request.
    Submitted,
    /// The clients' state after they receive a list of outputs from a process.
    Outputs,
    /// The list of the value's permuted copies, one for each permutation of the processes.
    Forms,
    /// The set of the ballots or terms in the value.
    Numbers,
    /// The value after its ballots or terms are replaced by other numbers.
    Renamed,
    /// Like `Sent`, but adds only the messages for which `Application::is_recorded` is true.
    Recorded,
    /// Like `Sent`, but for a network that has become reliable. A message that is sent twice must
    /// then be delivered twice, so the outbox keeps both copies.
    SentOnce,
}

impl<const INLINE: usize> AtomicMap<1, INLINE> {
    #[inline]
    pub fn derive(&self, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        self.recall((kind as u32) << ID_BITS | argument, || [compute()])[0]
    }
}
