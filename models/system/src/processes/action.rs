//! The actions of the environment.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};

use super::{Envelope, Envelopes};
use crate::ids::interned::Interned;

/// An action of a [`System`](crate::System).
#[derive_where(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Action<P: Protocol + 'static> {
    /// A process receives a message.
    Deliver(Interned<Envelope<P::Message>>),
    /// A message is lost for ever.
    Drop(Interned<Envelope<P::Message>>),
    /// A timer fires.
    Timeout(ProcessId, Interned<P::Timer>),
    /// The application asks for something.
    Submit(ProcessId, Interned<P::Request>),
    /// A process's oldest pending record becomes durable.
    Flush(ProcessId),
    /// A process goes down, and takes these messages of its own along.
    Crash(ProcessId, Envelopes<P::Message>),
    /// A process comes up again with what its disk holds.
    Recover(ProcessId),
    /// The network is cut between these and the others. Process 0 is among the others, so that each cut has one
    /// form; but where cuts are [one-way](crate::Environment::one_way), these hear nothing of the others.
    Partition(ProcessSet),
    /// The cut is healed.
    Heal,
    /// Faults come to an end, and timers become accurate.
    Stabilise,
}

impl<P: Protocol + 'static> Action<P> {
    /// The only process that this action can change; `None` for actions of the network and of time.
    pub fn process(&self) -> Option<ProcessId> {
        match *self {
            Action::Deliver(envelope) => Some(envelope.to),
            Action::Timeout(id, _)
            | Action::Submit(id, _)
            | Action::Flush(id)
            | Action::Crash(id, _)
            | Action::Recover(id) => Some(id),
            Action::Drop(_) | Action::Partition(_) | Action::Heal | Action::Stabilise => None,
        }
    }
}
