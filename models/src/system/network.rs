//! What is in flight between processes.
//!
//! The network is kept by sender: an [`Outbox`] has what one process has in flight. What others send does
//! not touch it, so of each process there are few.

use std::fmt::{self, Debug};
use std::sync::OnceLock;

use clap::ValueEnum;
use derive_where::derive_where;
use itertools::Itertools;
use quorate::protocol::{Data, Permute, ProcessId};
use quorate_checker::words::words;
use serde::Serialize;
use smallvec::SmallVec;

use super::Environment;
use super::interned::{Interned, Memo};
use super::symmetry::OutboxForms;

/// The guarantees of a network: how often it delivers a message, and in which order.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum NetworkKind {
    /// A message once sent may be delivered at any time, any number of times, or never: loss,
    /// duplication and reordering come for free.
    Set,
    /// Each copy sent is delivered once, in any order.
    Bag,
    /// Each copy sent is delivered once, in the order of sending on each link from one process to
    /// another.
    Fifo,
}

/// A message on its way.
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
    /// From whom to whom.
    pub fn link(&self) -> (ProcessId, ProcessId) {
        (self.from, self.to)
    }
}

/// The messages in flight.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Network<M: 'static> {
    /// By sender.
    pub(super) outboxes: SmallVec<[InternedOutbox<M>; 8]>,
}

impl<M: Data> Network<M> {
    /// All copies in flight, in canonical order: sorted; on a FIFO network by link, and within a link by the
    /// order of sending.
    pub fn in_flight(&self) -> impl Iterator<Item = Interned<Envelope<M>>> {
        let outboxes = self.outboxes.iter();
        outboxes.flat_map(|outbox| outbox.in_flight())
    }

    /// The sender, the receiver and the messages of each link that has any, in words.
    pub(super) fn links_in_words(&self) -> Vec<(ProcessId, ProcessId, Vec<String>)> {
        let mut links = Vec::new();
        for link in self.outboxes.iter().flat_map(|outbox| outbox.links()) {
            let messages = link.iter().map(|envelope| words(&envelope.message));
            links.push((link[0].from, link[0].to, messages.collect()));
        }
        links
    }
}

/// The messages that one process has in flight, in canonical order.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[derive_where(Default)]
pub struct Outbox<M: 'static> {
    in_flight: Vec<Interned<Envelope<M>>>,
}

/// An outbox as states have it.
pub type InternedOutbox<M> = Interned<Outbox<M>, OutboxMemo<M>>;

/// Messages, in order.
pub type Envelopes<M> = Interned<Vec<Interned<Envelope<M>>>>;

/// A change of an outbox.
#[derive(Eq, Hash, PartialEq)]
#[derive_where(Clone, Copy)]
pub enum Traffic<M: 'static> {
    /// These are sent.
    Send(Envelopes<M>),
    /// One copy is delivered, dropped or forgotten.
    Remove(Interned<Envelope<M>>),
    /// These are taken along by a crash.
    TakeAlong(Envelopes<M>),
}

/// Facts about an outbox, each computed once.
pub struct OutboxMemo<M: 'static> {
    /// The system that knows it.
    pub(super) system: u64,
    /// The messages in it that may be delivered, or dropped, next.
    pub(super) deliverable: Vec<Interned<Envelope<M>>>,
    /// The most copies on one of its links.
    pub(super) longest_link: usize,
    /// The lists of messages that a crash of its sender may take along, one of them empty. Computed when first needed.
    pub(super) parts: OnceLock<Vec<Envelopes<M>>>,
    /// The outbox under each permutation. Worked out when it is first needed.
    pub(super) forms: OnceLock<OutboxForms<M>>,
    /// The outbox after each change so far.
    pub(super) after: Memo<Traffic<M>, InternedOutbox<M>>,
}

impl<M: Data> Outbox<M> {
    /// Puts one copy on its way. Returns whether it went out: it is lost at once if enough copies are in flight.
    pub fn send(&mut self, environment: &Environment, envelope: Interned<Envelope<M>>) -> bool {
        let copies = self.in_flight.iter().filter(|other| **other == envelope);
        if copies.count() >= usize::from(environment.copies_max) {
            return false;
        }
        let at = match environment.network {
            NetworkKind::Set | NetworkKind::Bag => {
                self.in_flight.partition_point(|other| **other <= *envelope)
            }
            NetworkKind::Fifo => {
                let is_before = |other: &Interned<Envelope<M>>| other.link() <= envelope.link();
                self.in_flight.partition_point(is_before)
            }
        };
        self.in_flight.insert(at, envelope);
        true
    }

