//! Arranges the events of a run for a [sequence diagram](quorate_checker::sequence).
//!
//! Time runs downwards in rows, called *beats*. A beat shows one process at one moment, and a step
//! may take several beats.
//!
//! Each message is an arrow, which starts where the message enters the network. If the message has
//! to wait for a disk flush, the arrow starts at that flush. The arrow ends where the message
//! arrives or is lost. A message never arrives in the beat in which it was sent.

use derive_where::derive_where;
use itertools::Itertools;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::sequence::{
    Beat, End, Flight, Line, LineKind, Mark, Outage, Sequence, TurningPoint,
};
use quorate_checker::shown::Colours;

use super::{Application, System, SystemState};
use crate::environment::{Environment, NetworkKind};
use crate::ids::model::IdRun;
use crate::ids::state::{VIEW, parts};
use crate::ids::{self, Id, IdEvent, IdSystem, Scratch};
use crate::processes::text::{ActionText, EventText, Narrator, Notation, PendingText, Text, sides};
use crate::processes::{Action, Envelope, Event};

/// The default width of a diagram, in pixels.
const WIDTH: u16 = 900;

/// The events of a run.
#[derive_where(Clone, Debug)]
pub struct Recording<P: Protocol + 'static> {
    /// The events of the processes' start-up, before the first step.
    pub start: Vec<Event<P>>,
    /// The steps.
    pub steps: Vec<RecordedStep<P>>,
    /// The effects, such as sends, that are still waiting for a disk flush when the run ends. Each
    /// is given as `(process, description)`.
    pub held_back: Vec<(ProcessId, String)>,
    /// The number of steps before the cycle, if the run is infinite.
    pub cycle: Option<usize>,
}

/// A step of a run.
#[derive_where(Clone, Debug)]
pub struct RecordedStep<P: Protocol + 'static> {
    /// The action.
    pub action: Action<P>,
    /// The events that the action caused.
    pub events: Vec<Event<P>>,
    /// The messages in flight afterwards.
    pub in_flight: Vec<Envelope<P::Message>>,
    /// The messages that the model dropped as soon as they were sent (`Application::is_lost`).
    pub lost: Vec<Envelope<P::Message>>,
}

/// Draws a run as an SVG sequence diagram that is about `width` pixels wide.
pub fn sequence_diagram<P: Protocol + 'static>(
    names: Vec<String>,
    environment: &Environment,
    recording: Recording<P>,
    width: u16,
    colours: Colours,
) -> String {
    let notation = Notation::PLAIN;
    let steps = recording.steps.iter().map(|step| StepText {
        action: step.action.text(notation),
        events: texts(&step.events, notation),
        in_flight: step.in_flight.iter().map(|it| it.text(notation)).collect(),
        lost: step.lost.iter().map(|it| it.text(notation)).collect(),
    });
    let script = Script {
        down: Vec::new(),
        start: texts(&recording.start, notation),
        steps: steps.collect(),
        held_back: recording.held_back,
        cycle: recording.cycle,
    };
    script.draw(
        Narrator {
            names,
            environment,
            notation,
        },
        width,
        colours,
    )
}

fn texts<P: Protocol + 'static>(events: &[Event<P>], notation: Notation) -> Vec<EventText> {
    events.iter().map(|event| event.text(notation)).collect()
}

/// A [`Recording`] with the protocol's values formatted as text.
struct Script {
    /// The processes that are down in the first state.
    down: Vec<ProcessId>,
    start: Vec<EventText>,
    steps: Vec<StepText>,
    held_back: Vec<(ProcessId, String)>,
    cycle: Option<usize>,
}

/// A [`RecordedStep`] with the protocol's values formatted as text.
struct StepText {
    action: ActionText,
    events: Vec<EventText>,
    in_flight: Vec<Envelope<Text>>,
    lost: Vec<Envelope<Text>>,
}

/// Looks up interned values by id, and formats them as text.
trait Wording {
    fn action(&self, action: ids::Action) -> ActionText;
    fn message(&self, message: Id) -> Envelope<Text>;
    fn events(&self, id_events: Vec<IdEvent>) -> Vec<EventText>;
    fn pending(&self, process: Id, names: &[String]) -> Vec<PendingText>;
}

