//! Registers that a primary replicates to its backups.
//!
//! The primary numbers each write, and sends it to the backups until they acknowledge it. Other
//! processes forward their clients' requests. No backup ever takes over.

use quorate::protocol::ProcessId;
use quorate::replication::primary_backup::{Message, PrimaryBackup, Rules, State};
use quorate_checker::shown::Fact;

use super::objects::{Objects, Reply};
use super::{Copies, Key, Replicated, Value};

pub(super) mod instances;
pub mod mutants;
pub(crate) mod parameters;
mod view;

/// The protocol. A mutant plants its bug by overriding a method of `Rules`.
pub(crate) type Registers = PrimaryBackup<Key, Value, &'static dyn Rules>;

impl Replicated for Registers {
    const OBJECTS: Objects = Objects::Registers;

    fn copies(&self, process: ProcessId, state: &State<Key, Value>) -> Option<Copies> {
        let copies = match state {
            State::Primary(primary) => &primary.copies,
            State::Member(member) if self.is_backup(process) => &member.copies,
            State::Member(_) => return None,
        };
        let registers = copies.registers.iter();
        Some(
            registers
                .map(|(key, it)| (*key, Reply::Number(it.value.into())))
                .collect(),
        )
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>) -> Vec<Fact> {
        view::facts(self, state)
    }

    fn request_answered_by(message: &Message<Key, Value>) -> Option<u64> {
        match message {
            Message::Respond(output) => Some(output.ticket),
            _ => None,
        }
    }
}