    /// The outbox without the oldest messages of each link that has more than it takes, and these. Spent messages take no room of others.
    pub(super) fn pushed_out(
        &self,
        link_max: u8,
        is_spent: impl Fn(&Envelope<M>) -> bool,
    ) -> (Self, Vec<Interned<Envelope<M>>>) {
        let (mut in_flight, mut lost) = (Vec::new(), Vec::new());
        for link in self.links() {
            let begin = in_flight.len();
            let mut room = [link_max; 2];
            for &envelope in link.iter().rev() {
                let room = &mut room[usize::from(is_spent(&envelope))];
                match room.checked_sub(1) {
                    Some(left) => {
                        *room = left;
                        in_flight.push(envelope);
                    }
                    None => lost.push(envelope),
                }
            }
            in_flight[begin..].reverse();
        }
        (Self { in_flight }, lost)
    }

    /// All copies in flight.
    pub(super) fn in_flight(&self) -> impl Iterator<Item = Interned<Envelope<M>>> {
        self.in_flight.iter().copied()
    }

    /// The copies on each link that has any.
    pub(super) fn links(&self) -> impl Iterator<Item = &[Interned<Envelope<M>>]> {
        (self.in_flight).chunk_by(|one, other| one.link() == other.link())
    }

    /// The distinct envelopes of which a copy may be delivered, or dropped, next.
    pub fn deliverable(
        &self,
        kind: NetworkKind,
    ) -> impl Iterator<Item = Interned<Envelope<M>>> + use<'_, M> {
        let same = move |a: &Interned<Envelope<M>>, b: &Interned<Envelope<M>>| match kind {
            NetworkKind::Set | NetworkKind::Bag => a == b,
            NetworkKind::Fifo => a.link() == b.link(),
        };
        self.in_flight.iter().copied().dedup_by(same)
    }

    /// The same with other messages in the place of these, in canonical order.
    pub(super) fn map(
        &self,
        kind: NetworkKind,
        other: impl FnMut(&Interned<Envelope<M>>) -> Interned<Envelope<M>>,
    ) -> Self {
        let mut in_flight: Vec<_> = self.in_flight.iter().map(other).collect();
        match kind {
            NetworkKind::Fifo => in_flight.sort_by_key(|envelope| envelope.link()),
            NetworkKind::Set | NetworkKind::Bag => {
                in_flight.sort_by(|one, other| Envelope::cmp(one, other));
            }
        }
        if kind == NetworkKind::Set {
            in_flight.dedup();
        }
        Self { in_flight }
    }

    /// Takes the oldest copy of an envelope out.
    pub fn remove(&mut self, envelope: Interned<Envelope<M>>) {
        // The first equal copy: on a FIFO link, the head.
        let at = self.in_flight.iter().position(|other| *other == envelope);
        self.in_flight
            .remove(at.expect("what is removed is in flight"));
    }

    /// The copies that it has and another has not.
    pub(super) fn beyond(&self, other: &Self) -> Vec<Interned<Envelope<M>>> {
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

    /// Every part of it that its sender's crash may take along: on a bag any part; on a FIFO link what was
    /// sent last, as when a connection breaks; on a set nothing, for there a message need never be delivered
    /// anyhow.
    pub fn parts(&self, kind: NetworkKind) -> Vec<Vec<Interned<Envelope<M>>>> {
        let in_flight = &self.in_flight;
        let groups: Vec<&[Interned<Envelope<M>>]> = match kind {
            NetworkKind::Set => Vec::new(),
            NetworkKind::Bag => in_flight.chunk_by(|a, b| a == b).collect(),
            NetworkKind::Fifo => self.links().collect(),
        };
        if groups.is_empty() {
            return vec![Vec::new()];
        }
        let tails = groups
            .iter()
            .map(|group| (0..=group.len()).map(move |kept| &group[kept..]));
        tails
            .multi_cartesian_product()
            .map(|tails| tails.concat())
            .collect()
    }

    /// Takes out what a crash has taken along: of each envelope the copies sent last.
    pub fn remove_last(&mut self, envelopes: &[Interned<Envelope<M>>]) {
        for envelope in envelopes.iter().rev() {
            let at = self.in_flight.iter().rposition(|other| other == envelope);
            self.in_flight
                .remove(at.expect("what is removed is in flight"));
        }
    }
}
