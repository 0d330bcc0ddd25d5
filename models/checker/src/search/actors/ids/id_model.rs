//! Defines the interface between the searches and a model's own types.

use std::any::Any;

use smallvec::SmallVec;

use super::group::Generator;
use super::network::LOCALS;
use super::table::Id;
use crate::search::actors::model::Mark;
use crate::search::actors::model::span::Span;
use crate::search::synchronous::Mask;

/// The words of a state that precede its envelopes: see [`super::network`].
pub type Tuple = SmallVec<[Id; 16]>;

/// The local states of a tuple.
pub fn locals(tuple: &[Id]) -> &[Id] {
    &tuple[LOCALS..]
}

/// A kind of value that has ids.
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
    /// Holds the id of an envelope.
    Deliver(Id),
    /// `Timeout` and `Choose` hold the id of an action.
    Timeout(Id),
    Choose(Id),
    /// A crash, and then the recovery.
    Restart,
}

/// An actor with its input.
pub type Event = (usize, Input);

/// The result of an actor's step, which does not depend on the history or on other actors.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Outcome {
    pub local: Id,
    /// The envelopes, in the order in which the actor sends them.
    pub sent: SmallVec<[Id; 4]>,
    /// The sorted timeout ids of the timers that the step sets. Empty if timers have no durations.
    pub set: SmallVec<[Id; 4]>,
    /// Whether the actor's own state changes, and not only its timers or its storage.
    pub changes_state: bool,
    pub is_within_bound: bool,
    /// The step properties that the step violates.
    pub violated: Mask,
}

/// A call of `record_msg_in` or `record_msg_out`.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Record {
    pub envelope: Id,
    pub is_received: bool,
}

impl Record {
    /// The calls of one step, in order.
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

/// What the liveness properties say about the running actors.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Goals {
    /// The properties whose goal is false and whose trigger, if they have one, is true.
    pub pending: Mask,
    /// The *leads to* properties whose trigger and goal are both false.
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

/// A model without its types. It caches nothing. `running` has a local state for each actor, or
/// `NONE` if the actor is down.
pub trait IdModel: Send {
    /// The same model with the same ids, for another thread.
    fn fork(&self) -> Box<dyn IdModel>;
    /// Learns the ids that other threads have made.
    fn update(&mut self);
    /// The initial tuple and envelopes.
    fn initial(&self) -> (&[Id], &[Id]);
    /// The timeouts and the random choices of a local state.
    fn inputs(&mut self, local: Id) -> Vec<Input>;
    /// Returns `None` if the model takes no step. The caller fills in [`Outcome::violated`].
    fn step(&mut self, local: Id, input: Input) -> Option<Outcome>;
    fn recorded(&mut self, history: Id, record: Record) -> Id;
    /// Whether a record changes any history that has an id.
    fn changes_some_history(&self, record: Record) -> bool;
    /// Applies each list of records to each known history. A result without an id is `None`.
    fn known_histories_after(&self, lists: &[&[Record]]) -> Vec<Vec<Option<Id>>>;
    fn renamed(&mut self, part: Part, id: Id, by: &Generator) -> Id;

    /// Hashes the value behind `id`. Unlike the id, the hash does not depend on thread timing.
    fn hash(&self, part: Part, id: Id) -> u64;
    fn storage_hash(&self, local: Id) -> u64;
    /// The number of bytes that hashing a tuple reads, as an estimate of its size.
    fn size(&self, tuple: &[Id]) -> usize;
    fn state(&self, local: Id) -> &dyn Any;
    fn history(&self, id: Id) -> &dyn Any;
    fn actor(&self, local: Id) -> usize;
    /// The actor whose timer causes `timeout`.
    fn owner(&self, timeout: Id) -> usize;
    /// The sender and the receiver of `envelope`.
    fn link(&self, envelope: Id) -> (usize, usize);
    /// The timeouts of a local state with their ranges, if timers have durations.
    fn spans(&mut self, local: Id) -> Vec<(Id, Span)>;

    fn is_postponed(&self, timeout: Id) -> bool;
    fn is_spent(&self, local: Id, envelope: Id) -> bool;
    /// Whether the timer may fire. Returns `None` if the model has no `due` predicate.
    fn is_due(&self, running: &[Id], timeout: Id) -> Option<bool>;
    fn goals(&self, running: &[Id]) -> Goals;
    /// Returns whether `state` (a tuple and its envelopes) is within the boundary, and which `open`
    /// properties `state` shows. The actors in `down` have crashed.
    fn judge(&mut self, state: (&[Id], &[Id]), down: &[usize], open: Mask) -> (bool, Mask);

    /// Whether a step has set an unusable duration.
    fn is_refused(&self) -> bool;
    fn note(&self, mark: Mark, event: Event);
    fn describe(&self, event: Event) -> String;
}
