//! Operations on sets of messages, and a per-thread cache of facts about each message.
//!
//! A set is a list of message ids, in the order in which the messages were sent. The list is not
//! sorted by id, so that its order does not depend on how the ids were assigned.

use foldhash::HashMap;
use quorate::protocol::ProcessId;
use quorate_checker::subsumption::{MessageSets, Summary};

use crate::ids::model::Subject;
use crate::ids::state::parts;
use crate::ids::{Id, IdSystem, Input, Message, Scratch};

#[derive(Clone, Copy)]
pub struct Attributes<'a> {
    pub message: Message,
    pub hash: u64,
    /// The message's index among the cached messages that have the same receiver.
    inbox_slot: u32,
    /// The message's index among the cached messages that have the same sender and receiver.
    pub link_slot: u32,
    /// Whether the model's network always drops this message (`Application::is_lost`).
    pub is_lost: bool,
    /// Whether a property may depend on this message being absent (`Application::is_recorded`). If
    /// so, a state that has the message cannot subsume a state that lacks it.
    pub is_recorded: bool,
    /// The message's `Application::merge_key`. The over-approximating search merges states that
    /// differ only in their messages, provided that those messages yield the same set of keys.
    key: Option<u64>,
    /// For symmetry reduction: `forms[i]` is this message after applying the `i`th permutation of
    /// the process ids. Empty until first used.
    forms: &'a [Id],
}

/// The effect of a delivery on the receiver.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Delivery {
    /// The delivery has no effect.
    Ignored,
    /// The receiver sends replies, but keeps its state and outputs nothing. In addition, no
    /// property depends on the absence of those replies (see `Attributes::is_recorded`).
    Answered,
    /// Any other effect, such as a state change or an output.
    Other,
}

/// Caches how one message affects its receiver, for one state of that receiver.
#[derive(Clone, Copy, Default)]
struct Cell {
    delivery: Option<Delivery>,
    /// The model has rules that declare a message obsolete. Each rule has a condition on the
    /// receiver, one on the sender and one on the application, and all three must hold. This field
    /// caches whether the receiver's condition holds for at least one rule.
    is_past: Option<bool>,
}

pub struct MessageCache<'a> {
    subject: &'a dyn Subject,
    attributes: Vec<Attributes<'a>>,
    /// Caches each message's effect on its receiver. There is one row per receiver state, and one
    /// column per message to that receiver. A step looks up many messages for one receiver, so this
    /// layout touches few CPU cache lines.
    cells: Vec<Vec<Cell>>,
    /// The number of cached messages for each `(sender, receiver)` pair.
    links: HashMap<(ProcessId, ProcessId), u32>,
    /// The set of messages that was last passed to `mark`. Message `id` is in the set if
    /// `marks[id] == stamp`, so incrementing `stamp` clears the set.
    marks: Vec<u64>,
    stamp: u64,
}

impl<'a> MessageCache<'a> {
    pub fn new(subject: &'a dyn Subject) -> Self {
        Self {
            subject,
            attributes: Vec::new(),
            cells: Vec::new(),
            links: HashMap::default(),
            marks: Vec::new(),
            stamp: 0,
        }
    }