impl Script {
    /// Formats `run` as text. Set `begins_late` if the run begins after the processes have started.
    /// The arrows of messages that are already in flight then start at the top of the diagram.
    fn of(
        (system, wording): (IdSystem<'_>, &dyn Wording),
        run: &IdRun,
        begins_late: bool,
        names: &[String],
    ) -> Self {
        let tables = system.tables;
        let in_flight = |state: &[Id]| {
            let outboxes = parts(state).1.iter().map(|id| tables.outbox(*id));
            let messages = outboxes.flat_map(|outbox| &outbox.in_flight);
            messages.map(|sent| wording.message(sent.id)).collect_vec()
        };
        let start = if begins_late {
            let sent = in_flight(&run.initial).into_iter();
            sent.map(|sent| EventText::Sent(sent, true)).collect()
        } else {
            let mut scratch = Scratch::recording();
            system.initial(run.initial[VIEW], &mut scratch);
            wording.events(scratch.id_events.unwrap_or_default())
        };
        let mut at = &run.initial[..];
        let steps = run.steps.iter().map(|(action, next)| {
            let step = system.explain(std::mem::replace(&mut at, next), *action);
            let (_, id_events) = step.unwrap_or_default();
            let sent = id_events.iter().filter_map(|id_event| match id_event {
                IdEvent::Step(process, input, _) => system.outcome(*process, *input).sent,
                _ => None,
            });
            let sent = sent.flat_map(|list| tables.list(list).iter().copied());
            let lost = sent.filter(|message| tables.message(*message).is_lost);
            StepText {
                action: wording.action(*action),
                lost: lost.map(|message| wording.message(message)).collect(),
                in_flight: in_flight(next),
                events: wording.events(id_events),
            }
        });
        let (steps, names, mut held_back) = (steps.collect(), short(names), Vec::new());
        for &process in parts(at).0 {
            for PendingText {
                record, releases, ..
            } in wording.pending(process, &names)
            {
                let waits = releases
                    .iter()
                    .map(|held| format!("{held}, waits for {record}"));
                held_back.extend(waits.map(|text| (tables.process(process).id, text)));
            }
        }
        let processes = parts(&run.initial).0.iter().map(|id| tables.process(*id));
        Self {
            down: processes.filter(|it| !it.is_up).map(|it| it.id).collect(),
            start,
            steps,
            held_back,
            cycle: run.cycle,
        }
    }

    fn draw(self, narrator: Narrator<'_>, width: u16, colours: Colours) -> String {
        let mut story = Story::new(narrator.environment, &narrator.names);
        story.begin(0);
        story.outages.extend(self.down.iter().map(|id| Outage {
            lane: id.index(),
            from: 0,
            to: None,
        }));
        story.happened(self.start);
        let steps = self.steps.len();
        for (number, step) in (1..).zip(self.steps) {
            if self.cycle == Some(number - 1) {
                story.turning_point(TurningPoint::Cycle);
            }
            story.step(number, step);
        }
        if self.cycle == Some(steps) {
            story.turning_point(TurningPoint::DeadEnd);
        }
        for (process, effect) in self.held_back {
            story.line(process, LineKind::HeldBack, effect);
        }
        story.into_sequence(narrator.names).draw(width, colours)
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Wording for System<P, A> {
    fn action(&self, action: ids::Action) -> ActionText {
        System::action(self, action).text(Notation(A::shown))
    }

    fn message(&self, message: Id) -> Envelope<Text> {
        self.envelope(message).text(Notation(A::shown))
    }

    fn events(&self, id_events: Vec<IdEvent>) -> Vec<EventText> {
        texts(
            &self
                .stores
                .events((&self.protocol, &self.tables), id_events),
            Notation(A::shown),
        )
    }

    fn pending(&self, process: Id, names: &[String]) -> Vec<PendingText> {
        let narrator = Narrator {
            names: names.to_vec(),
            ..self.narrator()
        };
        self.stores.processes.get(process).pending_text(&narrator)
    }
}

type PathStep<P, A> = (SystemState<P, A>, Option<Action<P>>);

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    pub(crate) fn diagram_of(&self, path: Vec<PathStep<P, A>>) -> String {
        let (mut states, mut actions) = (Vec::new(), Vec::new());
        for (state, action) in path {
            states.push(self.ids_of(&state));
            if let Some(action) = action {
                actions.push(self.id_of_action(action));
            }
        }
        self.draw(&IdRun::of(states, actions), false, WIDTH, Colours::Dark)
    }

    /// Draws `run` as SVG. Set `is_part` if the run does not begin in an initial state.
    pub(crate) fn draw(&self, run: &IdRun, is_part: bool, width: u16, colours: Colours) -> String {
        let (narrator, begins_late) = (self.narrator(), is_part || self.beginning.is_some());
        let script = Script::of((self.on_ids(), self), run, begins_late, &narrator.names);
        script.draw(narrator, width, colours)
    }
}

/// A sent message, and its outcome if known.
struct Sending {
    envelope: Envelope<Text>,
    beat: usize,
    end: Option<End>,
}

/// Builds a sequence diagram step by step.
struct Story<'a> {
    environment: &'a Environment,
    /// The short process names that labels use.
    short: Vec<String>,
    beats: Vec<Beat>,
    sendings: Vec<Sending>,
    outages: Vec<Outage>,
}

impl<'a> Story<'a> {
    fn new(environment: &'a Environment, names: &[String]) -> Self {
        Self {
            environment,
            short: short(names),
            beats: Vec::new(),
            sendings: Vec::new(),
            outages: Vec::new(),
        }
    }

