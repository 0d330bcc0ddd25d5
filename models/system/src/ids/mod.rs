//! Runs and searches a system on interned ids. This code is not generic, so it is compiled once.
//!
//! Each distinct process state, outbox, message and application state (`View`) has an [`Id`] and a
//! record in the [`Tables`]. A system state is a short vector of ids ([`state`]). A step looks up
//! the successor of each affected id in a cache. On a miss, it runs the protocol or the application
//! through [`Callbacks`].
//!
//! Ids depend on thread timing. Fingerprints, canonical forms and the order of actions are
//! therefore computed from values and content hashes, never from ids.
//!
//! The assertions about each protocol step (`crate::promises`) run only on a cache miss.
//!
//! The tables are freed with their `System`, but interned values are never freed. A search's memory
//! limit therefore counts only the memory added during that search.

use std::cmp::Ordering;

use quorate::protocol::{Permutation, ProcessId, TimerKind};

pub mod atomic_map;
pub mod cache;
pub mod derived;
pub mod evaluator;
pub mod features;
pub mod index;
pub mod interned;
pub mod invariants;
pub mod link;
pub mod model;
mod number_tables;
mod obsolete;
pub mod obsolete_check;
pub mod orbits;
pub mod permutations;
pub mod record_cache;
pub mod renumbering;
pub mod scope;
pub mod settling;
pub mod state;
pub mod stepper;
mod steps;
pub mod subsumption;
pub mod tables;
mod time;
mod tuples;

use model::Network;
use obsolete::RuleCache;
use obsolete_check::Probed;
use record_cache::RecordCache;
use renumbering::NumberCache;
use tables::Tables;

/// Identifies an interned value within one system: a process state, outbox, application state,
/// message, timer, request or list.
pub type Id = u32;

/// The id of a message, with its sender and receiver.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Message {
    pub id: Id,
    pub from: ProcessId,
    pub to: ProcessId,
}

/// A [`crate::Action`] with ids in place of typed values. Both enums list their variants in the
/// same order, because random walks depend on that order.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Action {
    Deliver(Message),
    Drop(Message),
    Timeout(ProcessId, Id),
    Submit(ProcessId, Id),
    Flush(ProcessId),
    /// The process crashes. The `Id` identifies the list of messages that are lost in the crash.
    Crash(ProcessId, Id),
    Recover(ProcessId),
    /// The bit mask holds the processes on one side of the partition.
    Partition(u16),
    Heal,
    Stabilise,
}

impl Action {
    /// Returns the only process that this action can change, and the input to that process. Returns
    /// `None` if the action affects only the environment.
    #[inline]
    pub fn input(self) -> Option<(ProcessId, Input)> {
        Some(match self {
            Self::Deliver(message) => (message.to, Input::Receive(message.id)),
            Self::Timeout(id, timer) => (id, Input::Timeout(timer)),
            Self::Submit(id, request) => (id, Input::Submit(request)),
            Self::Flush(id) => (id, Input::Flush),
            Self::Crash(id, _) => (id, Input::Crash),
            Self::Recover(id) => (id, Input::Start),
            Self::Drop(_) | Self::Partition(_) | Self::Heal | Self::Stabilise => return None,
        })
    }

    #[inline]
    pub fn process(self) -> Option<ProcessId> {
        self.input().map(|(id, _)| id)
    }
}

/// The cause of a step of a process.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Input {
    Start,
    Receive(Id),
    Timeout(Id),
    Submit(Id),
    Flush,
    Crash,
}

/// The result of a step of a process.
#[derive(Clone, Copy, Debug)]
pub struct Outcome {
    pub process: Id,
    /// The id of the list of sent messages.
    pub sent: Option<Id>,
    /// The id of the list of outputs to the application.
    pub outputs: Option<Id>,
}

/// A submitted request, or the outputs of a step.
#[derive(Clone, Copy, Debug)]
pub enum ViewUpdate {
    Submitted(Id),
    Outputs(Id),
}

/// The parts of a state that determine whether a message is obsolete.
#[derive(Clone, Copy, Debug)]
pub enum RuleOperand {
    Sender,
    Receiver,
    View,
}

/// The compact form of one or more [`crate::Event`]s, for reports.
#[derive(Debug)]
pub enum IdEvent {
    /// A step of a process: its prior state, its input, and whether the network accepted each
    /// message that it sent.
    Step(Id, Input, Vec<bool>),
    PushedOut(Id),
    Partitioned(u16),
    Healed,
    Stabilised,
}

/// Callbacks that run the protocol and the application when `Tables` has no cached result.
pub trait Callbacks {
    /// Returns the state of `process` before it first starts.
    fn unstarted(&self, process: ProcessId) -> Id;

