//! Reads the states and actions of an `ActorModel` from their `{:#?}` output.
//!
//! That format indents every line of a nested value. The reader finds the parts by indentation, so
//! brackets and quotation marks in an actor's own `Debug` output cannot confuse it.

use std::fmt::{self, Debug, Display};
use std::time::Duration;

use stateright::Model;

use crate::properties::validate::steps;
use crate::properties::{Checkable, Run};
use crate::reports::shown::{Fact, Operation, Scope};
use crate::reports::words::words;
use crate::search::actors::Expiry;

/// The `Debug` output of a user-defined value, such as a message, on one line.
#[derive(Clone, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Text(String);

impl Text {
    pub fn read(value: &dyn Debug) -> Self {
        Self::of(&pretty(value))
    }

    fn of(pretty: &str) -> Self {
        let mut text = String::new();
        for line in pretty.lines().map(str::trim) {
            if line.starts_with([')', ']', '}']) && text.ends_with(',') {
                text.pop();
            }
            if !text.is_empty() && !text.ends_with(['(', '[']) && !line.starts_with([')', ']']) {
                text.push(' ');
            }
            text.extend(line.chars().map(|c| if c.is_control() { '�' } else { c }));
        }
        Self(text)
    }

    /// The set of these phrases.
    pub fn set_of(phrases: &[String]) -> Self {
        Self::of(&format!("{{{}}}", phrases.join(", ")))
    }

    /// Whether the value is `()`. A random choice of that value chooses only a moment.
    pub fn is_unit(&self) -> bool {
        self.0 == "()"
    }

    /// Replaces each `Id(N)` of an actor by that actor's name.
    pub fn with_names(&self, names: &[String]) -> Self {
        let mut parts = self.0.split("Id(");
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let is_whole = !text.ends_with(|it: char| it.is_alphanumeric() || it == '_');
            let id = part.split_once(')').filter(|_| is_whole);
            let named =
                id.and_then(|(id, rest)| Some([names.get(id.parse::<usize>().ok()?)?, rest]));
            text.extend(named.unwrap_or(["Id(", part]));
        }
        Self(text)
    }
}

impl Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&words(self))
    }
}

/// A message in flight. `from` and `to` may be ids that belong to no actor.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Envelope {
    pub from: usize,
    pub to: usize,
    pub message: Text,
}

/// The variants of Stateright's `Network`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Network {
    Duplicating,
    NonDuplicating,
    Ordered,
}

/// One actor in a state.
#[derive(Clone, Debug)]
pub struct Actor {
    pub state: Text,
    pub timers: Vec<Text>,
    /// The timers that cannot fire at any time, each with the times at which it can.
    pub expiries: Vec<(Text, Expiry)>,
    /// The random choices that the actor has yet to make, each with its name and possible values.
    pub choices: Vec<Text>,
    pub storage: Option<Text>,
    pub is_crashed: bool,
    /// What the Explorer shows in place of `state`, unless this is empty.
    pub facts: Vec<Fact>,
}

/// An `ActorModelState`.
#[derive(Clone, Debug)]
pub struct State {
    pub actors: Vec<Actor>,
    pub network: Network,
    /// The messages in flight, sorted by link, with one entry per copy. On an ordered link, the
    /// oldest message comes first.
    pub in_flight: Vec<Envelope>,
    /// The messages that a guard has just taken out of the network, because they can never arrive.
    pub undeliverable: Vec<Envelope>,
    /// A guard keeps the messages of this id, and of all higher ones, in flight after a delivery.
    pub first_client: usize,
    /// The model's history variable, or `None` if it is `()`.
    pub history: Option<Text>,
    /// The id of the clients, if their operations begin only when a process takes the request.
    pub clients: Option<usize>,
    /// The operations that those clients have invoked, in order.
    pub operations: Vec<Operation>,
}

