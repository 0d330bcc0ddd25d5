//! The actions of a model: message deliveries, timeouts, client requests, disk flushes and faults.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};

use super::{Envelope, Envelopes};
use crate::ids::interned::Interned;

/// An action of a [`System`](crate::System).
#[derive_where(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Action<P: Protocol + 'static> {
    /// A process receives a message.
    Deliver(Interned<Envelope<P::Message>>),
    /// The network drops a message.
    Drop(Interned<Envelope<P::Message>>),
    /// A timer fires.
    Timeout(ProcessId, Interned<P::Timer>),
    /// A client submits a request to a process.
    Submit(ProcessId, Interned<P::Request>),
    /// A process's oldest buffered disk write becomes durable.
    Flush(ProcessId),
    /// A process crashes, and the listed messages from that process are lost.
    Crash(ProcessId, Envelopes<P::Message>),
    /// A process restarts from its disk.
    Recover(ProcessId),
    /// The network partitions. For a two-way partition, the field is the side without process 0.
    /// For a [one-way](crate::Environment::one_way) partition, it is the side that cannot receive.
    Partition(ProcessSet),
    /// The partition heals.
    Heal,
    /// The global stabilisation time (GST): faults stop, and timers no longer fire prematurely.
    Stabilise,
}

impl<P: Protocol + 'static> Action<P> {
    /// The only process that this action can change, or `None` if it affects only the environment.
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
