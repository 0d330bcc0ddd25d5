//! Describes states, inputs and steps in terms of ids.

use smallvec::SmallVec;

use super::network::LOCALS;
use super::table::Id;
use crate::search::component_search::Mask;

/// A global state without its messages in flight. It holds the id of each actor's local state, and
/// the id of Stateright's history variable. [`super::network`] defines the layout.
pub type Tuple = SmallVec<Id, 16>;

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
    /// A permanent crash in a model that is timed from its start.
    Crash,
}

/// An actor's index, and an input to that actor.
pub type Event = (usize, Input);

/// The result of an actor's step. It depends only on that actor's local state and input.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Outcome {
    pub local: Id,
    /// The envelopes, in the order in which the actor sends them.
    pub sent: SmallVec<Id, 4>,
    /// The timers that this step starts, as sorted `Input::Timeout` ids. Empty if the model ignores
    /// timer durations.
    pub set: SmallVec<Id, 4>,
    /// Whether the actor's own state changes, and not only its timers or its storage.
    pub changes_state: bool,
    pub is_within_bound: bool,
    /// The properties that this step violates, among those that are checked on every transition.
    pub violated: Mask,
}

impl Outcome {
    pub fn without_effect(local: Id, violated: Mask) -> Self {
        Self {
            local,
            sent: SmallVec::new(),
            set: SmallVec::new(),
            changes_state: false,
            is_within_bound: true,
            violated,
        }
    }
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
