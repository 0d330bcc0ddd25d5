//! Formats actions and events as sentences. The protocol's values are converted to text first, so
//! the rest of the code is not generic and is compiled only once.

use std::any::Any;
use std::fmt::{self, Debug, Display};
use std::hash::Hash;

use itertools::Itertools;
use quorate::protocol::{Data, ProcessId, ProcessSet, Protocol};
use quorate_checker::report::LINK_IS_FULL;
use quorate_checker::words::words;

use super::{Action, Envelope, Event};
use crate::environment::Environment;
use crate::ids::interned::content_hash;
use crate::ids::state::{Counters, cut_set};

/// Formats values for display. The field is a function such as
/// [`Application::shown`](crate::Application::shown), which may return a more readable value to
/// print in place of the original.
#[derive(Clone, Copy)]
pub(crate) struct Notation(pub fn(&dyn Any) -> Option<Box<dyn Debug>>);

impl Notation {
    pub const PLAIN: Self = Self(|_| None);

    pub fn with<T>(self, value: &(impl Any + Debug), format: fn(&&dyn Debug) -> T) -> T {
        let shown = (self.0)(value);
        format(&shown.as_deref().unwrap_or(value))
    }

    pub fn words(self, value: &(impl Any + Debug)) -> String {
        self.with(value, |value| words(value))
    }

    pub fn debug(self, value: &(impl Any + Debug)) -> String {
        self.with(value, |value| format!("{value:?}"))
    }
}

/// A formatted value. The hash distinguishes different values that have the same text.
#[derive(Clone, Eq, PartialEq)]
pub(crate) struct Text {
    hash: u128,
    words: String,
}

impl Text {
    pub fn of(value: &(impl Any + Debug + Hash), notation: Notation) -> Self {
        Self {
            hash: content_hash(value),
            words: notation.words(value),
        }
    }
}

impl Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

impl<M: Data> Envelope<M> {
    pub(crate) fn text(&self, notation: Notation) -> Envelope<Text> {
        Envelope {
            from: self.from,
            to: self.to,
            message: Text::of(&self.message, notation),
        }
    }
}

/// An [`Action`] with the protocol's values formatted as text.
pub(crate) enum ActionText {
    Deliver(Envelope<Text>),
    Drop(Envelope<Text>),
    Timeout(ProcessId, String),
    Submit(ProcessId, String),
    Flush(ProcessId),
    Crash(ProcessId, Vec<Envelope<Text>>),
    Recover(ProcessId),
    Partition(ProcessSet),
    Heal,
    Stabilise,
}

impl<P: Protocol + 'static> Action<P> {
    pub(crate) fn text(&self, notation: Notation) -> ActionText {
        match *self {
            Self::Deliver(envelope) => ActionText::Deliver(envelope.text(notation)),
            Self::Drop(envelope) => ActionText::Drop(envelope.text(notation)),
            Self::Timeout(id, timer) => ActionText::Timeout(id, words(&timer)),
            Self::Submit(id, request) => ActionText::Submit(id, notation.words(&*request)),
            Self::Flush(id) => ActionText::Flush(id),
            Self::Crash(id, lost) => {
                ActionText::Crash(id, lost.iter().map(|lost| lost.text(notation)).collect())
            }
            Self::Recover(id) => ActionText::Recover(id),
            Self::Partition(cut) => ActionText::Partition(cut),
            Self::Heal => ActionText::Heal,
            Self::Stabilise => ActionText::Stabilise,
        }
    }
}

/// An [`Event`] with the protocol's values formatted as text.
pub(crate) enum EventText {
    Wrote(ProcessId, Text, bool),
    Durable(ProcessId, Text),
    Lost(ProcessId, Text),
    Sent(Envelope<Text>, bool),
    PushedOut(Envelope<Text>),
    Told(ProcessId, String),
    Partitioned(ProcessSet),
    Healed,
    Stabilised,
}