    fn step(&self, process: Id, input: Input) -> Outcome;

    /// Applies `update` to the application's state.
    fn view_after(&self, view: Id, update: ViewUpdate) -> Id;

    /// Calls [`crate::Application::exercises`] with a process's states before and after a step.
    fn exercises(&self, feature: &str, before: Id, after: Id) -> bool;

    /// Compares two messages by their contents, not by their ids.
    fn compare(&self, one: Id, other: Id) -> Ordering;

    /// The kind of a timer that is set at a process.
    fn timer_kind(&self, process: Id, timer: Id) -> TimerKind;

    /// Sets `withheld[i]` if the application forbids `timers[i]` to fire in `state`.
    fn withholds(&self, state: (&[Id], Network), timers: &[(ProcessId, Id)], withheld: &mut [bool]);

    /// Whether the model's bounds let `process` start an election while the system is unstable.
    fn allows_unstable_campaign(&self, state: &[Id], process: ProcessId) -> bool;

    /// Whether the application may keep submitting `request`: see [`crate::Settling::retrying`].
    fn is_retried(&self, request: Id) -> bool;

    /// Adds the enabled requests of the [client that starts after stabilisation](crate::NewWork).
    fn new_requests(&self, state: &[Id], actions: &mut Vec<Action>);

    /// Copies the application's state, and sets the progress of its post-stabilisation client.
    fn view_at(&self, view: Id, stage: u8) -> Id;

    /// See [`crate::Application::is_recorded`].
    fn is_recorded(&self, message: Id) -> bool;

    /// Calls [`crate::Application::merge_key`], which limits the states that a search may merge.
    fn merge_key(&self, message: Id) -> Option<u64>;

    /// Estimates how far `part` has advanced. States with less progress are expanded first.
    fn progress(&self, part: Part) -> u32;

    /// Evaluates the application's rules for obsolete messages on several states (`parts`) of the
    /// sender, receiver or application. Writes a bit mask of the matching rules for each state.
    fn past(&self, message: Id, operand: RuleOperand, parts: &[Id], rules: &mut [u64]);

    /// Returns copies of `sent` whose ballots or terms differ, to test the obsolete-message rules.
    fn with_other_numbers(&self, sent: &[Id]) -> Vec<Id>;

    /// Hashes the volatile state of a running process, ignoring its disk and its pending records.
    fn state_hash(&self, process: Id) -> u128;

    /// Tests whether delivering `messages` to `process` has any effect other than replies.
    fn probe(&self, process: Id, messages: &[Id]) -> Probed;

    /// Permutes the process ids in `part`. The system must use symmetry reduction.
    fn permuted(&self, part: Part, permutation: &Permutation) -> Id;
}

/// A component of a state.
#[derive(Clone, Copy, Debug)]
pub enum Part {
    Process(Id),
    Message(Id),
    View(Id),
}

/// A type-erased [`crate::System`], which works on ids instead of typed values.
#[derive(Clone, Copy)]
pub struct IdSystem<'a> {
    pub tables: &'a Tables,
    pub callbacks: &'a dyn Callbacks,
    pub record_cache: &'a RecordCache<'a>,
}

/// Per-thread caches, buffers and options for stepping an [`IdSystem`].
#[derive(Default)]
pub struct Scratch {
    past: RuleCache,
    numbers: NumberCache,
    /// A buffer for the result of a trial step, which tests whether a delivery changes the state.
    trial: Vec<Id>,
    /// The event log, if steps are recorded.
    pub id_events: Option<Vec<IdEvent>>,
    /// If set, the predicates that decide whether a timer may fire cannot read the network. The
    /// subsumption search sets this, because it stores most messages outside the state.
    hides_network: bool,
    /// Whether the application ignores outputs between stabilisation and the start of the
    /// post-stabilisation client. This saves states, and is allowed only if no liveness goal or
    /// retry depends on the application's state.
    keeps_view: bool,
    /// After stabilisation, a message to a crashed process is dropped unless this is set.
    holds_messages: bool,
    /// Whether to disable the rule that processes take turns to start elections.
    ignores_turns: bool,
}

impl Scratch {
    /// Scratch space that records events in `id_events`.
    pub fn recording() -> Self {
        Self {
            id_events: Some(Vec::new()),
            ..Self::default()
        }
    }

    /// Scratch space with `hides_network` set, for the subsumption search.
    pub fn hiding_network() -> Self {
        Self {
            hides_network: true,
            ..Self::default()
        }
    }

    fn record(&mut self, id_event: IdEvent) {
        if let Some(id_events) = &mut self.id_events {
            id_events.push(id_event);
        }
    }
}
