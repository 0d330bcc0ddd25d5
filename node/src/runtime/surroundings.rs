//! The host of a node's process.

use std::time::{Duration, Instant};

use quorate::protocol::{Effect, Input, ProcessId, Protocol};

use super::{Host, Inspection, Service, Trace};
use crate::environment::now;
use crate::transport::{Transport, Urgency, Wire};

/// The longest time for which a message [waits](Service::may_wait) to share a packet with the next
/// one. To the protocol this is a network delay, which the models cover.
const LINGER: Duration = Duration::from_millis(5);

/// A transport, and the deadlines of its deferred messages.
pub(super) struct Network {
    pub(super) transport: Transport,
    /// Each peer with the time at which its messages are due, earliest first.
    waiting: Vec<(ProcessId, Instant)>,
}

impl Network {
    pub(super) fn new(transport: Transport) -> Self {
        let waiting = Vec::new();
        Self { transport, waiting }
    }

    fn on_sent(&mut self, to: ProcessId, urgency: Urgency) {
        let place = self.waiting.iter().position(|(peer, _)| *peer == to);
        match (urgency, place) {
            (Urgency::Now, Some(place)) => {
                // Flush explicitly, because the outbox may have dropped the urgent message.
                self.transport.flush(self.waiting.remove(place).0);
            }
            (Urgency::Later, None) => self.waiting.push((to, now() + LINGER)),
            (Urgency::Now, None) | (Urgency::Later, Some(_)) => {}
        }
    }

    /// When the next waiting message is due.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.waiting.first().map(|(_, due)| *due)
    }

    /// Sends the messages that have waited for long enough.
    pub(super) fn flush_due(&mut self, now: Instant) {
        for (peer, _) in self.waiting.extract_if(.., |(_, due)| *due <= now) {
            self.transport.flush(peer);
        }
    }
}

/// The surroundings of the process: the network, the service for clients, and the trace. The
/// service chooses how long timers run.
pub(super) struct Surroundings<M, S> {
    pub(super) me: ProcessId,
    pub(super) network: Network,
    pub(super) wire: Wire<M>,
    pub(super) service: S,
    pub(super) trace: Option<Trace>,
}

impl<P: Protocol, S: Service<P>> Host<P> for Surroundings<P::Message, S> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        let message = match self.wire.without_additions {
            Some(convert) if !self.network.transport.has_additions(to) => convert(message),
            _ => Some(message),
        };
        let Some(message) = message else { return };
        let position = self.wire.position.and_then(|position| position(&message));
        let urgency = match self.service.may_wait(&message) {
            true => Urgency::Later,
            false => Urgency::Now,
        };
        self.network
            .transport
            .send_with(to, &message, urgency, position);
        self.network.on_sent(to, urgency);
    }

    fn emit(&mut self, output: P::Output) {
        self.service.tell(output);
    }

    fn duration(&mut self, timer: &P::Timer) -> Duration {
        self.service.duration(timer)
    }

    fn duration_in(&mut self, state: &P::State, timer: &P::Timer) -> Duration {
        self.service.duration_in(state, timer)
    }

    fn step(&mut self, input: &Input<P>, effects: &[Effect<P>]) {
        if let Some(trace) = &mut self.trace {
            trace.step(self.me, input, effects);
        }
    }

    fn durable(&mut self, count: usize) {
        self.service.inspect(Inspection::Durable(count));
        if let Some(trace) = &mut self.trace {
            trace.durable(self.me, count);
        }
    }

    fn watches(&self) -> bool {
        self.trace.is_some()
    }
}
