//! Messages that a test puts into the network.

use quorate::cluster::Envelope;
use quorate::protocol::ProcessId;

/// A message with its sender and its receiver.
pub fn addressed<M>(from: ProcessId, to: ProcessId, message: M) -> Envelope<M> {
    Envelope { from, to, message }
}
