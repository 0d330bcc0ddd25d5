//! The events of a step.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf};

use super::Envelope;

/// Something that happened on the way to the next state.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Event<P: Protocol> {
    /// A process wrote a record: forced, or lazy.
    Wrote(ProcessId, RecordOf<P>, bool),
    /// A record became durable.
    Durable(ProcessId, RecordOf<P>),
    /// A record was not durable yet when its process crashed, and is gone with all that waited for it.
    Lost(ProcessId, RecordOf<P>),
    /// A message went out; or it was lost at once, because enough copies of it were in flight.
    Sent(Envelope<P::Message>, bool),
    /// A message was lost, because it was the oldest of enough on its link when another was sent.
    PushedOut(Envelope<P::Message>),
    /// The application was told.
    Told(ProcessId, P::Output),
    /// These can no longer be reached by the others, nor reach them.
    Partitioned(ProcessSet),
    /// All can reach each other again.
    Healed,
    /// Faults came to an end, and timers became accurate.
    Stabilised,
}

/// A list of [`Event`]s, or none. To get the events of a step, call [`System::explain`](crate::System::explain).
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