    #[inline]
    pub fn attributes(&mut self, id: Id) -> &Attributes<'a> {
        if self.attributes.len() <= id as usize {
            self.learn(id);
        }
        &self.attributes[id as usize]
    }

    #[cold]
    fn learn(&mut self, last: Id) {
        let IdSystem {
            tables, callbacks, ..
        } = self.subject.system();
        for id in self.attributes.len() as Id..=last {
            let record = tables.message(id);
            let Message { from, to, .. } = record.message;
            let inbox = self.links.iter().filter(|((_, other), _)| *other == to);
            let inbox_slot = inbox.map(|(_, count)| count).sum();
            let link = self.links.entry((from, to)).or_default();
            *link += 1;
            self.attributes.push(Attributes {
                message: record.message,
                hash: record.hash as u64,
                inbox_slot,
                link_slot: *link - 1,
                is_lost: record.is_lost && tables.forgetting.is_on,
                is_recorded: callbacks.is_recorded(id),
                key: callbacks.merge_key(id),
                forms: &[],
            });
        }
        self.marks.resize(self.attributes.len(), 0);
    }

    #[inline]
    fn cell(&mut self, tuple: &[Id], id: Id) -> (&mut Cell, Message) {
        let Attributes {
            message,
            inbox_slot,
            ..
        } = *self.attributes(id);
        let receiver = parts(tuple).0[message.to.index()] as usize;
        if self.cells.len() <= receiver {
            self.cells.resize(receiver + 1, Vec::new());
        }
        let row = &mut self.cells[receiver];
        if row.len() <= inbox_slot as usize {
            row.resize(inbox_slot as usize + 1, Cell::default());
        }
        (&mut row[inbox_slot as usize], message)
    }

    /// The effect of delivering message `id`. An undeliverable message counts as `Ignored`.
    #[inline]
    pub fn delivery(&mut self, system: &IdSystem<'_>, tuple: &[Id], id: Id) -> Delivery {
        let (&mut Cell { delivery, .. }, message) = self.cell(tuple, id);
        match delivery {
            _ if !system.can_deliver(tuple, message) => Delivery::Ignored,
            Some(delivery) => delivery,
            None => self.learn_delivery(system, tuple, message),
        }
    }

    #[cold]
    fn learn_delivery(
        &mut self,
        system: &IdSystem<'_>,
        tuple: &[Id],
        message: Message,
    ) -> Delivery {
        let receiver = parts(tuple).0[message.to.index()];
        let outcome = system.outcome(receiver, Input::Receive(message.id));
        let sent = outcome
            .sent
            .map_or(&[][..], |sent| system.tables.list(sent));
        let is_quiet = outcome.process == receiver
            && outcome.outputs.is_none()
            && sent.iter().all(|id| !self.attributes(*id).is_recorded);
        let delivery = match (is_quiet, sent) {
            (true, []) => Delivery::Ignored,
            (true, _) => Delivery::Answered,
            (false, _) => Delivery::Other,
        };
        self.cell(tuple, message.id).0.delivery = Some(delivery);
        delivery
    }

    /// Whether the model declares that message `id` can no longer matter in state `tuple`. The
    /// search removes such messages from the network.
    #[inline]
    pub fn is_spent(
        &mut self,
        system: &IdSystem<'_>,
        tuple: &[Id],
        id: Id,
        scratch: &mut Scratch,
    ) -> bool {
        let (cell, message) = self.cell(tuple, id);
        let is_past = || system.is_past_for_receiver(tuple, message, scratch);
        *cell.is_past.get_or_insert_with(is_past) && system.is_spent(tuple, message, scratch)
    }

    /// Renames the processes in `messages` by permutation number `at` of the symmetry group, and
    /// writes the renamed messages to `permuted`. Returns the hash and Bloom filter of `permuted`.
    #[inline]
    pub fn permute(&mut self, messages: &[Id], at: usize, permuted: &mut Vec<Id>) -> Summary {
        permuted.clear();
        if at == 0 {
            permuted.extend_from_slice(messages);
            return self.summary(messages);
        }
        for &id in messages {
            if self.attributes(id).forms.is_empty() {
                self.attributes[id as usize].forms = self.subject.system().permuted_messages(id);
            }
            permuted.push(self.attributes[id as usize].forms[at]);
        }
        self.summary(permuted)
    }

    #[inline]
    pub fn summary(&mut self, messages: &[Id]) -> Summary {
        let mut summary = Summary::default();
        for &id in messages {
            let hash = self.attributes(id).hash;
            summary.bits[(hash >> 63) as usize] |= 1 << (hash >> 57 & 63);
            summary.hash = summary.hash.wrapping_add(hash);
        }
        summary
    }

    /// Remembers the set `messages`, so that `is_marked` can test membership in constant time.
    /// Forgets the previous set.
    #[inline]
    pub fn mark(&mut self, messages: &[Id]) {
        self.stamp += 1;
        for &id in messages {
            if self.marks.len() <= id as usize {
                self.learn(id);
            }
            self.marks[id as usize] = self.stamp;
        }
    }

    #[inline]
    pub fn is_marked(&self, id: Id) -> bool {
        self.marks.get(id as usize) == Some(&self.stamp)
    }

    #[inline]
    pub fn marked(&self, messages: &[Id]) -> usize {
        messages.iter().filter(|id| self.is_marked(**id)).count()
    }

    pub fn keys(&mut self, messages: &[Id]) -> Vec<u64> {
        let mut keys: Vec<u64> =
            (messages.iter().filter_map(|id| self.attributes(*id).key)).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }
}

impl MessageSets for MessageCache<'_> {
    #[inline]
    fn select(&mut self, set: &[Id]) {
        self.mark(set);
    }

    #[inline]
    fn is_subset(&self, selected: &[Id], other: &[Id]) -> bool {
        self.marked(other) == selected.len()
    }

    #[inline]
    fn is_superset(&self, _: &[Id], other: &[Id]) -> bool {
        self.marked(other) == other.len()
    }

    fn merged<'a>(
        &mut self,
        set: &[Id],
        mut others: impl Iterator<Item = &'a [Id]>,
    ) -> Option<(Summary, Vec<Id>)> {
        let keys = self.keys(set);
        let other = others.find(|other| self.keys(other) == keys)?;
        self.mark(set);
        let added = other.iter().filter(|id| !self.is_marked(**id));
        let union: Vec<Id> = set.iter().chain(added).copied().collect();
        Some((self.summary(&union), union))
    }
}
