//! The sequence diagram of a run of an `ActorModel`.

use std::time::Duration;

use itertools::Itertools;

use super::reading::{Action, Envelope, Network, ReadRun, State, actor_name};
use crate::reports::sequence::{
    Beat, End, Flight, Line, LineKind, Mark, Outage, Sequence, Span, TurningPoint,
};
use crate::reports::times::milliseconds;

/// A message in flight.
struct Sending {
    envelope: Envelope,
    beat: usize,
    /// Whether the message was delivered at least once. A duplicating network keeps a message in
    /// flight after its delivery.
    was_delivered: bool,
}

struct Builder<'a> {
    names: &'a [String],
    sequence: Sequence,
    in_flight: Vec<Sending>,
    /// See [`State::clients`]. Their messages are drawn as operations.
    clients: Option<usize>,
}

/// Builds the sequence diagram of `run`. The model must have at least one actor.
pub(super) fn sequence(names: &[String], run: &ReadRun) -> Sequence {
    let mut builder = Builder {
        names,
        sequence: Sequence {
            lanes: names[..lanes(names, run)].to_vec(),
            beats: Vec::new(),
            flights: Vec::new(),
            outages: Vec::new(),
            spans: Vec::new(),
        },
        in_flight: Vec::new(),
        // A run that ends without its history does not know all operations.
        clients: run
            .steps
            .last()
            .map_or(&run.initial, |(_, last)| last)
            .clients,
    };
    for sent in run.initial.in_flight.chunk_by(|a, b| a.from == b.from) {
        if builder.is_of_clients(&sent[0]) {
            continue;
        }
        builder.begin_beat(0).lane = builder.lane_of(&sent[0]).into();
        builder.send(sent.to_vec());
    }
    if builder.sequence.beats.is_empty() {
        builder.begin_beat(0);
    }
    for (taken, (before, action, next)) in run.transitions().enumerate() {
        if run.cycle == Some(taken) {
            builder.begin_beat(taken).turning_point = Some(TurningPoint::Cycle);
        }
        builder.step((taken + 1, run.times[taken]), before, action, next);
    }
    if run.cycle == Some(run.steps.len()) {
        builder.begin_beat(run.steps.len()).turning_point = Some(TurningPoint::DeadEnd);
    }
    for Sending { envelope, beat, .. } in builder.in_flight.iter().filter(|s| !s.was_delivered) {
        let (message, to) = (envelope.message.to_string(), actor_name(names, envelope.to));
        builder.sequence.beats[*beat].not_received(LineKind::InFlight, &message, &to);
    }
    builder.sequence
}

/// The number of lifelines. A named client that is not an actor has one too, if it sends a message.
fn lanes(names: &[String], run: &ReadRun) -> usize {
    let mut senders: Vec<usize> = run.initial.in_flight.iter().map(|it| it.from).collect();
    for (_, action, _) in run.transitions() {
        if let Action::Deliver(envelope) = action {
            senders.push(envelope.from);
        }
    }
    let named = senders.into_iter().filter(|id| *id < names.len());
    named.fold(run.initial.actors.len(), |count, id| count.max(id + 1))
}

