//! The events of a step.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf};

use super::Envelope;

/// An event within a step.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Event<P: Protocol> {
    /// A process wrote a record. The flag is `true` for a forced write, which holds back later
    /// messages and outputs until the record is durable.
    Wrote(ProcessId, RecordOf<P>, bool),
    /// A record became durable.
    Durable(ProcessId, RecordOf<P>),
    /// A record was lost in a crash before it became durable. Any messages and outputs that were
    /// waiting for the record were lost too.
    Lost(ProcessId, RecordOf<P>),
    /// A message was sent. The flag is `false` if the network dropped the message because
    /// `copies_max` copies of it were already in flight.
    Sent(Envelope<P::Message>, bool),
    /// The network dropped a message. A full link drops its oldest message, and the network may
    /// drop all messages in flight when the system stabilises.
    PushedOut(Envelope<P::Message>),
    /// A process delivered an output to the model's clients.
    Told(ProcessId, P::Output),
    /// A partition separated these processes from the others.
    Partitioned(ProcessSet),
    /// The partition healed.
    Healed,
    /// Faults came to an end, and timers became accurate.
    Stabilised,
}
