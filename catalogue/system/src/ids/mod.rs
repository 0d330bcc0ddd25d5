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
//! A model may attach assertions to the protocol's steps (`crate::promises`). These assertions run
//! only on a cache miss, because a cache hit does not run the protocol.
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

/// Identifies an interned value, such as a process state or a message, within one system.
pub type Id = u32;

#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Message {
    pub id: Id,
    pub from: ProcessId,
    pub to: ProcessId,
}

/// A [`crate::Action`] with ids in place of typed values.
///
/// Keep the variants of both enums in the same order. A random walk derives each variant's
/// probability from the seed and the variant's position, so a different order gives a different
/// walk.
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

#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Input {
    Start,
    Receive(Id),
    Timeout(Id),
    Submit(Id),
    Flush,
    Crash,
}

#[derive(Clone, Copy, Debug)]
pub struct Outcome {
    pub process: Id,
    /// The id of the list of sent messages.
    pub sent: Option<Id>,
    /// The id of the list of outputs to the clients.
    pub outputs: Option<Id>,
}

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

/// Records what happened during an action. A report expands each record into [`crate::Event`]s.
#[derive(Debug)]
pub enum IdEvent {
    /// A process took a step. The fields are the process's previous state, the input, and one flag
    /// per sent message. A flag is true if the network accepted that message.
    Step(Id, Input, Vec<bool>),
    PushedOut(Id),
    Partitioned(u16),
    Healed,
    Stabilised,
}

/// Callbacks that run the code of the protocol and its clients when `Tables` has no cached result.
pub trait Callbacks {
    /// Returns the state of `process` before it first starts.
    fn unstarted(&self, process: ProcessId) -> Id;

    fn step(&self, process: Id, input: Input) -> Outcome;

    fn view_after(&self, view: Id, update: ViewUpdate) -> Id;

    /// Whether a process uses the named protocol feature when it steps from state `before` to state
    /// `after`.
    fn exercises(&self, feature: &str, before: Id, after: Id) -> bool;

    /// Compares two messages by their contents, not by their ids.
    fn compare(&self, one: Id, other: Id) -> Ordering;

    fn timer_kind(&self, process: Id, timer: Id) -> TimerKind;

    /// Sets `withheld[i]` if the model does not let `timers[i]` fire in `state`.
    fn withholds(&self, state: (&[Id], Network), timers: &[(ProcessId, Id)], withheld: &mut [bool]);

    /// Whether the model's bounds let `process` start an election before stabilisation.
    fn allows_unstable_campaign(&self, state: &[Id], process: ProcessId) -> bool;

    /// Whether a client may retry `request` after stabilisation: see [`crate::Settling::retrying`].
    fn is_retried(&self, request: Id) -> bool;

    /// A liveness check may add a client that starts after stabilisation (`NewWork`). This function
    /// appends to `actions` the requests that this client can submit in `state`.
    fn new_requests(&self, state: &[Id], actions: &mut Vec<Action>);

    /// A liveness check may add a client that starts after stabilisation. The application's state
    /// records how far that client has got through its requests. Returns a copy of the application
    /// state `view` with that position set to `stage`.
    fn view_at(&self, view: Id, stage: u8) -> Id;

    fn is_recorded(&self, message: Id) -> bool;

    /// Calls [`crate::Application::merge_key`]. An over-approximating search merges two states only
    /// if their messages have the same set of keys.
    fn merge_key(&self, message: Id) -> Option<u64>;

    /// Estimates how late in a run a process state, message or client state occurs, so that the
    /// search can expand early states first. By default, larger values count as later.
    fn progress(&self, part: Part) -> u32;

    /// A model has a list of rules that declare a message obsolete. Each rule has three conditions:
    /// one on the sender's state, one on the receiver's state and one on the clients' state.
    /// `operand` selects which condition this function evaluates for `message`.
    ///
    /// For example, if `operand` is `Sender`, then `parts` lists sender states. The function sets
    /// bit `r` of `rules[i]` if `parts[i]` satisfies rule `r`'s condition on the sender.
    fn past(&self, message: Id, operand: RuleOperand, parts: &[Id], rules: &mut [u64]);

    /// If the model renumbers ballots or terms, returns the renumbered copies of `sent` that the
    /// application supplies. The check that obsolete messages have no effect covers these too.
    fn with_other_numbers(&self, sent: &[Id]) -> Vec<Id>;

    /// Hashes the in-memory state of a running process, without its disk or its unflushed writes.
    fn state_hash(&self, process: Id) -> u128;

    /// Delivers `messages` to a copy of `process`, to check that they are obsolete. An obsolete
    /// message may cause replies, but must have no other effect.
    fn probe(&self, process: Id, messages: &[Id]) -> Probed;

    /// Permutes the process ids in `part`. The system must use symmetry reduction.
    fn permuted(&self, part: Part, permutation: &Permutation) -> Id;
}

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
    /// If this is `Some`, each step appends its events here, so that a report can show them.
    pub id_events: Option<Vec<IdEvent>>,
    /// If set, the predicates that decide whether a timer may fire cannot read the network. The
    /// search in the `subsumption` module stores most messages outside the state, so the predicates
    /// would see an incomplete network there.
    hides_network: bool,
    /// A liveness check may add a client that starts some time after stabilisation. If this flag is
    /// set, the processes' outputs do not update the application's state until that client starts.
    ///
    /// This reduces the number of states. It is sound only if no liveness goal and no retry of a
    /// request depends on the application's state.
    keeps_view: bool,
    /// After stabilisation, a message to a crashed process is dropped unless this is set.
    holds_messages: bool,
    /// While timers are accurate, processes normally take turns to start elections. If this flag is
    /// set, a process need not wait for its turn.
    ignores_turns: bool,
}

impl Scratch {
    pub fn recording() -> Self {
        Self {
            id_events: Some(Vec::new()),
            ..Self::default()
        }
    }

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
