//! Models T-connected registers, in which a central process orders the writes. If that process does
//! not respond in time, the others answer from their own copies.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::replication::t_connected::{Message, Rules, State, TConnected};
use quorate::replication::{Ticket, VectorClock};
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, Knowledge};

use super::{BY_COPIES, Key, Replicated, Value, object};

pub mod mutants;
pub(crate) mod parameters;
mod shown;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Key, Value>>;

/// The register protocol, whose `Rules` a mutant can override.
pub(crate) type Registers = TConnected<Key, Value, &'static dyn Rules>;
/// The common type of the correct protocol and its mutants.
pub(crate) type AnyTConnected = Mutated<Registers>;

impl Replicated<object::Registers> for AnyTConnected {
    fn copy(
        &self,
        _: ProcessId,
        state: &State<Key, Value>,
    ) -> Option<BTreeMap<Key, Option<Value>>> {
        let copies = state.copies.iter();
        let written = copies.filter_map(|(key, copy)| Some((*key, Some(*copy.value()?))));
        Some(written.collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>, _: &Self::Durable) -> Vec<Fact> {
        shown::facts(self, state)
    }

    fn is_pending(state: &State<Key, Value>, ticket: Ticket) -> bool {
        state.pending.contains_key(&ticket)
    }

    fn request_of(envelope: &Posted) -> Option<(ProcessId, Ticket)> {
        match &envelope.message {
            Message::Ask { ticket, .. } => ticket.map(|ticket| (envelope.from, ticket)),
            Message::Version { ticket, .. } => ticket.map(|ticket| (envelope.to, ticket)),
            Message::Acknowledge { .. } => None,
        }
    }

    fn is_past_for_sender(rule: usize, envelope: &Posted, sender: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Ask { ticket, .. } => ticket.is_none_or(|ticket| !is_pending(sender, ticket)),
            Message::Version {
                ticket: Some(_), ..
            } => true,
            Message::Version { key, version, .. } => {
                has_acknowledged(rule, sender, envelope.to, *key, &version.includes)
            }
            Message::Acknowledge { .. } => true,
        }
    }

    fn is_past_for_receiver(rule: usize, envelope: &Posted, receiver: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Ask { key, own, .. } => own.as_ref().is_none_or(|own| {
                let copy = receiver.durable.0.get(key);
                copy.is_some_and(|copy| copy.version.includes.number(envelope.from) >= own.number)
            }),
            Message::Version {
                ticket: Some(ticket),
                ..
            } => !is_pending(receiver, *ticket),
            Message::Version { key, version, .. } => {
                let copy = receiver.durable.0.get(key);
                copy.is_some_and(|copy| copy.version.includes.includes(&version.includes))
            }
            Message::Acknowledge { key, includes } => {
                has_acknowledged(rule, receiver, envelope.from, *key, includes)
            }
        }
    }
}

fn is_pending(process: Knowledge<'_, AnyTConnected>, ticket: Ticket) -> bool {
    let state = process.state;
    state.is_some_and(|state| state.pending.contains_key(&ticket))
}

/// Whether the central process can ignore a message in which `process` acknowledges a version of
/// `key`. The parameter `includes` is the vector clock of that version.
///
/// The acknowledgement is redundant if the central process has a newer version of `key`. The rule
/// `BY_COPIES`, which assumes no crashes, adds a second case: the central process already knows
/// that `process` has the acknowledged version.
fn has_acknowledged(
    rule: usize,
    centre: Knowledge<'_, AnyTConnected>,
    process: ProcessId,
    key: Key,
    includes: &VectorClock,
) -> bool {
    let Some(copy) = centre.durable.0.get(&key) else {
        return false;
    };
    let last = &copy.version.includes;
    let may_lack = |state: &State<_, _>| state.behind.contains(process, &key);
    let has_last = rule == BY_COPIES && centre.state.is_some_and(|state| !may_lack(state));
    !includes.includes(last) || includes == last && has_last
}
