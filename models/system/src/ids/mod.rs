//! The id engine steps and searches a system. It uses no protocol's types, so it is compiled once.
//!
//! Each distinct process, outbox, view and message has an [`Id`], and a record in the [`Tables`].
//! A state is a short vector of ids ([`state`]). A step looks up what becomes of each part that it
//! touches. If the tables do not have the answer yet, the step asks the typed code through
//! [`Code`], and stores the answer.
//!
//! Ids depend on the timing of threads. The order of actions, fingerprints and canonical forms
//! therefore come from values and content hashes, never from ids.
//!
//! A promise about one call of the protocol is evaluated once, when that step enters the tables.
//! The tables are freed with their `System`. Interned values are never freed, so a memory limit
//! counts only the growth during a search.

use std::cmp::Ordering;

use quorate::protocol::{Permutation, ProcessId, TimerKind};

pub mod cache;
pub mod derived;
pub mod directory;
pub mod index;
pub mod inquiry;
pub mod interned;
pub mod invariants;
pub mod judge;
pub mod link;
pub mod model;
mod number_tables;
pub mod orbits;
pub mod permutations;
pub mod renumbering;
pub mod row;
pub mod scope;
pub mod settling;
pub mod signs;
mod spent;
pub mod state;
pub mod stepper;
mod steps;
pub mod subsumption;
pub mod tables;
mod time;
mod tuples;

use directory::Directory;
use inquiry::Probed;
use model::Network;
use renumbering::NumberCache;
use spent::PastCache;
use tables::Tables;

/// Identifies a process state, outbox, view, message, timer, request or list within one system.
pub type Id = u32;

/// A message with its link.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Message {
    pub id: Id,
    pub from: ProcessId,
    pub to: ProcessId,
}

/// [`crate::Action`] on ids. The variants have the same order, because random walks depend on it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Action {
    Deliver(Message),
    Drop(Message),
    Timeout(ProcessId, Id),
    Submit(ProcessId, Id),
    Flush(ProcessId),
    /// The id names the list of messages that the crash loses.
    Crash(ProcessId, Id),
    Recover(ProcessId),
    /// The bit mask holds the processes on one side of the partition.
    Partition(u16),
    Heal,
    Stabilise,
}

impl Action {
    /// The only process that the action can change, and the input to that process.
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
    /// The id of the released outputs.
    pub outputs: Option<Id>,
}

/// A change of a view.
#[derive(Clone, Copy, Debug)]
pub enum News {
    Submitted(Id),
    Outputs(Id),
}

/// The subject of one condition in a rule for spent messages.
#[derive(Clone, Copy, Debug)]
pub enum Party {
    Sender,
    Receiver,
    View,
}

/// Something that happened in a step, for reports.
#[derive(Debug)]
pub enum Note {
    /// A step of a process: its prior state, its input, and whether the network accepted each
    /// message that it sent.
    Step(Id, Input, Vec<bool>),
    PushedOut(Id),
    Partitioned(u16),
    Healed,
    Stabilised,
}

/// Callbacks into the typed protocol and application, which the tables use on a miss.
pub trait Code {
    /// A process before its first start.
    fn blank(&self, process: ProcessId) -> Id;

    fn step(&self, process: Id, input: Input) -> Outcome;

    /// The view after a request or outputs.
    fn view_after(&self, view: Id, news: News) -> Id;

    /// [`crate::Application::exercises`], on two states of one process.
    fn exercises(&self, feature: &str, before: Id, after: Id) -> bool;

    /// The order of two messages by value.
    fn compare(&self, one: Id, other: Id) -> Ordering;

    /// The kind of a timer that is set at a process.
    fn timer_kind(&self, process: Id, timer: Id) -> TimerKind;

    /// Sets `withheld` to whether the application withholds each of `timers` in `state`.
    fn withholds(&self, state: (&[Id], Network), timers: &[(ProcessId, Id)], withheld: &mut [bool]);

    /// See [`crate::renumbering::bound_unstable_campaigns`].
    fn allows_unstable_campaign(&self, state: &[Id], process: ProcessId) -> bool;

    /// See [`crate::Settling::retrying`].
    fn is_retried(&self, request: Id) -> bool;

    /// Adds the requests of [new work](crate::NewWork) in a state.
    fn new_requests(&self, state: &[Id], actions: &mut Vec<Action>);

    /// The same view at another [stage](tables::ViewRecord::stage).
    fn view_at(&self, view: Id, stage: u8) -> Id;

    /// [`crate::Application::is_recorded`].
    fn is_recorded(&self, message: Id) -> bool;

    /// [`crate::Application::merge_key`].
    fn merge_key(&self, message: Id) -> Option<u64>;

    /// [`crate::Application::progress`] of a process, or the size of a view.
    fn progress(&self, part: Part) -> u32;

    /// Sets bit `r` of `rules[i]` if `parts[i]` meets the condition of rule `r` for `message`.
    fn past(&self, message: Id, party: Party, parts: &[Id], rules: &mut [u64]);

    /// Renumbered variants of the `sent` messages, which the check of spent messages also covers.
    fn with_other_numbers(&self, sent: &[Id]) -> Vec<Id>;

    /// Hashes the volatile state of a running process, ignoring its disk and its pending records.
    fn state_hash(&self, process: Id) -> u128;

    /// Delivers `messages` to `process`, and stops once a message has an effect other than a send.
    fn probe(&self, process: Id, messages: &[Id]) -> Probed;

    /// Permutes the process ids in `part`. The system must use symmetry reduction.
    fn permuted(&self, part: Part, permutation: &Permutation) -> Id;
}

/// A typed value that can be permuted or renumbered.
#[derive(Clone, Copy, Debug)]
pub enum Part {
    Process(Id),
    Message(Id),
    View(Id),
}

/// A [`crate::System`] on ids.
#[derive(Clone, Copy)]
pub struct IdSystem<'a> {
    pub tables: &'a Tables,
    pub code: &'a dyn Code,
    pub directory: &'a Directory<'a>,
}

/// Per-thread caches, buffers and options for stepping an [`IdSystem`].
#[derive(Default)]
pub struct Scratch {
    /// The results of [`Code::past`].
    past: PastCache,
    numbers: NumberCache,
    /// A state for trial steps.
    trial: Vec<Id>,
    /// The event log, if steps are recorded.
    pub notes: Option<Vec<Note>>,
    /// Whether states lack messages, so that guards must not read the network.
    hides_network: bool,
    /// Whether only the stage of the view may change after the system has settled.
    keeps_view: bool,
    /// Whether messages to processes that are down stay in flight after the system has settled.
    holds_messages: bool,
    /// Whether every process that could campaign may do so, out of turn.
    ignores_turns: bool,
}

impl Scratch {
    /// Scratch space that records events in `notes`.
    pub fn recording() -> Self {
        Self {
            notes: Some(Vec::new()),
            ..Self::default()
        }
    }

    /// Scratch space for stepping tuples, which hides the network from guards.
    pub fn hiding_network() -> Self {
        Self {
            hides_network: true,
            ..Self::default()
        }
    }

    fn note(&mut self, note: Note) {
        if let Some(notes) = &mut self.notes {
            notes.push(note);
        }
    }
}
