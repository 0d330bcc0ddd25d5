//! Models registers that a primary replicates to its backups.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::replication::primary_backup::{
    Copies, Durable, Message, PRIMARY, PrimaryBackup, Rules, State,
};
use quorate::replication::{Operation, Ticket};
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, Knowledge};

use super::{BY_COPIES, Key, Replicated, Value, object};

pub mod mutants;
pub(crate) mod parameters;
mod shown;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Key, Value>>;

/// Primary–backup registers. A mutant plants its bug by overriding a method of `Rules`.
pub(crate) type Registers = PrimaryBackup<Key, Value, &'static dyn Rules>;
/// Either the correct protocol or one of its mutants.
pub type AnyPrimaryBackup = Mutated<Registers>;

impl Replicated<object::Registers> for AnyPrimaryBackup {
    fn copy(
        &self,
        process: ProcessId,
        state: &State<Key, Value>,
    ) -> Option<BTreeMap<Key, Option<Value>>> {
        let values = |copies: &Copies<Key, Value>| {
            let registers = copies.registers.iter();
            registers
                .map(|(key, written)| (*key, Some(written.value)))
                .collect()
        };
        match state {
            State::Primary(primary) => Some(values(&primary.copies)),
            State::Member(member) => {
                (self.protocol.is_backup(process)).then(|| values(&member.copies))
            }
        }
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>, _: &Self::Durable) -> Vec<Fact> {
        shown::facts(self, state)
    }

    fn is_update(message: &Self::Message) -> bool {
        matches!(message, Message::Replicate { .. })
    }

    fn is_pending(state: &State<Key, Value>, ticket: Ticket) -> bool {
        match state {
            State::Primary(primary) => {
                let mut waiting = primary.waiting.values();
                waiting.any(|waiting| *waiting == (PRIMARY, ticket))
            }
            State::Member(member) => {
                member.pending.contains_key(&ticket) || member.reads.contains_key(&ticket)
            }
        }
    }

    fn request_of(envelope: &Posted) -> Option<(ProcessId, Ticket)> {
        match &envelope.message {
            Message::Forward { request, .. } => Some((envelope.from, request.ticket)),
            Message::Respond(output) => Some((envelope.to, output.ticket)),
            Message::Replicate { .. } | Message::Replicated { .. } => None,
        }
    }

    fn is_past_for_sender(rule: usize, envelope: &Posted, sender: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Forward { request, .. } => !is_pending(sender, request.ticket),
            Message::Respond(_) => true,
            Message::Replicate { write, .. } => {
                rule == BY_COPIES && knows(sender, envelope.to, write.written.number)
            }
            Message::Replicated { .. } => rule == BY_COPIES,
        }
    }

    fn is_past_for_receiver(_: usize, envelope: &Posted, receiver: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Forward { request, .. } => match request.operation {
                Operation::Read => true,
                Operation::Write(_) => has_applied(receiver.durable, envelope.from, request.ticket),
            },
            Message::Respond(output) => !is_pending(receiver, output.ticket),
            Message::Replicate { write, .. } => {
                receiver.durable.copies.number >= write.written.number
            }
            Message::Replicated { number } => knows(receiver, envelope.from, *number),
        }
    }
}

/// Whether a process awaits the response to a request that it has forwarded.
fn is_pending(process: Knowledge<'_, AnyPrimaryBackup>, ticket: Ticket) -> bool {
    match process.state {
        Some(state) => AnyPrimaryBackup::is_pending(state, ticket),
        None => false,
    }
}

/// Whether `primary` knows that `backup` has all writes up to `number`.
fn knows(primary: Knowledge<'_, AnyPrimaryBackup>, backup: ProcessId, number: u64) -> bool {
    match primary.state {
        Some(State::Primary(primary)) => {
            let known = primary.backups.get(&backup);
            known.is_some_and(|known| *known >= number)
        }
        Some(State::Member(_)) | None => false,
    }
}

/// True if the primary has already applied write request `ticket` from process `origin`, or would
/// ignore that request as too old.
fn has_applied(primary: &Durable<Key, Value>, origin: ProcessId, ticket: Ticket) -> bool {
    let applied = primary.applied.get(&origin);
    applied.is_some_and(|applied| applied.oldest > ticket || applied.outcomes.contains_key(&ticket))
}
