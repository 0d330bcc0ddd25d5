//! Models registers that are read and written through quorums of replicas.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::replication::Ticket;
use quorate::replication::quorum::{Message, Phase, QuorumRegisters, Rules, State, Tag, Timer};
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, Knowledge};

use super::{Key, Replicated, Value, object};

pub mod mutants;
pub mod parameters;
mod shown;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Key, Value>>;

/// Quorum registers that make their decisions through `dyn Rules`, so that a mutant can inject a
/// bug by overriding one method.
pub(crate) type Registers = QuorumRegisters<Key, Value, &'static dyn Rules>;
/// The common type of the correct protocol and its mutants.
pub type AnyQuorumRegisters = Mutated<Registers>;

impl Replicated<object::Registers> for AnyQuorumRegisters {
    fn copy(
        &self,
        process: ProcessId,
        state: &State<Key, Value>,
    ) -> Option<BTreeMap<Key, Option<Value>>> {
        let versions = state.versions.iter();
        let values = versions.map(|(key, version)| (*key, Some(version.value)));
        self.protocol.is_replica(process).then(|| values.collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>, _: &Self::Durable) -> Vec<Fact> {
        shown::facts(self, state)
    }

    fn is_update(message: &Self::Message) -> bool {
        matches!(message, Message::Store { .. })
    }

    fn is_handoff(timer: &Timer) -> bool {
        *timer == Timer::HandOff
    }

    fn is_pending(state: &State<Key, Value>, ticket: Ticket) -> bool {
        state.pending.contains_key(&ticket)
    }

    fn request_of(envelope: &Posted) -> Option<(ProcessId, Ticket)> {
        Some(match envelope.message {
            Message::Query { ticket, .. } | Message::Store { ticket, .. } => {
                (envelope.from, ticket)
            }
            Message::Latest { ticket, .. } | Message::Stored { ticket } => (envelope.to, ticket),
        })
    }

    fn is_past_for_sender(_: usize, envelope: &Posted, sender: Knowledge<'_, Self>) -> bool {
        match envelope.message {
            Message::Query { ticket, .. } => !awaits(sender, ticket, PhaseOf::Query, envelope.to),
            Message::Store { ticket, .. } => {
                !awaits(sender, ticket, PhaseOf::Propagation, envelope.to)
            }
            Message::Latest { .. } | Message::Stored { .. } => true,
        }
    }

    fn is_past_for_receiver(_: usize, envelope: &Posted, receiver: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Query { .. } => true,
            Message::Store { key, version, .. } => holds(receiver, *key, version.tag),
            Message::Latest { ticket, .. } => {
                !awaits(receiver, *ticket, PhaseOf::Query, envelope.from)
            }
            Message::Stored { ticket } => {
                !awaits(receiver, *ticket, PhaseOf::Propagation, envelope.from)
            }
        }
    }
}

/// The phases of an operation, in order.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum PhaseOf {
    Query,
    Propagation,
}

/// Whether `coordinator` still needs a response from `replica` for the given `phase` of the
/// operation `ticket`. This is also true if the operation has not yet reached that phase.
fn awaits(
    coordinator: Knowledge<'_, AnyQuorumRegisters>,
    ticket: Ticket,
    phase: PhaseOf,
    replica: ProcessId,
) -> bool {
    let Some(state) = coordinator.state else {
        return false;
    };
    let is_handed_off = phase == PhaseOf::Propagation && state.hints.is_lacking(replica, ticket);
    let pending = state.pending.get(&ticket);
    is_handed_off
        || pending.is_some_and(|pending| {
            let now = match pending.phase {
                Phase::QueryTag { .. } | Phase::QueryVersion { .. } => PhaseOf::Query,
                Phase::Propagate { .. } => PhaseOf::Propagation,
            };
            now < phase || now == phase && !pending.phase.answered().contains(replica)
        })
}

/// Whether the disk of `replica` has a version of `key` whose tag is at least `tag`.
fn holds(replica: Knowledge<'_, AnyQuorumRegisters>, key: Key, tag: Tag) -> bool {
    let held = replica.durable.0.get(&key);
    held.is_some_and(|held| held.tag >= tag)
}
