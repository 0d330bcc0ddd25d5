//! What happened in a step, in words: for counterexamples and the Explorer.

use std::fmt::Write;

use derive_where::derive_where;
use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf, Release};
use quorate_checker::Run;
use quorate_checker::report::{RunReport, StepReport};
use quorate_checker::words::words;

use super::{Action, Application, Envelope, System, SystemState};

/// Something that happened on the way to the next state.
#[derive_where(Clone, Debug)]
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

/// Collects [`Event`]s, or does not. Only results of steps are remembered, so what is to be told is worked out
/// afresh.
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

    pub(super) fn is_recording(&self) -> bool {
        self.0.is_some()
    }

    pub(super) fn note(&mut self, happened: Vec<Event<P>>) {
        if let Some(events) = &mut self.0 {
            events.extend(happened);
        }
    }
}

/// A release that is held back, in words.
pub(super) fn release<P: Protocol>(
    release: &Release<P>,
    name: impl Fn(ProcessId) -> String,
) -> String {
    match release {
        Release::Send { to, message } => format!("{} to {}", words(message), name(*to)),
        Release::Emit(output) => format!("the output {}", words(output)),
        Release::Durable(position) => format!("the report that {position} is durable"),
    }
}

/// The two sides of a cut, in words; of a one-way cut, who is not heard, and by whom.
pub(super) fn sides(
    cut: ProcessSet,
    is_one_way: bool,
    processes: usize,
    name: &dyn Fn(ProcessId) -> String,
) -> String {
    let processes = (0..).map(ProcessId).take(processes);
    let (there, here): (Vec<_>, Vec<_>) = processes.partition(|id| cut.contains(*id));
    let between = if is_one_way { " ↛ " } else { " | " };
    [here, there]
        .map(|side| side.into_iter().map(name).join(", "))
        .join(between)
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// An action as a sentence.
    pub fn sentence(&self, action: &Action<P>) -> String {
        let name = |process: &ProcessId| self.protocol.name(*process);
        match action {
            Action::Deliver(envelope) => {
                let Envelope { from, to, message } = &**envelope;
                let message = words(message);
                format!("{} receives {message} from {}", name(to), name(from))
            }
            Action::Drop(envelope) => {
                let Envelope { from, to, message } = &**envelope;
                let message = words(message);
                format!(
                    "the network loses {message} from {} to {}",
                    name(from),
                    name(to)
                )
            }
            Action::Timeout(process, timer) => {
                format!("{}'s timer {} fires", name(process), words(timer))
            }
            Action::Submit(process, request) => {
                format!(
                    "the application asks {} to {}",
                    name(process),
                    words(request)
                )
            }
            Action::Flush(process) => {
                format!("{}'s oldest pending record becomes durable", name(process))
            }
            Action::Crash(process, lost) if lost.is_empty() => format!("{} crashes", name(process)),
            Action::Crash(process, lost) => {
                let lost: Vec<String> = lost
                    .iter()
                    .map(|e| format!("{} to {}", words(&e.message), name(&e.to)))
                    .collect();
                format!(
                    "{} crashes, and with it go {}",
                    name(process),
                    lost.join(", ")
                )
            }
            Action::Recover(process) => format!("{} recovers", name(process)),
            Action::Partition(cut) => format!("the network parts: {}", self.sides(*cut)),
            Action::Heal => "the network heals".to_owned(),
            Action::Stabilise => "the system stabilises".to_owned(),
        }
    }

    /// The two sides of a cut, by name.
    fn sides(&self, cut: ProcessSet) -> String {
        sides(
            cut,
            self.environment.one_way,
            self.protocol.processes(),
            &|id| self.protocol.name(id),
        )
    }

    /// A run for people: who did what, what came of it, what was lost, and what each process believes then.
    pub fn describe_run(&self, run: &Run<Self>) -> RunReport {
        let beliefs = |state| self.beliefs(state).lines().map(str::to_owned).collect();
        let mut at = &run.initial;
        let steps = run.steps.iter().map(|(action, next)| {
            let events = self.explain(at, action).map(|(_, events)| events);
            at = next;
            StepReport {
                action: self.sentence(action),
                events: (events.iter().flatten())
                    .map(|event| self.event(event))
                    .collect(),
                state: beliefs(next),
            }
        });
        RunReport {
            steps: steps.collect(),
            initial: beliefs(&run.initial),
            cycle: run.cycle,
        }
    }

    /// The events of a step, and the state after it, as text.
    pub fn describe(&self, events: &[Event<P>], next: &SystemState<P, A>) -> String {
        let mut text = String::new();
        for event in events {
            writeln!(text, "{}", self.event(event)).expect("a string takes everything");
        }
        if !text.is_empty() {
            text.push('\n');
        }
        text + &self.beliefs(next)
    }

    /// An event as a sentence.
    pub fn event(&self, event: &Event<P>) -> String {
        let name = |process: &ProcessId| self.protocol.name(*process);
        let sent = |envelope: &Envelope<P::Message>| {
            let Envelope { from, to, message } = envelope;
            (name(from), name(to), words(message))
        };
        match event {
            Event::Wrote(process, record, forced) => {
                let writes = if *forced { "forces" } else { "writes" };
                format!("{} {writes} {}", name(process), words(record))
            }
            Event::Durable(process, record) => {
                format!("{} has {} on disk", name(process), words(record))
            }
            Event::Lost(process, record) => {
                format!(
                    "{} loses {}: it was not durable",
                    name(process),
                    words(record)
                )
            }
            Event::Sent(envelope, went_out) => {
                let (from, to, message) = sent(envelope);
                let lost = if *went_out {
                    ""
                } else {
                    ": enough copies are in flight"
                };
                format!("{from} sends {message} to {to}{lost}")
            }
            Event::PushedOut(envelope) => {
                let (from, to, message) = sent(envelope);
                format!("{message} from {from} to {to} is lost: enough messages are in flight")
            }
            Event::Told(process, output) => format!("{} tells: {}", name(process), words(output)),
            Event::Partitioned(cut) => {
                format!("no message crosses any more: {}", self.sides(*cut))
            }
            Event::Healed => "messages reach all again".to_owned(),
            Event::Stabilised => "from now on nothing fails, and timers are accurate".to_owned(),
        }
    }

    /// A state for people: what each process believes, what is in flight, what the application knows.
    pub fn beliefs(&self, state: &SystemState<P, A>) -> String {
        let mut text = String::new();
        let names = self.names();
        let width = names
            .iter()
            .map(String::len)
            .max()
            .unwrap_or(0)
            .max("application".len());
        let mut line = |name: &str, what: &str| {
            writeln!(text, "{name:width$}  {what}").expect("a string takes everything");
        };
        for (id, process) in state.processes() {
            let name = &names[id.index()];
            match process.state() {
                Some(knows) => line(name, &words(knows)),
                None => line(name, &format!("down; on disk: {}", words(&process.durable))),
            }
            for pending in process.pending() {
                let how = if pending.forced { "forced" } else { "lazy" };
                line("", &format!("pending, {how}: {}", words(&pending.record)));
                for held in &pending.releases {
                    let held = release(held, |id| self.protocol.name(id));
                    line("", &format!("  holds back {held}"));
                }
            }
        }
        let links = state.network.links_in_words();
        for (number, (from, to, messages)) in links.into_iter().enumerate() {
            let heading = if number == 0 { "network" } else { "" };
            let (from, to) = (&names[from.index()], &names[to.index()]);
            let messages = messages.join(", ");
            line(heading, &format!("from {from} to {to}: {messages}"));
        }
        line("application", &words(&state.view));
        for (name, what) in self.surroundings(state) {
            line(name, &what);
        }
        text
    }

    /// The state of the environment: the used-up budgets of faults, a cut, whether it has stabilised.
    pub(super) fn surroundings(&self, state: &SystemState<P, A>) -> Vec<(&'static str, String)> {
        let environment = &self.environment;
        let budgets = [
            ("crashes", state.crashes, environment.crashes),
            ("drops", state.drops, environment.drops),
            ("partitions", state.partitions, environment.partitions),
        ];
        let budgets = budgets.into_iter().filter(|(_, _, most)| *most > 0);
        let mut told: Vec<_> = budgets
            .map(|(name, used, most)| (name, format!("{used} of {most}")))
            .collect();
        if !state.cut.is_empty() {
            told.push(("parted", self.sides(state.cut)));
        }
        if state.stable {
            told.push(("time", "stable: no more faults, accurate timers".to_owned()));
        }
        if let Some(id) = state.campaigned {
            let last = self.protocol.name(id);
            told.push(("campaigns", format!("the last is {last}'s")));
        }
        told
    }
}