/// An `ActorModelAction`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Action {
    Deliver(Envelope),
    Drop(Envelope),
    Timeout(usize, Text),
    /// A timer expires while `due` holds it back, so it only begins again.
    HeldBack(usize, Text),
    Crash(usize),
    Recover(usize),
    /// An actor makes a random choice. The fields are the actor, the name that it gave the choice
    /// in Stateright's `choose_random`, and the chosen value.
    Choose(usize, Text, Text),
    /// The system stabilises, so faults end. The fields are:
    ///
    /// - the actors that stay down;
    /// - which messages in flight are lost;
    /// - the name of a liveness property, if that property starts its own client at this moment.
    Stabilise(Vec<usize>, Removed, Option<&'static str>),
    /// These actors lose contact with the other processes.
    Partition(Vec<usize>),
    /// No message arrives a second time from now on.
    EndDuplicates,
    /// Time passes.
    Wait,
}

impl Action {
    pub fn read(action: &dyn Debug) -> Self {
        let text = pretty(action);
        let parts = parts(&text);
        let field = |name| field(&parts, name);
        match name(&text) {
            "Deliver" => Self::Deliver(envelope(&text)),
            "Drop" => Self::Drop(envelope(&parts.join(",\n"))),
            "Timeout" => Self::Timeout(id(&parts[0]), Text::of(&parts[1..].join(",\n"))),
            "Crash" => Self::Crash(id(&parts[0])),
            "Recover" => Self::Recover(id(&parts[0])),
            _ => {
                let [key, option] = ["key", "random"].map(|name| Text::of(field(name)));
                Self::Choose(id(field("actor")), key, option)
            }
        }
    }

    /// The actor that takes the step, if one does.
    pub fn actor(&self) -> Option<usize> {
        match *self {
            Self::Deliver(Envelope { to: id, .. })
            | Self::Timeout(id, _)
            | Self::HeldBack(id, _)
            | Self::Crash(id)
            | Self::Recover(id)
            | Self::Choose(id, ..) => Some(id),
            Self::Drop(_)
            | Self::Stabilise(..)
            | Self::Partition(_)
            | Self::EndDuplicates
            | Self::Wait => None,
        }
    }
}

impl State {
    pub fn read(state: &dyn Debug) -> Self {
        let fields = parts(&pretty(state));
        // If the model's history variable has a custom `Debug` implementation, `parts` may split
        // that one field into several pieces. `history @ ..` collects all the pieces.
        let [
            states,
            history @ ..,
            timers,
            choices,
            messages,
            crashed,
            storages,
        ] = &fields[..]
        else {
            panic!("Stateright prints seven fields");
        };
        let [states, timers, choices, crashed, storages] =
            [states, timers, choices, crashed, storages].map(|list| parts(list));
        let actors = crashed.iter().enumerate().map(|(id, crashed)| Actor {
            state: states
                .get(id)
                .map(|text| Text::of(text))
                .unwrap_or_default(),
            timers: members(&timers[id]),
            expiries: Vec::new(),
            choices: members(&choices[id]),
            storage: (storages[id] != "None").then(|| Text::of(&parts(&storages[id]).join(",\n"))),
            is_crashed: crashed == "true",
            facts: Vec::new(),
        });
        let (network, in_flight) = network(field(std::slice::from_ref(messages), "network"));
        let history = [history.join(",\n")];
        let history = Some(field(&history, "history")).filter(|history| *history != "()");
        Self {
            actors: actors.collect(),
            network,
            in_flight,
            undeliverable: Vec::new(),
            first_client: usize::MAX,
            history: history.map(Text::of),
            clients: None,
            operations: Vec::new(),
        }
    }

    /// The messages that a step from this state to `next` has added to the network.
    pub fn sent(&self, action: &Action, next: &Self) -> Vec<Envelope> {
        let mut old: Vec<&Envelope> = self.in_flight.iter().collect();
        let mut remove = |envelope: &Envelope| {
            let place = old.iter().position(|known| *known == envelope);
            place.map(|place| old.swap_remove(place)).is_some()
        };
        if let (Action::Deliver(envelope), false) = (action, self.network == Network::Duplicating)
            && envelope.from < self.first_client
        {
            remove(envelope);
        }
        next.in_flight
            .iter()
            .filter(|envelope| !remove(envelope))
            .chain(
                next.undeliverable
                    .iter()
                    .filter(|it| !self.in_flight.contains(it)),
            )
            .cloned()
            .collect()
    }
}

