//! Connects a node's process to the network, the client service and the trace.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use quorate::codec;
use quorate::protocol::{Effect, Input, LogEvent, ProcessId, Protocol, ValueChecks};
use quorate::replicated_log::Alarm;
use tokio::sync::mpsc::Sender;

use super::{ClockReading, Host, Inspection, Service, Trace};
use crate::environment::{continuous_now, now};
use crate::transport::{Transport, Urgency, Wire};

/// How long a message [may be deferred](Service::may_wait) so that it can share a packet with the
/// next one. The protocol sees only a network delay, which the models already allow for.
const LINGER: Duration = Duration::from_millis(5);
/// Further messages of a process to itself are lost, like those for a peer that does not keep up.
const OWN_MESSAGES_MAX: usize = 1 << 20;

/// A transport, and the deadlines of its deferred messages.
pub(super) struct Network {
    pub(super) transport: Transport,
    /// The peers that have deferred messages, each with its send deadline, earliest first.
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
                // Sending an urgent message normally flushes the deferred messages. Flush
                // explicitly, in case the outbox has dropped the urgent message.
                self.transport.flush(self.waiting.remove(place).0);
            }
            (Urgency::Later, None) => self.waiting.push((to, now() + LINGER)),
            (Urgency::Now, None) | (Urgency::Later, Some(_)) => {}
        }
    }

    /// The earliest time at which a deferred message must be sent.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.waiting.first().map(|(_, due)| *due)
    }

    /// Sends the deferred messages whose deadline has passed.
    pub(super) fn flush_due(&mut self, now: Instant) {
        for (peer, _) in self.waiting.extract_if(.., |(_, due)| *due <= now) {
            self.transport.flush(peer);
        }
    }
}

/// The `Host` that performs a process's effects: messages go to the network, and outputs go to the
/// client service. The service also chooses the duration of each timer.
pub(super) struct Surroundings<P: Protocol, S> {
    pub(super) me: ProcessId,
    pub(super) network: Network,
    pub(super) wire: Wire<P::Message>,
    pub(super) service: S,
    pub(super) trace: Option<Trace>,
    /// The messages that the process has sent to itself, until the inbox has room for them.
    pub(super) own_messages: VecDeque<P::Message>,
    pub(super) checks: Option<ValueChecks<P>>,
    /// Why a message has failed its check. The node then stops at the end of the turn.
    pub(super) unsendable: Option<codec::Error>,
    /// The alarm that has stopped the process. The node then stops at the end of the turn.
    pub(super) alarm: Option<Alarm>,
}

impl<P: Protocol, S> Surroundings<P, S> {
    /// Whether the node currently [turns away](crate::transport::Unusable) from this message.
    pub(super) fn ignores(&self, protocol: &P, from: ProcessId, message: &P::Message) -> bool {
        let Some(unusable) = &self.wire.features.unusable else {
            return false;
        };
        if P::has_snapshot_chunk(message) && !unusable.admits_snapshots() {
            return true;
        }
        protocol.claims_leadership(message) && !unusable.admits(from)
    }

    /// Passes the process's messages to its own inbox. Those that do not fit wait for the next turn,
    /// which the full inbox causes.
    pub(super) fn deliver_own_messages(&mut self, inbox: &Sender<(ProcessId, P::Message)>) {
        while let Some(message) = self.own_messages.pop_front() {
            match inbox.try_reserve() {
                Ok(place) => place.send((self.me, message)),
                Err(_) => return self.own_messages.push_front(message),
            }
        }
    }

    fn send_to_self(&mut self, message: P::Message) {
        if self.own_messages.len() < OWN_MESSAGES_MAX {
            self.own_messages.push_back(message);
        } else {
            let why = "it sends itself messages faster than it handles them";
            self.network.transport.report_unsendable(self.me, &why);
        }
    }
}

impl<P: Protocol, S: Service<P>> Host<P> for Surroundings<P, S> {
    fn read_clocks(&mut self, _: Instant) -> ClockReading {
        ClockReading {
            continuous: continuous_now(),
            monotonic: now(),
        }
    }

    fn send(&mut self, to: ProcessId, message: P::Message) {
        if to == self.me {
            return self.send_to_self(message);
        }
        if let Some(checks) = &self.checks
            && let Err(error) = (checks.message)(&message)
        {
            self.unsendable.get_or_insert(error);
            return;
        }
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
        match (P::log_event(&output), &self.wire.features.unusable) {
            (Some(LogEvent::Alarm(alarm)), _) => self.alarm = Some(alarm),
            (Some(event), Some(unusable)) => unusable.on_event(event),
            _ => {}
        }
        self.service.tell(output);
    }

    fn duration(&mut self, state: &P::State, timer: &P::Timer) -> Duration {
        self.service.duration(state, timer)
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
