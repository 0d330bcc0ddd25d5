//! Write-once registers. Each register runs single-decree Paxos to choose its value.
//!
//! [`crate::registers`] is a second model of the same protocol. There, a client can retry at
//! another node, and `Decision` messages can be turned off.

use std::collections::BTreeMap;

use quorate::paxos::{self, Rules};
use quorate::protocol::ProcessId;
use quorate::registers::{self, Durable, Message, Register, State, Timer};
use quorate::replication::Ticket;
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::{Envelope, Knowledge};

use super::object::WriteOnceRegisters;
use super::{BY_COPIES, BY_REQUEST, Key, Replicated, Value};
use crate::registers::{next_round, shown, spent};

pub(crate) mod mutants;
pub(crate) mod parameters;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Key, Value>>;

/// Write-once registers that run Paxos. The Paxos rules are a trait object, so that a mutant can
/// replace one rule with a buggy version.
pub type Registers = registers::Registers<Key, Value, &'static dyn Rules>;
/// The common type of the correct protocol and its mutants.
pub type AnyWriteOnce = Mutated<Registers>;

// This model finds its obsolete messages with the module `registers::spent`. That module must
// number the reasons for discarding a message in the same way as the replication models do.
const _: () = assert!(BY_REQUEST == spent::SETTLED && BY_COPIES == spent::PAST);

impl Replicated<WriteOnceRegisters> for AnyWriteOnce {
    fn facts(&self, _: ProcessId, state: &State<Key, Value>, _: &Durable<Key, Value>) -> Vec<Fact> {
        shown::facts(self, state)
    }

    fn copy(
        &self,
        _: ProcessId,
        state: &State<Key, Value>,
    ) -> Option<BTreeMap<Key, Option<Value>>> {
        let chosen = state.iter().filter_map(|(key, register)| match register {
            Register::Chosen(value) => Some((*key, Some(*value))),
            Register::Open(_) => None,
        });
        Some(chosen.collect())
    }

    fn is_pending(state: &State<Key, Value>, ticket: Ticket) -> bool {
        let mut registers = state.values();
        registers
            .any(|register| matches!(register, Register::Open(decree) if decree.is_pending(ticket)))
    }

    fn request_of(envelope: &Posted) -> Option<(ProcessId, Ticket)> {
        match &envelope.message {
            Message::Poll { ticket, .. } => Some((envelope.from, *ticket)),
            Message::Vote { ticket, .. } => Some((envelope.to, *ticket)),
            Message::Decree { .. } => None,
        }
    }

    fn is_past_for_sender(rule: usize, envelope: &Posted, sender: Knowledge<'_, Self>) -> bool {
        spent::is_past_for_sender(rule, &envelope.message, sender, spent::has_written)
    }

    fn is_past_for_receiver(rule: usize, envelope: &Posted, receiver: Knowledge<'_, Self>) -> bool {
        spent::is_past_for_receiver(rule, &envelope.message, receiver)
    }

    /// If `timer` would start a ballot, returns that ballot's round number. Each proposer owns one
    /// ballot per round, so a round corresponds to an election term.
    fn campaign(me: ProcessId, state: &State<Key, Value>, timer: &Timer<Key>) -> Option<u64> {
        match timer {
            Timer::Decree {
                key,
                timer: paxos::Timer::Campaign,
                ..
            } => match state.get(key) {
                Some(Register::Open(decree)) => next_round(me, decree),
                _ => None,
            },
            _ => None,
        }
    }
}