/// Returns the `{:#?}` output of `value`, without the line breaks that custom `Debug`
/// implementations write.
///
/// With `{:?}`, only custom implementations write line breaks. This function therefore removes each
/// line break that also appears at the same place in the `{:?}` output. It removes none if the two
/// outputs differ in more than layout.
fn pretty(value: &dyn Debug) -> String {
    let (pretty, compact) = (format!("{value:#?}"), format!("{value:?}"));
    let is_content = |c: char| !c.is_whitespace() && c != ',';
    if !compact.contains('\n') || !pretty.matches(is_content).eq(compact.matches(is_content)) {
        return pretty;
    }
    let mut text = String::new();
    let [pieces, compact_pieces] = [&pretty, &compact].map(|text| text.split_inclusive(is_content));
    for (piece, compact_piece) in pieces.zip(compact_pieces) {
        let custom_breaks = compact_piece.matches('\n').count();
        for (number, line) in piece.split('\n').enumerate() {
            match number {
                0 => text += line,
                _ if number > custom_breaks => text.extend(["\n", line]),
                _ => {
                    text.truncate(text.trim_end().len());
                    text.extend([" ", line.trim_start()]);
                }
            }
        }
    }
    text
}

/// Splits the `{:#?}` output of a value into its fields or elements, and unindents them.
fn parts(text: &str) -> Vec<String> {
    let lines: Vec<&str> = text.lines().collect();
    let (mut parts, mut part, mut has_parts) = (Vec::new(), String::new(), false);
    for line in lines
        .get(1..lines.len().saturating_sub(1))
        .unwrap_or_default()
    {
        let line = line.strip_prefix("    ").unwrap_or(line).trim_end();
        if part.is_empty() {
            has_parts = line.ends_with(['(', '[', '{']);
        }
        let is_nested = has_parts && line.starts_with(' ');
        match line.strip_suffix(',').filter(|_| !is_nested) {
            Some(last) => parts.push(std::mem::take(&mut part) + last),
            None => part.extend([line, "\n"]),
        }
    }
    parts
}

/// The name of a struct or a variant.
fn name(text: &str) -> &str {
    text.split(['(', ' ']).next().unwrap_or_default()
}

fn field<'a>(fields: &'a [String], name: &str) -> &'a str {
    let value = |field: &'a String| field.strip_prefix(name)?.strip_prefix(": ");
    fields
        .iter()
        .find_map(value)
        .expect("Stateright prints this field")
}

fn id(text: &str) -> usize {
    let number = text.trim_start_matches("Id(").trim_end_matches(')');
    number
        .parse()
        .expect("Stateright prints an id as Id(number)")
}

/// Parses a struct that wraps a set or a map, and returns the members in sorted order.
fn members(wrapper: &str) -> Vec<Text> {
    let members = parts(&parts(wrapper).concat());
    let mut members: Vec<Text> = members.iter().map(|member| Text::of(member)).collect();
    members.sort();
    members
}

fn envelope(text: &str) -> Envelope {
    let fields = parts(text);
    // Custom `Debug` output can make `parts` split the message into several pieces. The message is
    // the last field, so rejoin everything after `src` and `dst`.
    let message = [fields[2..].join(",\n")];
    Envelope {
        from: id(field(&fields, "src")),
        to: id(field(&fields, "dst")),
        message: Text::of(field(&message, "msg")),
    }
}

fn network(text: &str) -> (Network, Vec<Envelope>) {
    let entries = parts(&parts(text)[0]);
    let (network, mut in_flight): (_, Vec<Envelope>) = match name(text) {
        "Ordered" => {
            return (
                Network::Ordered,
                entries.iter().flat_map(|l| link(l)).collect(),
            );
        }
        "UnorderedDuplicating" => (
            Network::Duplicating,
            entries.iter().map(|e| envelope(e)).collect(),
        ),
        _ => (
            Network::NonDuplicating,
            entries.iter().flat_map(|e| copies(e)).collect(),
        ),
    };
    in_flight.sort();
    (network, in_flight)
}

/// Parses one entry of a non-duplicating network: `Envelope { .. }: count`.
fn copies(entry: &str) -> Vec<Envelope> {
    let (key, count) = entry.rsplit_once(": ").expect("a map has keys and values");
    vec![envelope(key); count.parse().expect("the value is a count")]
}

