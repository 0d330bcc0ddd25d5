//! How the Explorer shows a model's states, actions and runs.
//!
//! Implement [`Shows`] for a custom view. All its methods have defaults. [`AsTree`] is a ready-made
//! view that works for any model, and shows each state as a tree.

use std::fmt::{self, Debug, Display};

use serde::Serialize;
use stateright::Model;

use super::facts;
use super::run::RunReport;
use super::words::{Part, Tree, clauses};
use crate::properties::{Property, Run};

mod scene;

pub use scene::{InFlight, Intervention, Link, Operation, Scene};

/// Shows states, actions and runs of a model.
pub trait Shows<M: Model<State: Debug, Action: Debug>>: Send + Sync + 'static {
    /// Splits a state into panels for display, such as one for each process and one for the
    /// network. The panels must have the same order in every state.
    fn state(&self, _model: &M, state: &M::State) -> Vec<Panel> {
        vec![Panel::new("state").with(Fact::new("", Value::of(state)))]
    }

    /// Describes an action that is enabled in a state.
    fn action(&self, model: &M, _state: &M::State, action: &M::Action) -> ShownAction {
        ShownAction {
            words: Tree::read(&model.format_action(action)).to_string(),
            process: None,
            kind: ActionKind::Other,
        }
    }

    /// Describes what happens during a step, such as the messages sent. Returns one sentence per
    /// event, in order.
    fn events(&self, _model: &M, _state: &M::State, _action: &M::Action) -> Vec<String> {
        Vec::new()
    }

    /// Returns a state's messages in flight, blocked links and timers, for the Explorer's drawing
    /// of the cluster.
    fn scene(&self, _model: &M, _state: &M::State) -> Option<Scene> {
        None
    }

    /// Describes what an action does to the network or to a process, such as losing a message. The
    /// Explorer uses this in its drawing of the cluster.
    fn intervention(&self, _model: &M, _action: &M::Action) -> Option<Intervention> {
        None
    }

    /// Whether `action` would disrupt a healthy system. Examples are a premature timeout and an
    /// abort request. The Explorer's Play button avoids such actions unless fault injection is on.
    fn is_disruptive(&self, _model: &M, _state: &M::State, _action: &M::Action) -> bool {
        false
    }

    /// Whether the deadline of the named property has been missed in the given state.
    #[doc(hidden)]
    fn is_overdue(&self, _model: &M, _state: &M::State, _property: &str) -> bool {
        false
    }

    /// Whether the named property demands anything of the given state.
    #[doc(hidden)]
    fn scope(&self, _model: &M, _state: &M::State, _property: &str) -> Scope {
        Scope::Inside
    }

    /// Whether only a bound of the model disables `action`.
    #[doc(hidden)]
    fn exceeds_bounds(&self, _model: &M, _state: &M::State, _action: &M::Action) -> bool {
        false
    }

    /// Says how `run` violates `property`, in the lines that a report prints below the run.
    #[doc(hidden)]
    fn explain(&self, model: &M, run: &Run<M>, property: &Property<M>) -> Vec<String> {
        facts::of(model, property, run, &RunReport::of(model, run))
    }

    /// Draws a run as an SVG sequence diagram that is about `_width` pixels wide.
    fn diagram(&self, _model: &M, _run: &Run<M>, _width: u16, _colours: Colours) -> Option<String> {
        None
    }
}

/// Whether a property demands anything of a state.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Scope {
    /// It does.
    Inside,
    /// It applies only after stabilisation.
    Later,
    /// The run has stabilised with other crashes or another client than the property has.
    Outside,
}

/// Shows any model: its states as trees, without a diagram.
#[derive(Clone, Copy, Debug)]
pub struct AsTree;

impl<M: Model<State: Debug, Action: Debug>> Shows<M> for AsTree {}

/// The colour scheme of a diagram.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Colours {
    /// Light text on a dark background.
    #[default]
    Dark,
    /// Dark text on a light background.
    Light,
}

/// An action as the Explorer shows it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct ShownAction {
    /// The action, as a sentence.
    pub words: String,
    /// The process that takes the action, as an index into the panels that `Shows::state` returns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub process: Option<usize>,
    /// The kind of the action.
    pub kind: ActionKind,
}

/// The kind of an action.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ActionKind {
    /// A client submits a request.
    Request,
    /// A process receives a message.
    Delivery,
    /// A timer fires.
    Timer,
    /// A pending disk write becomes durable.
    Flush,
    /// A crash, a message loss or a partition, or the recovery from a fault.
    Fault,
    /// Any other action.
    Other,
}