impl<P: Protocol + 'static> Event<P> {
    pub(crate) fn text(&self, notation: Notation) -> EventText {
        match self {
            Self::Wrote(id, record, forced) => {
                EventText::Wrote(*id, Text::of(record, notation), *forced)
            }
            Self::Durable(id, record) => EventText::Durable(*id, Text::of(record, notation)),
            Self::Lost(id, record) => EventText::Lost(*id, Text::of(record, notation)),
            Self::Sent(envelope, went_out) => EventText::Sent(envelope.text(notation), *went_out),
            Self::PushedOut(envelope) => EventText::PushedOut(envelope.text(notation)),
            Self::Told(id, output) => EventText::Told(*id, notation.words(output)),
            Self::Partitioned(cut) => EventText::Partitioned(*cut),
            Self::Healed => EventText::Healed,
            Self::Stabilised => EventText::Stabilised,
        }
    }
}

/// A process, formatted for display.
pub(crate) struct ProcessText {
    pub id: ProcessId,
    /// `Ok` with the state of a running process, or `Err` with the disk of a crashed one.
    pub contents: Result<String, String>,
    pub pending: Vec<PendingText>,
}

/// A record that is not durable yet, formatted for display.
pub(crate) struct PendingText {
    pub forced: bool,
    pub record: String,
    /// The effects that wait for this record to become durable.
    pub releases: Vec<String>,
}

/// The sender, the receiver and the messages of a link.
pub(crate) type LinkText = (ProcessId, ProcessId, Vec<String>);

/// A system state, formatted for display.
pub(crate) struct StateText {
    pub processes: Vec<ProcessText>,
    pub links: Vec<LinkText>,
    pub view: String,
    pub counters: Counters,
}

/// Lists the processes on the two sides of a partition, as in `a, b | c`. The processes in `cut`
/// are on the right. A one-way partition blocks only left to right, and is written `a, b ↛ c`.
pub(crate) fn sides(cut: ProcessSet, is_one_way: bool, names: &[String]) -> String {
    let side = |is_beyond: bool| {
        let all = (0..).map(ProcessId).zip(names);
        let members = all.filter(|(id, _)| cut.contains(*id) == is_beyond);
        members.map(|(_, name)| name).join(", ")
    };
    let between = if is_one_way { " ↛ " } else { " | " };
    [false, true].map(side).join(between)
}

/// Formats the actions, events and states of one system.
pub(crate) struct Narrator<'a> {
    pub names: Vec<String>,
    pub environment: &'a Environment,
    pub notation: Notation,
}