impl Builder<'_> {
    fn begin_beat(&mut self, step: usize) -> &mut Beat {
        let beats = &mut self.sequence.beats;
        beats.push(Beat {
            step,
            is_first: beats.last().is_none_or(|last| last.step != step),
            ..Beat::default()
        });
        beats.last_mut().expect("a beat was added")
    }

    fn now(&self) -> usize {
        self.sequence.beats.len() - 1
    }

    fn has_lane(&self, id: usize) -> bool {
        id < self.sequence.lanes.len()
    }

    /// Whether a message is a request of [`Builder::clients`], or a response.
    fn is_of_clients(&self, envelope: &Envelope) -> bool {
        (self.clients).is_some_and(|clients| envelope.from.max(envelope.to) >= clients)
    }

    /// Chooses the lifeline beside which a message's text appears. This is normally the sender's
    /// lifeline. If the sender has none, the receiver's is used.
    fn lane_of(&self, envelope: &Envelope) -> usize {
        let mut ends = [envelope.from, envelope.to].into_iter();
        ends.find(|id| self.has_lane(*id)).unwrap_or(0)
    }

    fn step(
        &mut self,
        (number, time): (usize, Option<Duration>),
        before: &State,
        action: &Action,
        next: &State,
    ) {
        let (lane, mark, text) = match action {
            Action::Stabilise(..) => return self.stabilise(number, next),
            Action::Wait | Action::HeldBack(..) => return,
            Action::EndDuplicates => (0, None, "duplicates end".to_owned()),
            Action::Partition(apart) => {
                let names = apart.iter().map(|id| actor_name(self.names, *id));
                let text = format!("partition: {} cut off", names.format(", "));
                (apart[0], None, text)
            }
            Action::Deliver(sent) => (sent.to, Some(Mark::Delivery), sent.message.to_string()),
            Action::Drop(lost) => {
                let text = format!("{} ⇢ {}", lost.message, actor_name(self.names, lost.to));
                (self.lane_of(lost), None, text)
            }
            Action::Timeout(id, timer) => (*id, Some(Mark::Timeout), timer.to_string()),
            Action::Crash(id) => (*id, Some(Mark::Crash), "crashes".to_owned()),
            Action::Recover(id) => (*id, Some(Mark::Recovery), "recovers".to_owned()),
            Action::Choose(id, key, option) if option.is_unit() => {
                (*id, Some(Mark::Delivery), format!("{key} completes"))
            }
            Action::Choose(id, key, option) => (
                *id,
                Some(Mark::Delivery),
                format!("chooses {option} for {key}"),
            ),
        };
        let text = match time {
            Some(time) => format!("{text} at {}", milliseconds(time)),
            None => text,
        };
        // The client of a liveness property sends a request at the moment of its delivery.
        if let Action::Deliver(request) = action
            && !before.in_flight.contains(request)
            && request.from >= before.actors.len()
            && self.has_lane(request.from)
        {
            self.begin_beat(number).lane = Some(request.from);
            self.send(vec![request.clone()]);
        }
        self.invoke(number, lane, before, next);
        let beat = self.begin_beat(number);
        (beat.lane, beat.mark) = (Some(lane), mark);
        let kind = mark.map_or(LineKind::Lost, LineKind::Heading);
        beat.lines.push(Line { kind, text });
        if let Some(actor) = next.actors.get(lane)
            && let Some(saved) = &actor.storage
            && actor.storage != before.actors[lane].storage
        {
            let (kind, text) = (LineKind::Durable, saved.to_string());
            beat.lines.push(Line { kind, text });
        }
        let now = self.now();
        let outages = &mut self.sequence.outages;
        match action {
            Action::Deliver(envelope) => {
                self.land(
                    envelope,
                    End::Delivered(now),
                    before.network == Network::Duplicating || envelope.from >= before.first_client,
                );
            }
            Action::Drop(envelope) => self.land(envelope, End::Lost(now), false),
            Action::Crash(_) => outages.push(Outage {
                lane,
                from: now,
                to: None,
            }),
            Action::Recover(_) => {
                if let Some(outage) = outages.iter_mut().rfind(|outage| outage.lane == lane) {
                    outage.to = Some(now);
                }
            }
            Action::Timeout(..)
            | Action::HeldBack(..)
            | Action::Choose(..)
            | Action::Stabilise(..)
            | Action::Partition(_)
            | Action::EndDuplicates
            | Action::Wait => {}
        }
        self.send(before.sent(action, next));
        self.respond(number, lane, next);
    }

    /// Begins the operation whose request the process of `lane` takes in the next beat.
    fn invoke(&mut self, number: usize, lane: usize, before: &State, next: &State) {
        let Some(clients) = self.clients else { return };
        for operation in next.operations.iter().skip(before.operations.len()) {
            let text = format!("client {} begins", operation.client);
            let from = self.beat_of_clients(number, clients, text.clone());
            self.sequence.spans.push(Span {
                lane: clients,
                column: operation.client,
                from,
                to: None,
            });
            self.sequence.flights.push(Flight {
                from: clients,
                to: lane,
                sent: from,
                end: End::Delivered(from + 1),
                text,
            });
        }
    }

    /// Ends the operations that the process of `lane` has answered in the last beat.
    fn respond(&mut self, number: usize, lane: usize, next: &State) {
        let Some(clients) = self.clients else { return };
        let sent = self.now();
        for (index, operation) in next.operations.iter().enumerate() {
            if !operation.has_returned || self.sequence.spans[index].to.is_some() {
                continue;
            }
            let text = format!("done: {}", operation.words);
            let to = self.beat_of_clients(number, clients, text.clone());
            self.sequence.spans[index].to = Some(to);
            self.sequence.flights.push(Flight {
                from: lane,
                to: clients,
                sent,
                end: End::Delivered(to),
                text,
            });
        }
    }

    fn beat_of_clients(&mut self, number: usize, clients: usize, text: String) -> usize {
        let beat = self.begin_beat(number);
        beat.lane = Some(clients);
        let kind = LineKind::Heading(Mark::Delivery);
        beat.lines.push(Line { kind, text });
        self.now()
    }

    /// Marks the point in the diagram at which the network becomes synchronous. Also labels the
    /// undelivered messages that the network drops at that point.
    fn stabilise(&mut self, number: usize, next: &State) {
        self.begin_beat(number).turning_point = Some(TurningPoint::Stabilisation);
        let is_lost = |sending: &mut Sending| !next.in_flight.contains(&sending.envelope);
        for lost in self
            .in_flight
            .extract_if(.., is_lost)
            .filter(|it| !it.was_delivered)
        {
            let (message, to) = (lost.envelope.message.to_string(), lost.envelope.to);
            let kind = match to < next.actors.len() {
                true => LineKind::Lost,
                false => LineKind::InFlight,
            };
            self.sequence.beats[lost.beat].not_received(
                kind,
                &message,
                &actor_name(self.names, to),
            );
        }
    }

    fn send(&mut self, mut envelopes: Vec<Envelope>) {
        envelopes.retain(|envelope| !self.is_of_clients(envelope));
        let beat = self.now();
        self.in_flight
            .extend(envelopes.into_iter().map(|envelope| Sending {
                envelope,
                beat,
                was_delivered: false,
            }));
    }

    /// Adds the arrow of a delivered or lost message. If several copies are in flight, the arrow
    /// starts where the oldest copy was sent.
    fn land(&mut self, envelope: &Envelope, end: End, stays_in_flight: bool) {
        let Some(place) = self.in_flight.iter().position(|s| s.envelope == *envelope) else {
            return;
        };
        if self.has_lane(envelope.from) && self.has_lane(envelope.to) {
            self.sequence.flights.push(Flight {
                from: envelope.from,
                to: envelope.to,
                sent: self.in_flight[place].beat,
                end,
                text: envelope.message.to_string(),
            });
        }
        match stays_in_flight {
            true => self.in_flight[place].was_delivered = true,
            false => drop(self.in_flight.remove(place)),
        }
    }
}