    fn begin(&mut self, step: usize) {
        self.beats.push(Beat {
            step,
            is_first: true,
            ..Beat::default()
        });
    }

    fn now(&self) -> usize {
        self.beats.len() - 1
    }

    /// Returns the diagram row in which process `id` acts. Starts a new row if the current one
    /// shows another process, or a global event such as a partition.
    fn beat_of(&mut self, id: ProcessId) -> usize {
        let beat = self.beats.last_mut().expect("a step has begun");
        if beat.turning_point.is_some() || beat.lane.is_some_and(|lane| lane != id.index()) {
            self.next_beat();
        }
        let now = self.now();
        self.beats[now].lane = Some(id.index());
        now
    }

    /// Starts a new diagram row within the current step.
    fn next_beat(&mut self) {
        let step = self.beats.last().map_or(0, |beat| beat.step);
        self.beats.push(Beat {
            step,
            ..Beat::default()
        });
    }

    fn step(&mut self, number: usize, step: StepText) {
        self.begin(number);
        match &step.action {
            ActionText::Deliver(envelope) => self.deliver(envelope),
            ActionText::Drop(envelope) => self.lose(envelope.to, envelope, ""),
            ActionText::Timeout(id, timer) => self.act(*id, Mark::Timeout, timer.clone()),
            ActionText::Submit(id, request) => self.act(*id, Mark::Request, request.clone()),
            ActionText::Flush(id) => self.act(*id, Mark::Flush, flushed(&step.events)),
            ActionText::Crash(id, lost) => {
                self.act(*id, Mark::Crash, "crashes".to_owned());
                self.outages.push(Outage {
                    lane: id.index(),
                    from: self.now(),
                    to: None,
                });
                lost.iter()
                    .for_each(|envelope| self.lose(*id, envelope, ""));
            }
            ActionText::Recover(id) => {
                self.act(*id, Mark::Recovery, "recovers".to_owned());
                let now = self.now();
                let outage = self.outages.iter_mut().rfind(|o| o.lane == id.index());
                outage.expect("what recovers was down").to = Some(now);
            }
            ActionText::Partition(cut) => {
                let is_one_way = self.environment.one_way;
                let sides = sides(*cut, is_one_way, &self.short);
                self.turning_point(TurningPoint::Partition(sides));
            }
            ActionText::Heal => self.turning_point(TurningPoint::Healing),
            ActionText::Stabilise => self.turning_point(TurningPoint::Stabilisation),
        }
        self.happened(step.events);
        for sending in &mut self.sendings {
            if sending.end.is_none() && !step.in_flight.contains(&sending.envelope) {
                sending.end = Some(match step.lost.contains(&sending.envelope) {
                    true => End::LostAtOnce,
                    false => End::Spent,
                });
            }
        }
    }

    /// Adds the events of a step, or of start-up, to the diagram.
    fn happened(&mut self, events: Vec<EventText>) {
        let is_flush = self.beats[self.now()].mark == Some(Mark::Flush);
        let mut durable = Vec::new();
        for event in &events {
            if let EventText::Durable(id, record) = event {
                durable.push((*id, record.clone()));
            }
        }
        for event in events {
            match event {
                EventText::Wrote(id, record, _) => {
                    if !durable.contains(&(id, record.clone())) {
                        self.line(id, LineKind::Written, record.to_string());
                    }
                }
                // The heading of a flush already lists the record.
                EventText::Durable(..) if is_flush => {}
                EventText::Durable(id, record) => {
                    self.line(id, LineKind::Durable, record.to_string())
                }
                EventText::Lost(id, record) => self.line(id, LineKind::Lost, record.to_string()),
                // `sent` is false if the network discarded the message as a duplicate. Such a
                // message normally gets no arrow. But a `Set` network discards every duplicate, so
                // draw the arrow anyway, or retransmissions would have no arrows.
                EventText::Sent(envelope, sent)
                    if sent || self.environment.network == NetworkKind::Set =>
                {
                    let beat = self.beat_of(envelope.from);
                    self.sendings.push(Sending {
                        envelope,
                        beat,
                        end: None,
                    });
                }
                EventText::Sent(envelope, _) => {
                    let text = self.on_the_way(&envelope) + " (already in flight)";
                    self.line(envelope.from, LineKind::Lost, text);
                }
                EventText::PushedOut(envelope) => {
                    // This event means that a link overflowed, or that the network was emptied when
                    // the system stabilised. A network with bounded links is never emptied in this
                    // way, so `link_max` tells the two causes apart.
                    let why = if self.environment.link_max > 0 {
                        " (link full)"
                    } else {
                        ""
                    };
                    self.lose(envelope.from, &envelope, why);
                }
                EventText::Told(id, output) => self.line(id, LineKind::Told, output),
                // `step` has already drawn these events as a line across the whole diagram.
                EventText::Partitioned(_) | EventText::Healed | EventText::Stabilised => {}
            }
        }
    }

