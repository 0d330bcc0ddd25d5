//! Models operation-based CRDTs, whose operations reach all replicas in causal order.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;
use quorate::replication::Ticket;
use quorate::replication::operation_based::{
    DataType, Durable, Message, OperationBased, Rules, State,
};
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, Knowledge};

use super::object::Object;
use super::{BY_COPIES, Key, Replicated};

pub mod mutants;
pub(crate) mod parameters;
mod shown;

/// Operation-based CRDTs, whose `Rules` a mutant can override.
pub(crate) type Objects<T> = OperationBased<Key, T, &'static dyn Rules>;
/// Either the correct protocol or one of its mutants.
pub(crate) type AnyOperationBased<T> = Mutated<Objects<T>>;

impl<O, T> Replicated<O> for AnyOperationBased<T>
where
    O: Object,
    T: DataType<Write = O::Write, Value = O::Value, State: Send + Sync, Effect: Send + Sync>,
{
    fn copy(&self, _: ProcessId, state: &State<Key, T>) -> Option<BTreeMap<Key, O::Value>> {
        let objects = state.stored.objects.iter();
        let values = objects.map(|(key, object)| (*key, T::value(object)));
        let initial = T::value(&T::State::default());
        Some(values.filter(|(_, value)| *value != initial).collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, T>, _: &Self::Durable) -> Vec<Fact> {
        shown::facts(self, state)
    }

    fn is_update(message: &Self::Message) -> bool {
        matches!(message, Message::Update(_))
    }

    fn is_pending(_: &State<Key, T>, _: Ticket) -> bool {
        false
    }

    fn request_of(_: &Envelope<Message<Key, T::Effect>>) -> Option<(ProcessId, Ticket)> {
        None
    }

    fn is_past_for_sender(
        rule: usize,
        envelope: &Envelope<Message<Key, T::Effect>>,
        sender: Knowledge<'_, Self>,
    ) -> bool {
        match &envelope.message {
            Message::Update(update) => {
                let number = update.number(envelope.from);
                is_told(rule, sender, envelope.from, envelope.to, number)
            }
            Message::Delivered { .. } => true,
        }
    }

    fn is_past_for_receiver(
        rule: usize,
        envelope: &Envelope<Message<Key, T::Effect>>,
        receiver: Knowledge<'_, Self>,
    ) -> bool {
        match &envelope.message {
            Message::Update(update) => {
                let delivered = receiver.durable.clock.number(envelope.from);
                update.number(envelope.from) <= delivered
            }
            Message::Delivered { number } => {
                is_told(rule, receiver, envelope.to, envelope.from, *number)
            }
        }
    }
}

/// Whether the process `me` knows that its first `number` updates have reached `other`.
///
/// The answer is used to discard obsolete messages, so a crash must not be able to undo it. This
/// function therefore reads volatile state only if `rule` is `BY_COPIES`. Models with crashes never
/// use that rule.
fn is_told<T: DataType>(
    rule: usize,
    process: Knowledge<'_, AnyOperationBased<T>>,
    me: ProcessId,
    other: ProcessId,
    number: u64,
) -> bool {
    let Durable {
        clock, unconfirmed, ..
    } = process.durable;
    let first = unconfirmed.first_key_value();
    let everywhere = first.map_or(clock.number(me), |(first, _)| first - 1);
    let state = process.state.filter(|_| rule == BY_COPIES);
    everywhere >= number || state.is_some_and(|state| state.delivered.number(other) >= number)
}