impl Narrator<'_> {
    fn sides(&self, cut: ProcessSet) -> String {
        sides(cut, self.environment.one_way, &self.names)
    }

    pub fn sentence(&self, action: &ActionText) -> String {
        let name = |id: &ProcessId| &self.names[id.index()];
        match action {
            ActionText::Deliver(Envelope { from, to, message }) => {
                format!("{} receives {message} from {}", name(to), name(from))
            }
            ActionText::Drop(Envelope { from, to, message }) => {
                let (from, to) = (name(from), name(to));
                format!("the network loses {message} from {from} to {to}")
            }
            ActionText::Timeout(id, timer) => format!("{}'s timer {timer} fires", name(id)),
            ActionText::Submit(id, request) => {
                format!("the application submits {request} to {}", name(id))
            }
            ActionText::Flush(id) => {
                format!("{}'s oldest pending record becomes durable", name(id))
            }
            ActionText::Crash(id, lost) if lost.is_empty() => format!("{} crashes", name(id)),
            ActionText::Crash(id, lost) => {
                let mut lost =
                    (lost.iter()).map(|lost| format!("{} to {}", lost.message, name(&lost.to)));
                format!("{} crashes, losing {}", name(id), lost.join(", "))
            }
            ActionText::Recover(id) => format!("{} recovers", name(id)),
            ActionText::Partition(cut) => format!("the network partitions: {}", self.sides(*cut)),
            ActionText::Heal => "the network heals".to_owned(),
            ActionText::Stabilise => "the system stabilises".to_owned(),
        }
    }

    pub fn event(&self, event: &EventText) -> String {
        let name = |id: &ProcessId| &self.names[id.index()];
        match event {
            EventText::Wrote(id, record, forced) => {
                let writes = if *forced { "force-writes" } else { "writes" };
                format!("{} {writes} {record}", name(id))
            }
            EventText::Durable(id, record) => format!("{} has {record} on disk", name(id)),
            EventText::Lost(id, record) => {
                format!("{} loses {record}, which was not yet durable", name(id))
            }
            EventText::Sent(Envelope { from, to, message }, went_out) => {
                let lost = match went_out {
                    true => "",
                    false => " (not queued: already in flight)",
                };
                format!("{} sends {message} to {}{lost}", name(from), name(to))
            }
            EventText::PushedOut(Envelope { from, to, message }) => {
                let (from, to) = (name(from), name(to));
                match self.environment.link_max {
                    // If `link_max` is 0, links are unbounded and cannot overflow. The message was
                    // instead dropped when the system stabilised.
                    0 => format!("{message} from {from} to {to} is lost"),
                    _ => format!("{message} from {from} to {to} is lost: {LINK_IS_FULL}"),
                }
            }
            EventText::Told(id, output) => format!("{} outputs {output}", name(id)),
            EventText::Partitioned(cut) => {
                format!("messages are blocked: {}", self.sides(*cut))
            }
            EventText::Healed => "all processes can communicate again".to_owned(),
            EventText::Stabilised => "no more faults occur, and timeouts are accurate".to_owned(),
        }
    }

    pub fn beliefs(&self, state: &StateText) -> String {
        let widths = self.names.iter().map(String::len);
        let width = widths.fold("application".len(), usize::max);
        let mut text = String::new();
        let mut line = |name: &str, what: &str| text += &format!("{name:width$}  {what}\n");
        for process in &state.processes {
            let name = &self.names[process.id.index()];
            match &process.contents {
                Ok(knows) => line(name, knows),
                Err(disk) => line(name, &format!("down; on disk: {disk}")),
            }
            for pending in &process.pending {
                let how = if pending.forced { "forced" } else { "lazy" };
                line("", &format!("pending, {how}: {}", pending.record));
                for held in &pending.releases {
                    line("", &format!("  holds back {held}"));
                }
            }
        }
        for (number, (from, to, messages)) in state.links.iter().enumerate() {
            let heading = if number == 0 { "network" } else { "" };
            let (from, to) = (&self.names[from.index()], &self.names[to.index()]);
            let messages = messages.join(", ");
            line(heading, &format!("from {from} to {to}: {messages}"));
        }
        line("application", &state.view);
        for (name, what) in self.surroundings(state.counters) {
            line(name, &what);
        }
        text
    }

    /// Describes the fault counts, the current partition, and whether the system has stabilised.
    pub fn surroundings(&self, counters: Counters) -> Vec<(&'static str, String)> {
        let environment = self.environment;
        let budgets = [
            ("crashes", counters.crashes, environment.crashes),
            ("drops", counters.drops, environment.drops),
            ("partitions", counters.partitions, environment.partitions),
        ];
        let budgets = budgets.into_iter().filter(|(_, _, most)| *most > 0);
        let mut facts: Vec<_> = budgets
            .map(|(name, used, most)| match most {
                Environment::UNLIMITED if used == most - 1 => (name, format!("{used} or more")),
                Environment::UNLIMITED => (name, used.to_string()),
                _ => (name, format!("{used} of {most}")),
            })
            .collect();
        if counters.cut != 0 {
            facts.push(("partitioned", self.sides(cut_set(counters.cut))));
        }
        if counters.stable {
            facts.push((
                "time",
                "stable: no more faults, accurate timeouts".to_owned(),
            ));
        }
        if let Some(id) = counters.campaigned {
            let last = &self.names[id.index()];
            facts.push(("campaigns", format!("most recently by {last}")));
        }
        facts
    }
}