/// Parses an entry `(sender, receiver): [messages]` of an ordered network.
fn link(entry: &str) -> Vec<Envelope> {
    let (key, queue) = entry.split_once(": ").expect("a map has keys and values");
    let ends = parts(key);
    let envelope = |message: &String| Envelope {
        from: id(&ends[0]),
        to: id(&ends[1]),
        message: Text::of(message),
    };
    parts(queue).iter().map(envelope).collect()
}

/// Reads the states and actions of `M`, which is an `ActorModel` or is derived from one.
pub(super) struct Reader<M: Model> {
    pub state: Box<StateReader<M>>,
    pub action: fn(&M::Action) -> Action,
    /// Returns the time at which an action occurs, measured from the start of its phase.
    /// Returns `None` for an untimed action.
    pub time: fn(&M, &M::State, &M::Action) -> Option<Duration>,
    pub is_overdue: fn(&M, &M::State, &str) -> bool,
    pub is_held_back: fn(&M, &M::State, &M::Action) -> bool,
    /// Whether the link from the first actor to the second delivers nothing in this state.
    pub is_broken: fn(&M, &M::State, usize, usize) -> bool,
    /// The same, for the states after stabilisation.
    pub breaks: fn(&M, usize, usize) -> bool,
    pub scope: fn(&M, &M::State, &str) -> Scope,
    pub exceeds_bounds: fn(&M, &M::State, &M::Action) -> bool,
}

type StateReader<M> = dyn Fn(&M, &<M as Model>::State) -> State + Send + Sync;

impl<M: Model> Reader<M> {
    /// The reader of a model that has neither time nor phases.
    pub fn untimed(state: Box<StateReader<M>>, action: fn(&M::Action) -> Action) -> Self {
        Self {
            state,
            action,
            time: |_, _, _| None,
            is_overdue: |_, _, _| false,
            is_held_back: |_, _, _| false,
            is_broken: |_, _, _, _| false,
            breaks: |_, _, _| false,
            scope: |_, _, _| Scope::Inside,
            exceeds_bounds: |_, _, _| false,
        }
    }

    /// Reads what `action` does in `state`. A delivery on a broken link is a loss.
    pub fn action_in(&self, model: &M, state: &M::State, action: &M::Action) -> Action {
        match (self.action)(action) {
            Action::Deliver(envelope)
                if (self.is_broken)(model, state, envelope.from, envelope.to) =>
            {
                Action::Drop(envelope)
            }
            Action::Timeout(id, timer) if (self.is_held_back)(model, state, action) => {
                Action::HeldBack(id, timer)
            }
            other => other,
        }
    }
}

/// A run whose states and actions have been parsed from their `Debug` output.
pub(super) struct ReadRun {
    pub initial: State,
    pub steps: Vec<(Action, State)>,
    /// The time of each step.
    pub times: Vec<Option<Duration>>,
    pub cycle: Option<usize>,
}

impl ReadRun {
    pub fn of<M: Checkable>(model: &M, run: &Run<M>, reader: &Reader<M>) -> Self {
        let times = steps(run).map(|(state, action, _)| (reader.time)(model, state, action));
        let steps = steps(run).map(|(state, action, next)| {
            let action = reader.action_in(model, state, action);
            (action, (reader.state)(model, next))
        });
        Self {
            initial: (reader.state)(model, &run.initial),
            steps: steps.collect(),
            times: times.collect(),
            cycle: run.cycle,
        }
    }

    pub fn transitions(&self) -> impl Iterator<Item = (&State, &Action, &State)> {
        let before = std::iter::once(&self.initial).chain(self.steps.iter().map(|(_, next)| next));
        before
            .zip(&self.steps)
            .map(|(before, (action, next))| (before, action, next))
    }
}

/// Returns the name of actor `id`. The fallback is needed because a message may be addressed to an
/// id that has no actor.
pub(super) fn actor_name(names: &[String], id: usize) -> String {
    let name = names.get(id).cloned();
    name.unwrap_or_else(|| format!("actor {id}"))
}

/// The messages that stabilisation takes out of the network.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Removed {
    Nothing,
    /// The messages that have already arrived.
    Duplicates,
    All,
}