    fn turning_point(&mut self, turning_point: TurningPoint) {
        let beat = self.beats.last().expect("a step has begun");
        if beat.lane.is_some() || beat.turning_point.is_some() {
            self.next_beat();
        }
        let now = self.now();
        self.beats[now].turning_point = Some(turning_point);
    }

    fn act(&mut self, id: ProcessId, mark: Mark, heading: String) {
        let beat = self.beat_of(id);
        self.beats[beat].mark = Some(mark);
        self.line(id, LineKind::Heading(mark), heading);
    }

    fn line(&mut self, id: ProcessId, kind: LineKind, text: String) {
        let beat = self.beat_of(id);
        self.beats[beat].lines.push(Line { kind, text });
    }

    fn deliver(&mut self, envelope: &Envelope<Text>) {
        self.act(envelope.to, Mark::Delivery, envelope.message.to_string());
        self.end(envelope, End::Delivered(self.now()));
    }

    fn name(&self, id: ProcessId) -> &str {
        &self.short[id.index()]
    }

    fn on_the_way(&self, envelope: &Envelope<Text>) -> String {
        format!("{} ⇢ {}", envelope.message, self.name(envelope.to))
    }

    /// Records the loss of a message, with a label beside the lifeline of process `at`.
    fn lose(&mut self, at: ProcessId, envelope: &Envelope<Text>, cause: &str) {
        let text = self.on_the_way(envelope) + cause;
        self.line(at, LineKind::Lost, text);
        self.end(envelope, End::Lost(self.now()));
    }

    /// Ends a message's arrow at its delivery or loss.
    ///
    /// A message that was sent several times has several arrows. This function normally picks the
    /// oldest unfinished arrow, but picks the newest for a loss in a crash. A `Set` network can
    /// deliver a message repeatedly, so each delivery is drawn from the most recent send.
    fn end(&mut self, envelope: &Envelope<Text>, end: End) {
        let open = |s: &Sending| s.envelope == *envelope && s.end.is_none();
        let same = |s: &Sending| s.envelope == *envelope;
        let is_set = self.environment.network == NetworkKind::Set;
        let by_crash = self.beats[self.now()].mark == Some(Mark::Crash);
        let found = match is_set {
            true => self.sendings.iter().rposition(same),
            false if by_crash => self.sendings.iter().rposition(open),
            false => self.sendings.iter().position(open),
        };
        let sending = &mut self.sendings[found.expect("what ends was sent")];
        if sending.end.is_none() {
            sending.end = Some(end);
        } else {
            let again = Sending {
                envelope: envelope.clone(),
                beat: sending.beat,
                end: Some(end),
            };
            self.sendings.push(again);
        }
        if is_set && matches!(end, End::Lost(_)) {
            // A `Set` network stores duplicates as one message, so one loss removes them all.
            self.sendings.retain(|sending| !open(sending));
        }
    }

    fn into_sequence(mut self, lanes: Vec<String>) -> Sequence {
        let mut flights = Vec::new();
        for Sending {
            envelope,
            beat,
            end,
        } in std::mem::take(&mut self.sendings)
        {
            let text = envelope.message.to_string();
            let to = &self.short[envelope.to.index()];
            match end {
                Some(end @ (End::Delivered(_) | End::Lost(_))) => flights.push(Flight {
                    from: envelope.from.index(),
                    to: envelope.to.index(),
                    sent: beat,
                    end,
                    text,
                }),
                Some(End::LostAtOnce) => {
                    let text = format!("{text} (never delivered in this model)");
                    self.beats[beat].not_received(LineKind::Lost, &text, to);
                }
                Some(End::Spent) => self.beats[beat].not_received(LineKind::Spent, &text, to),
                None => self.beats[beat].not_received(LineKind::InFlight, &text, to),
            }
        }
        Sequence {
            has_application: true,
            lanes,
            beats: self.beats,
            flights,
            outages: self.outages,
        }
    }
}

/// Shortens each process name to its last word (usually a number), if those words are unique.
fn short(names: &[String]) -> Vec<String> {
    let number = |name: &String| name.rsplit(' ').next().expect("a word").to_owned();
    let numbers: Vec<String> = names.iter().map(number).collect();
    match numbers.iter().all_unique() {
        true => numbers,
        false => names.to_vec(),
    }
}

fn flushed(events: &[EventText]) -> String {
    let records = events.iter().filter_map(|event| match event {
        EventText::Durable(_, record) => Some(record.to_string()),
        _ => None,
    });
    records.collect::<Vec<_>>().join(", ")
}
