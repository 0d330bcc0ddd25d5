//! State-based CRDTs, whose replicas merge their states.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::replication::state_based::{
    Copy, DataType, Message, Published, Rules, State, StateBased,
};
use quorate::replication::{Behind, Ticket};
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, Knowledge};

use super::object::Object;
use super::{BY_COPIES, Key, Replicated};

pub mod mutants;
pub(crate) mod parameters;
pub(super) mod shown;

/// The state-based CRDT protocol, with dynamic `Rules` so that mutants can override them.
pub(crate) type Objects<T> = StateBased<Key, T, &'static dyn Rules>;
/// The common type of the correct protocol and its mutants.
pub(crate) type AnyStateBased<T> = Mutated<Objects<T>>;

impl<O, T> Replicated<O> for AnyStateBased<T>
where
    O: Object,
    T: DataType<Write = O::Write, Value = O::Value, State: Send + Sync>,
{
    fn copy(&self, _: ProcessId, state: &State<Key, T>) -> Option<BTreeMap<Key, O::Value>> {
        let copies = state.copies.iter();
        let values = copies.map(|(key, copy)| (*key, T::value(&copy.state)));
        let initial = T::value(&T::State::default());
        Some(values.filter(|(_, value)| *value != initial).collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, T>, _: &Self::Durable) -> Vec<Fact> {
        shown::facts(self, state)
    }

    fn is_update(message: &Self::Message) -> bool {
        matches!(message, Message::Copy { .. })
    }

    fn is_pending(_: &State<Key, T>, _: Ticket) -> bool {
        false
    }

    fn request_of(_: &Envelope<Message<Key, T::State>>) -> Option<(ProcessId, Ticket)> {
        None
    }

    fn is_past_for_sender(
        rule: usize,
        envelope: &Envelope<Message<Key, T::State>>,
        sender: Knowledge<'_, Self>,
    ) -> bool {
        match &envelope.message {
            Message::Copy { key, copy } => {
                Known::of(rule, sender).is_told(envelope.to, *key, copy.version)
            }
            Message::Merged { .. } => true,
        }
    }

    fn is_past_for_receiver(
        rule: usize,
        envelope: &Envelope<Message<Key, T::State>>,
        receiver: Knowledge<'_, Self>,
    ) -> bool {
        let receiver = Known::of(rule, receiver);
        match &envelope.message {
            Message::Copy { key, copy } => {
                let held = receiver.copies.get(key).cloned().unwrap_or_default();
                let mut merged = held.state.clone();
                T::merge(&mut merged, &copy.state, &Published);
                // Even if the message carries exactly the state that the receiver already has, it
                // can have an effect: the receiver learns that the sender is up to date.
                let tells = held.state == copy.state && receiver.is_behind(envelope.from, *key);
                merged == held.state && !tells
            }
            Message::Merged { key, version } => receiver.is_told(envelope.from, *key, *version),
        }
    }
}

/// The part of a process's state from which the model decides whether a message is obsolete.
///
/// An obsolete message must stay obsolete even if the process crashes, so `Known::of` normally
/// reads only the disk. Models without crashes may pass `BY_COPIES` to read volatile state instead.
struct Known<'a, T: DataType> {
    copies: &'a BTreeMap<Key, Copy<T::State>>,
    /// For each object, the peers that may lack this process's latest version. `None` means that
    /// every peer may lack it, which is what a process assumes after a crash.
    behind: Option<&'a Behind<Key>>,
}

impl<'a, T: DataType> Known<'a, T> {
    fn of(rule: usize, process: Knowledge<'a, AnyStateBased<T>>) -> Self {
        match process.state {
            Some(State { copies, behind, .. }) if rule == BY_COPIES => Self {
                copies,
                behind: Some(behind),
            },
            _ => Self {
                copies: &process.durable.0,
                behind: None,
            },
        }
    }

    fn is_behind(&self, other: ProcessId, key: Key) -> bool {
        self.behind
            .is_none_or(|behind| behind.contains(other, &key))
    }

    /// Whether this process would learn nothing if `other` acknowledged `version` of the object
    /// `key`.
    fn is_told(&self, other: ProcessId, key: Key, version: u64) -> bool {
        let current = self.copies.get(&key).map_or(0, |copy| copy.version);
        current > version || current == version && !self.is_behind(other, key)
    }
}
