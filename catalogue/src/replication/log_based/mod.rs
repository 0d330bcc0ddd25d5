//! Models registers that are stored in a replicated log.

use std::collections::BTreeMap;

use quorate::protocol::{Driver, ProcessId};
use quorate::raft::{self, Durable, Role, Term};
use quorate::replication::log_based::{LogBased, Message, Replica, Rules, State, Timer, Write};
use quorate::replication::{Operation, Ticket};
use quorate_actors::shown::raft as shown;
use quorate_checker::shown::Fact;
use quorate_system::mutant::Mutated;
use quorate_system::other_words::hold_back_in_other_words;
use quorate_system::{Application, Envelope, Knowledge, Process, System, SystemState};

use super::{BY_COPIES, BY_REQUEST, Key, Replicated, Value, object};
use crate::raft::cut::canonical_on_each_side;
use crate::raft::other_terms::{HaveTerms, Rename, renamed, renamed_record};
use crate::raft::spent::is_late;

pub mod mutants;
pub(crate) mod parameters;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Key, Value>>;

/// The protocol under test. Its `Rules` are a trait object, so that a mutant can replace them.
pub(crate) type Registers = LogBased<Key, Value, &'static dyn Rules>;
/// The common type of the correct protocol and its mutants.
pub(crate) type AnyLogBased = Mutated<Registers>;

impl Replicated<object::Registers> for AnyLogBased {
    fn facts(
        &self,
        me: ProcessId,
        state: &State<Key, Value>,
        durable: &Durable<Replica<Key, Value>>,
    ) -> Vec<Fact> {
        shown::facts(me, &state.server, durable)
    }

    fn copy(
        &self,
        _: ProcessId,
        state: &State<Key, Value>,
    ) -> Option<BTreeMap<Key, Option<Value>>> {
        let registers = state.server.applied.machine.registers.iter();
        Some(registers.map(|(key, value)| (*key, Some(*value))).collect())
    }

    fn is_pending(state: &State<Key, Value>, ticket: Ticket) -> bool {
        state.pending.contains_key(&ticket)
    }

    fn request_of(envelope: &Posted) -> Option<(ProcessId, Ticket)> {
        match &envelope.message {
            Message::Forward { request, .. } => Some((envelope.from, request.ticket)),
            Message::Version { ticket, .. } => Some((envelope.to, *ticket)),
            Message::Raft(_) => None,
        }
    }

    /// A forwarded write is obsolete once its sender stops waiting for it, because the write has
    /// then been committed and applied. However, a sender also stops waiting if it crashes. The
    /// message is therefore discarded only under [`BY_COPIES`], the rule for models without
    /// crashes.
    fn is_past_for_sender(rule: usize, envelope: &Posted, sender: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Raft(_) | Message::Version { .. } => rule == BY_REQUEST,
            Message::Forward { request, .. } => {
                let is_pending = |state| Self::is_pending(state, request.ticket);
                rule == BY_COPIES && !sender.state.is_some_and(is_pending)
            }
        }
    }

    /// Whether the message can no longer affect its receiver, so that the search may discard it.
    ///
    /// Replicas forward client requests to the leader. The search keeps a forwarded write until the
    /// receiver has committed it, because a new leader could overwrite an uncommitted entry. The
    /// search always keeps a forwarded read, because a new leader would process the read again.
    fn is_past_for_receiver(_: usize, envelope: &Posted, receiver: Knowledge<'_, Self>) -> bool {
        match &envelope.message {
            Message::Raft(message) => {
                let server = receiver.state.map(|state| &state.server);
                is_late(message, server, receiver.durable.term)
            }
            Message::Version { ticket, .. } => {
                let waits = |state: &State<Key, Value>| {
                    let pending = state.pending.get(ticket);
                    pending.is_some_and(|pending| pending.version.is_none())
                };
                !receiver.state.is_some_and(waits)
            }
            Message::Forward { request, .. } => match request.operation {
                Operation::Write(_) => receiver.state.is_some_and(|state| {
                    let log = &receiver.durable.log;
                    let mut committed =
                        (log.before().index..state.server.commit).zip(log.entries());
                    committed
                        .any(|(_, (_, entry))| Write::is_in(entry, envelope.from, request.ticket))
                }),
                Operation::Read => false,
            },
        }
    }

    fn campaign(_: ProcessId, state: &State<Key, Value>, timer: &Timer) -> Option<u64> {
        (*timer == Timer::Raft(raft::Timer::Election)).then_some(state.server.term + 1)
    }

    fn canonical<A: Application<Self>>(
        system: &System<Self, A>,
        state: &SystemState<Self, A>,
    ) -> SystemState<Self, A> {
        canonical_on_each_side::<Self, A, Replicas>(system, state)
    }

    fn are_ready(states: &[&State<Key, Value>]) -> bool {
        let leads = |state: &&&State<Key, Value>| matches!(state.server.role, Role::Leader(_));
        states.iter().find(leads).is_some_and(|leader| {
            let last = leader.server.log.last().index;
            last > 0 && states.iter().all(|state| state.server.commit == last)
        })
    }
}

/// Gives access to each process's Raft server, so that the checker can renumber its terms.
struct Replicas;

impl HaveTerms<AnyLogBased> for Replicas {
    fn current(process: &Process<AnyLogBased>) -> impl Iterator<Item = Term> {
        let knows = process.state().map(|knows| knows.server.term);
        knows.into_iter().chain([process.durable.term])
    }

    fn renamed_process(process: &Process<AnyLogBased>, rename: Rename<'_>) -> Process<AnyLogBased> {
        let driver = process.driver.as_ref().map(|driver| Driver {
            hold_back: hold_back_in_other_words(
                &driver.hold_back,
                &mut (&mut *rename),
                |record, rename| renamed_record(record, *rename),
                |message, rename| Self::renamed_message(message, *rename),
                |output, _| output.clone(),
            ),
            state: State {
                server: renamed(&driver.state.server, rename),
                ..driver.state.clone()
            },
        });
        Process {
            id: process.id,
            driver,
            durable: renamed(&process.durable, rename),
        }
    }

    fn renamed_message(message: &Message<Key, Value>, rename: Rename<'_>) -> Message<Key, Value> {
        match message {
            Message::Raft(message) => Message::Raft(renamed(message, rename)),
            Message::Forward { .. } | Message::Version { .. } => message.clone(),
        }
    }
}