/// A box in the Explorer that shows one part of a state, such as a process or the network.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Panel {
    /// The panel's heading.
    pub name: String,
    /// A one-line summary of the process's state. It is empty for a panel of the environment.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub belief: String,
    /// Whether the panel shows a part of the environment, such as the network.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub around: bool,
    /// Whether the panel shows a crashed process.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub down: bool,
    /// The values that the panel shows.
    pub facts: Vec<Fact>,
}

impl Panel {
    /// An empty panel for a process.
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            belief: String::new(),
            around: false,
            down: false,
            facts: Vec::new(),
        }
    }

    /// An empty panel for a part of the environment.
    pub fn around(name: impl Into<String>) -> Self {
        Self {
            around: true,
            ..Self::new(name)
        }
    }

    /// Adds a named value to the panel.
    #[must_use]
    pub fn with(mut self, fact: Fact) -> Self {
        self.facts.push(fact);
        self
    }
}

/// A named value in a panel.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Fact {
    /// The variable's name, preferably as in the protocol's paper.
    pub name: String,
    /// The value.
    pub value: Value,
    /// The meaning of the name, shown on demand.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub meaning: &'static str,
}

impl Fact {
    /// A named value.
    pub fn new(name: impl Into<String>, value: impl Into<Value>) -> Self {
        Self {
            name: name.into(),
            value: value.into(),
            meaning: "",
        }
    }

    /// Sets the text that explains `name`.
    #[must_use]
    pub fn meaning(self, meaning: &'static str) -> Self {
        Self { meaning, ..self }
    }
}

impl Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, value, .. } = self;
        write!(f, "{name}")?;
        let separator = if name.is_empty() { "" } else { " " };
        match value {
            Value::Words(words) => write!(f, "{separator}{words}"),
            Value::Lines(lines) => write!(f, "{separator}{}", lines.join("; ")),
            Value::Tree(tree) => write!(f, "{separator}{tree}"),
            Value::Log(log) => {
                for entry in &log.entries {
                    write!(f, " {}:{}", entry.term, entry.words)?;
                }
                match log.marks.first() {
                    Some(Mark { index, name }) => write!(f, ", {name} {index}"),
                    None => Ok(()),
                }
            }
        }
    }
}

/// A value, as it is shown.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Value {
    /// Text.
    Words(String),
    /// Several lines of text.
    Lines(Vec<String>),
    /// A nested value, such as a struct or a map.
    Tree(Tree),
    /// A replicated log.
    Log(Log),
}

impl Value {
    /// Parses the `Debug` output of `value`. If that output is plain text rather than a struct or a
    /// collection, it is split into lines at semicolons or commas.
    pub fn of(value: &(impl Debug + ?Sized)) -> Self {
        Self::of_tree(Tree::of(value))
    }

    fn of_tree(tree: Tree) -> Self {
        match tree.unwrapped() {
            Tree::Node { name, parts, .. } if name.is_empty() && parts.is_empty() => {
                Self::Words("empty".to_owned())
            }
            Tree::Leaf(text) => Self::Lines(clauses(&text)),
            Tree::Node { name, parts, .. }
                if name.is_empty()
                    && (parts.iter()).all(|part| part.label.is_none() && part.value.is_leaf()) =>
            {
                Self::Lines(parts.iter().map(|part| part.value.to_string()).collect())
            }
            Tree::Node {
                name,
                brackets,
                parts,
            } => Self::Tree(Tree::Node {
                name,
                brackets,
                parts: parts.into_iter().map(Part::condensed).collect(),
            }),
        }
    }
}

impl From<String> for Value {
    fn from(words: String) -> Self {
        Self::Words(words)
    }
}

impl From<&str> for Value {
    fn from(words: &str) -> Self {
        Self::Words(words.to_owned())
    }
}

impl From<Vec<String>> for Value {
    fn from(lines: Vec<String>) -> Self {
        match lines.is_empty() {
            true => Self::Words("none".to_owned()),
            false => Self::Lines(lines),
        }
    }
}

impl From<Log> for Value {
    fn from(log: Log) -> Self {
        Self::Log(log)
    }
}

/// A replicated log. The Explorer aligns the logs of all processes by index.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Log {
    /// The index of the last entry that a snapshot covers; 0 without a snapshot.
    pub snapshot: u64,
    /// The entries after the snapshot.
    pub entries: Vec<LogEntry>,
    /// Labelled indices. The most important one, such as the commit index, comes first.
    pub marks: Vec<Mark>,
}

/// An entry of a log.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct LogEntry {
    /// The term in which the entry was created. The Explorer colours entries by term.
    pub term: u64,
    /// The contents.
    pub words: String,
    /// Whether the entry is on disk.
    pub durable: bool,
}

/// A label on a log index, such as the commit index.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Mark {
    /// The index.
    pub index: u64,
    /// The label. If it ends with a process name in brackets, as in `nextIndex[server 2]`, the
    /// Explorer shows it beside that process's log.
    pub name: String,
}
