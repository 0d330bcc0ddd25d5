//! The messages in flight between processes.
//!
//! Each process has an [`Outbox`] with the messages that it has sent. A send changes only one
//! outbox, so many states have outboxes in common. Outboxes are therefore interned.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

use derive_where::derive_where;
use quorate::protocol::{Data, Permute, ProcessId};
use smallvec::SmallVec;

use super::text::Notation;
use crate::ids::interned::{Identity, Interned};
use crate::ids::subsumption::probe;

/// A message with its sender and receiver.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Permute)]
pub struct Envelope<M> {
    /// The sender.
    pub from: ProcessId,
    /// The receiver.
    pub to: ProcessId,
    /// The message.
    pub message: M,
}

impl<M: Debug> Debug for Envelope<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} → {:?}: {:?}", self.from, self.to, self.message)
    }
}

impl<M> Envelope<M> {
    /// The sender and the receiver.
    pub fn link(&self) -> (ProcessId, ProcessId) {
        (self.from, self.to)
    }
}

/// The messages in flight.
#[derive(Clone, Eq)]
pub struct Network<M: 'static> {
    /// Indexed by sender.
    pub(crate) outboxes: SmallVec<InternedOutbox<M>, 8>,
}

// The checker needs to know whether a property reads the network, and `outboxes()` detects such
// reads. A derived `PartialEq` would bypass that method.
impl<M: PartialEq> PartialEq for Network<M> {
    fn eq(&self, other: &Self) -> bool {
        self.outboxes() == other.outboxes()
    }
}

impl<M: Hash> Hash for Network<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.outboxes().hash(hasher);
    }
}

impl<M: Debug> Debug for Network<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (f.debug_struct("Network")
            .field("outboxes", &self.outboxes()))
        .finish()
    }
}

impl<M> Network<M> {
    /// Creates a dummy network that unwinds the stack when it is read. The checker passes the dummy
    /// to a predicate to detect whether the predicate reads the messages in flight.
    pub(crate) fn hidden() -> Self {
        let outboxes = SmallVec::new();
        Self { outboxes }
    }

    pub(crate) fn outboxes(&self) -> &[InternedOutbox<M>] {
        if self.outboxes.is_empty() {
            probe::on_read();
        }
        &self.outboxes
    }
}

impl<M: Data> Network<M> {
    /// All messages in flight, including duplicates, sorted by link. The messages of a FIFO link
    /// are in the order in which they were sent. On other links, they are sorted by value.
    pub fn in_flight(&self) -> impl Iterator<Item = Interned<Envelope<M>>> {
        let outboxes = self.outboxes().iter();
        outboxes.flat_map(|outbox| outbox.in_flight())
    }

    /// The sender, the receiver and the formatted messages of each non-empty link.
    pub(crate) fn links_in_words(
        &self,
        notation: Notation,
    ) -> Vec<(ProcessId, ProcessId, Vec<String>)> {
        let mut links = Vec::new();
        let outboxes = self.outboxes().iter();
        for link in outboxes.flat_map(|it| it.in_flight.chunk_by(|one, next| one.to == next.to)) {
            let messages = link
                .iter()
                .map(|envelope| notation.words(&envelope.message));
            links.push((link[0].from, link[0].to, messages.collect()));
        }
        links
    }
}

/// The in-flight messages that one process has sent, sorted by receiver. The messages of a FIFO
/// link are in the order in which they were sent. On other links, they are sorted by value.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Outbox<M: 'static> {
    in_flight: Vec<Interned<Envelope<M>>>,
}

/// A handle to an interned outbox.
pub type InternedOutbox<M> = Interned<Outbox<M>, Identity>;

/// An interned list of messages.
pub type Envelopes<M> = Interned<Vec<Interned<Envelope<M>>>>;

impl<M: Data> Outbox<M> {
    /// `in_flight` must be sorted by receiver. Unless links are FIFO, the messages to each receiver
    /// must also be sorted by value.
    pub(crate) fn of(in_flight: Vec<Interned<Envelope<M>>>) -> Self {
        Self { in_flight }
    }

    pub(crate) fn in_flight(&self) -> impl Iterator<Item = Interned<Envelope<M>>> {
        self.in_flight.iter().copied()
    }

    /// The multiset difference `self - other`.
    pub(crate) fn beyond(&self, other: &Self) -> Vec<Interned<Envelope<M>>> {
        let mut rest = other.in_flight.clone();
        let mut beyond = self.in_flight.clone();
        beyond.retain(
            |envelope| match rest.iter().position(|known| known == envelope) {
                Some(known) => {
                    rest.swap_remove(known);
                    false
                }
                None => true,
            },
        );
        beyond
    }
}
