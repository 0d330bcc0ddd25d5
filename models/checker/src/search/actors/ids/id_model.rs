//! The searches represent actor states and messages by integer ids. The trait `IdModel` lets a
//! search run the user's model on those ids, without knowing the model's types.

use std::any::Any;

use smallvec::SmallVec;

use super::group::Generator;
use super::network::LOCALS;
use super::table::Id;
use crate::search::actors::model::Mark;
use crate::search::actors::model::span::Span;
use crate::search::synchronous::Mask;

/// A global state without its messages in flight. It holds the id of each actor's local state, and
/// the id of Stateright's history variable. [`super::network`] defines the layout.
pub type Tuple = SmallVec<[Id; 16]>;

pub fn locals(tuple: &[Id]) -> &[Id] {
    &tuple[LOCALS..]
}

/// The kinds of interned values. Each kind has its own id space.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub enum Part {
    Local,
    History,
    Envelope,
    Action,
}

/// The cause of an actor's step.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Input {
    /// The delivery of the envelope with this id.
    Deliver(Id),
    /// A timer fires. The id is that of the interned timeout action.
    Timeout(Id),
    Choose(Id),
    /// A crash, and then the recovery.
    Restart,
}

/// An actor's index, and an input to that actor.
pub type Event = (usize, Input);

/// The result of an actor's step. It depends only on that actor's local state and input.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Outcome {
    pub local: Id,
    /// The envelopes, in the order in which the actor sends them.
    pub sent: SmallVec<[Id; 4]>,
    /// The timers that this step starts, as sorted `Input::Timeout` ids. Empty if the model ignores
    /// timer durations.
    pub set: SmallVec<[Id; 4]>,
    /// Whether the actor's own state changes, and not only its timers or its storage.
    pub changes_state: bool,
    pub is_within_bound: bool,
    /// The properties that this step violates, among those that are checked on every transition.
    pub violated: Mask,
}

/// A history update: one call of Stateright's `record_msg_in` or `record_msg_out`.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Record {
    pub envelope: Id,
    pub is_received: bool,
}

impl Record {
    /// Lists a step's history updates: first for the received message, then for each sent one.
    pub fn all(input: Input, sent: &[Id]) -> impl Iterator<Item = Self> {
        let received = match input {
            Input::Deliver(envelope) => Some((envelope, true)),
            _ => None,
        };
        let all = received
            .into_iter()
            .chain(sent.iter().map(|it| (*it, false)));
        all.map(|(envelope, is_received)| Self {
            envelope,
            is_received,
        })
    }
}

/// The status of the liveness properties in one state, with one bit per property. Each property has
/// a goal that must eventually hold. In "P leads to Q", Q is the goal and P is the trigger.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Goals {
    /// The properties that await their goal: the goal is false, and the trigger (if any) is true.
    pub pending: Mask,
    /// The properties "P leads to Q" for which both P and Q are false.
    pub idle: Mask,
}

impl Goals {
    /// Restricts both masks to `properties`.
    pub fn of(self, properties: Mask) -> Self {
        Self {
            pending: self.pending & properties,
            idle: self.idle & properties,
        }
    }
}

/// A type-erased model that works on the ids of interned values. It caches no results.
///
/// A `running` argument lists each actor's local state, with `NONE` for an actor that is down.
pub trait IdModel: Send {
    /// Copies the model for another thread. An id stands for the same value in both copies.
    fn fork(&self) -> Box<dyn IdModel>;
    /// Makes the values that other threads have interned visible to this thread.
    fn update(&mut self);
    /// The initial state, as two lists of ids. The first list has the history variable and each
    /// actor's local state. The second list has the envelopes in flight.
    fn initial(&self) -> (&[Id], &[Id]);
    /// The timeouts and random choices that are enabled in the local state `local`.
    fn inputs(&mut self, local: Id) -> Vec<Input>;
    /// Runs an actor's handler for `input` in the local state `local`. Returns `None` if the model
    /// skips the step as a no-op. The caller fills in [`Outcome::violated`].
    fn step(&mut self, local: Id, input: Input) -> Option<Outcome>;
    fn recorded(&mut self, history: Id, record: Record) -> Id;
    /// Whether the update `record` would change any value of the history variable seen so far.
    fn changes_some_history(&self, record: Record) -> bool;
    /// The number of distinct values of the history variable seen so far.
    fn histories(&self) -> usize;
    /// Applies each list of updates to each interned history whose id is below `count`.
    ///
    /// `result[l][h]` is the id of the history that list `l` produces from history `h`. It is
    /// `None` if the produced history has no id below `count`.
    fn known_histories_after(
        &self,
        lists: &mut dyn Iterator<Item = &[Record]>,
        count: usize,
    ) -> Vec<Vec<Option<Id>>>;
    fn renamed(&mut self, part: Part, id: Id, by: &Generator) -> Id;

    /// Hashes the value behind `id`. Unlike the id, the hash does not depend on thread timing.
    fn hash(&self, part: Part, id: Id) -> u64;
    fn storage_hash(&self, local: Id) -> u64;
    /// Estimates the total size of the values whose ids are in `tuple`. The estimate is the number
    /// of bytes that the values feed to a hasher.
    fn size(&self, tuple: &[Id]) -> usize;
    fn state(&self, local: Id) -> &dyn Any;
    fn history(&self, id: Id) -> &dyn Any;
    fn actor(&self, local: Id) -> usize;
    /// The actor whose timer causes `timeout`.
    fn owner(&self, timeout: Id) -> usize;
    /// The sender and the receiver of `envelope`.
    fn link(&self, envelope: Id) -> (usize, usize);
    /// The timers set in state `local`, with their duration ranges. Empty in an untimed model.
    fn spans(&mut self, local: Id) -> Vec<(Id, Span)>;

    fn is_postponed(&self, timeout: Id) -> bool;
    fn is_obsolete(&self, local: Id, envelope: Id) -> bool;
    /// Whether the user's guards on timeouts (set with `due`) allow `timeout` to fire. Returns
    /// `None` if the model has no such guard.
    fn is_due(&self, running: &[Id], timeout: Id) -> Option<bool>;
    fn goals(&self, running: &[Id]) -> Goals;
    /// Evaluates each property whose bit is set in `open`. The actors in `down` count as crashed.
    ///
    /// Returns the result of Stateright's `within_boundary`, and the mask of the properties for
    /// which `state` is an example or a counterexample.
    fn evaluate(&mut self, state: (&[Id], &[Id]), down: &[usize], open: Mask) -> (bool, Mask);

    /// Whether a step has set a timer to an unsupported duration, such as zero.
    fn is_refused(&self) -> bool;
    fn note(&self, mark: Mark, event: Event);
    fn describe(&self, event: Event) -> String;
}
