//! The events of a step.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf};

use super::Envelope;

/// An event within a step.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Event<P: Protocol> {
    /// A process wrote a record. The flag is `true` for a forced write, and `false` for a lazy one.
    Wrote(ProcessId, RecordOf<P>, bool),
    /// A record became durable.
    Durable(ProcessId, RecordOf<P>),
    /// A crash lost a pending record, along with the effects that were waiting for it.
    Lost(ProcessId, RecordOf<P>),
    /// A message was sent. The flag is `false` if the message exceeded `copies_max` and was lost.
    Sent(Envelope<P::Message>, bool),
    /// A message was lost, because it was the oldest on a full link or the system stabilised.
    PushedOut(Envelope<P::Message>),
    /// A process released an output to the application.
    Told(ProcessId, P::Output),
    /// A partition separated these processes from the others.
    Partitioned(ProcessSet),
    /// The partition healed.
    Healed,
    /// Faults came to an end, and timers became accurate.
    Stabilised,
}

/// Records [`Event`]s, unless switched off. See also [`System::explain`](crate::System::explain).
#[derive_where(Debug)]
pub struct Journal<P: Protocol>(Option<Vec<Event<P>>>);

impl<P: Protocol> Journal<P> {
    /// A journal that keeps nothing.
    pub fn off() -> Self {
        Self(None)
    }

    /// A journal that keeps everything.
    pub fn recording() -> Self {
        Self(Some(Vec::new()))
    }

    /// The events that were kept, in order.
    pub fn into_events(self) -> Vec<Event<P>> {
        self.0.unwrap_or_default()
    }
}
