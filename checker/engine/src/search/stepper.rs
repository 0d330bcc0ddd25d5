//! Defines the interface between the search and the code that steps a model.
//!
//! [`explore`](crate::explore()) steps any model through [`stateright::Model`]. The full search of an
//! actor model has a faster [`Stepper`].

use std::hash::Hash;

use stateright::Model;

use super::FingerprintBits;
pub use super::fingerprint::{Fingerprint, fingerprint};
use super::graph::{Class, Classes, KnownClasses, UNFAIR};
pub use super::monitor::Monitor;
pub use crate::properties::ClassNames;
use crate::properties::Property;

/// Identifies a fairness class as `(index of the fairness assumption, class number)`.
///
/// An assumption groups actions into numbered classes, and requires fairness for each class. For
/// example, "delivery of each message" has one class per message.
pub type ClassName = (usize, u64);

/// Generates a model's successor states. Each thread of a search has its own stepper.
///
/// The stepper holds each generated state until the search knows whether the state is new. The
/// methods below refer to such a state by an index, `candidate`.
pub trait Stepper<M: Model>: Send {
    /// The frontier stores each state as a slice of [`Stepper::width`] values of this type. For
    /// example, the slice may hold several interned ids, or a single `M::State`.
    type Word: Send;

    /// Whether [`Stepper::expand`] defers the boundary check to [`Stepper::is_within_boundary`].
    const DEFERS_BOUNDARY: bool = false;

    /// Whether states own memory on the heap. The search then expands one at a time, with
    /// [`Stepper::expand_unless_visited`]. The allocator's cache holds only a few blocks of each size,
    /// so freeing a state at once saves more than prefetching for a batch would.
    const OWNS_MEMORY: bool = false;

    /// Whether a newly generated state is within the model's boundary. The search calls this only
    /// for unvisited states, and only if `DEFERS_BOUNDARY` is set.
    fn is_within_boundary(&mut self, _candidate: usize) -> bool {
        true
    }

    /// The fingerprint that [`Stepper::expand`] reports for a state.
    fn fingerprint(&mut self, state: &M::State, bits: FingerprintBits) -> Fingerprint
    where
        M::State: Hash,
    {
        fingerprint(state, bits)
    }

    /// The length of the `Word` slice that stores one state.
    fn width(&self) -> usize;

    /// Tells the stepper which properties, by index, still lack an example or a counterexample. The
    /// search calls this at the start of each breadth-first level. The set only ever shrinks.
    fn look_for(&mut self, properties: &[usize]);

    /// Stores `state` temporarily, until the next `clear`. Returns an index to pass to `keep`.
    fn propose(&mut self, state: M::State) -> usize;

    /// Appends `i` to `containing` if `state` belongs to the set `planes[i]`, such as the goal
    /// states of a liveness property. Every call receives the same `planes`.
    fn mark(&mut self, state: &[Self::Word], planes: &[Plane], containing: &mut Vec<usize>);

    /// Whether to store a state's outgoing steps for the liveness check.
    ///
    /// Must return `true` for each state that triggers a liveness property, such as a state that
    /// satisfies P in "P leads to Q". Must also return `true` for all states reachable from there.
    fn keeps_steps(&self, _state: &[Self::Word]) -> bool {
        true
    }

    /// Reports the steps from a state, in the order of the model's actions.
    fn expand(&mut self, state: &[Self::Word], successors: &mut Successors<'_>);

    /// Like [`Stepper::expand`], but may drop a visited successor at once. The search never keeps
    /// such a candidate.
    fn expand_unless_visited(
        &mut self,
        state: &[Self::Word],
        successors: &mut Successors<'_>,
        _is_visited: &mut dyn FnMut(Fingerprint) -> bool,
    ) {
        self.expand(state, successors);
    }

    /// `propose` and `expand` store states in a temporary buffer. This method appends the buffered
    /// state at index `candidate` to `frontier`.
    ///
    /// If that state is an example or a counterexample for a property, the method also appends the
    /// property's index to `witnessed`.
    fn keep(
        &mut self,
        candidate: usize,
        parent: Option<&[Self::Word]>,
        frontier: &mut Vec<Self::Word>,
        witnessed: &mut Vec<usize>,
    );

    /// Drops the temporary states that `propose` and `expand` have stored.
    fn clear(&mut self);
}

/// Identifies a set of states that the liveness check needs.
///
/// The first field of each variant is the index of a property. A leads-to property can have several
/// cases, each with its own trigger and goal. The second field selects the case.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Plane {
    /// The states that meet the goal.
    Goal(usize, usize),
    /// For a property "P leads to Q", the states that satisfy P.
    Trigger(usize, usize),
    /// The states in which a bound of the model, such as a maximum term, disables a step.
    Bound(usize),
}

impl Plane {
    /// Whether `state` belongs to this set.
    pub fn contains<M: Model>(
        self,
        properties: &[Property<M>],
        model: &M,
        state: &M::State,
    ) -> bool {
        match self {
            Self::Goal(index, case) => properties[index].condition.is_goal(model, state, case),
            Self::Trigger(index, case) => {
                properties[index].condition.is_trigger(model, state, case)
            }
            Self::Bound(index) => {
                let bound = properties[index].bound.as_ref();
                bound.is_some_and(|bound| bound(model, state))
            }
        }
    }
}

/// True if `state` violates an *always* property or if it satisfies a *sometimes* property.
pub fn is_witness<M: Model>(property: &Property<M>, model: &M, state: &M::State) -> bool {
    property.condition.is_shown_by(model, state)
}

/// True if the step violates an *every step* property or if it satisfies a *some step* property.
pub fn is_witness_step<M: Model>(
    property: &Property<M>,
    model: &M,
    (from, action, to): (&M::State, &M::Action, &M::State),
) -> bool {
    property.condition.is_shown_by_step(model, from, action, to)
}

/// A step to another state.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Successor {
    pub fingerprint: Fingerprint,
    /// The index of the next state in the stepper's buffer of generated states. `None` if that
    /// state fails `within_boundary`.
    pub candidate: Option<u32>,
    pub class: Class,
    /// The position of this step's action among the parent state's actions, counted from 1.
    pub begun: u32,
}

/// Collects the steps from a batch of states.
#[derive(Debug)]
pub struct Successors<'a> {
    bits: FingerprintBits,
    /// The table of fairness classes, or `None` if the search does not check liveness.
    classes: Option<&'a Classes>,
    known_classes: KnownClasses,
    pub(crate) list: Vec<Successor>,
    /// The steps that are examples or counterexamples, as `(property index, next state)`.
    pub(crate) witnessed: Vec<(usize, Fingerprint)>,
    /// Counts the actions tried in the current state, so that a panic can be traced to its action.
    pub(crate) begun: u32,
    pub(crate) generated: usize,
}

impl<'a> Successors<'a> {
    pub(crate) fn new(bits: FingerprintBits, classes: Option<&'a Classes>) -> Self {
        Self {
            bits,
            classes,
            known_classes: KnownClasses::default(),
            list: Vec::new(),
            witnessed: Vec::new(),
            begun: 0,
            generated: 0,
        }
    }

    /// Hashes `state` to a fingerprint with the number of bits that this search uses.
    #[inline]
    pub fn fingerprint(&self, state: &impl Hash) -> Fingerprint {
        fingerprint(state, self.bits)
    }

    /// Whether the search stores the steps, for liveness.
    pub(crate) fn are_stored(&self) -> bool {
        self.classes.is_some()
    }

    /// Call this before trying each action, so that a panic can be traced to its action.
    #[inline]
    pub fn begin_action(&mut self) {
        self.begun += 1;
    }

    /// Notes that the step to `target` is an example or a counterexample for `property`.
    pub fn witness(&mut self, property: usize, target: Fingerprint) {
        self.witnessed.push((property, target));
    }

    /// Notes a step that leads to the same state.
    #[inline]
    pub fn stutter(&mut self) {
        self.generated += 1;
    }

    /// Records a step. `candidate` is the index of the next state in the stepper's buffer of
    /// generated states. `class` computes the step's fairness classes, and is called only if the
    /// search checks liveness.
    #[inline]
    pub fn step(
        &mut self,
        candidate: usize,
        fingerprint: Fingerprint,
        class: impl FnOnce() -> ClassNames,
    ) {
        self.generated += 1;
        self.push(Some(candidate as u32), fingerprint, class);
    }

    /// Notes a step that leaves the model's boundary.
    pub(crate) fn outside(&mut self, class: impl FnOnce() -> ClassNames) {
        self.push(None, 0, class);
    }

    #[inline]
    fn push(
        &mut self,
        candidate: Option<u32>,
        fingerprint: Fingerprint,
        class: impl FnOnce() -> ClassNames,
    ) {
        let mut successor = Successor {
            fingerprint,
            candidate,
            class: UNFAIR,
            begun: self.begun,
        };
        let Some(classes) = self.classes else {
            return self.list.push(successor);
        };
        // An edge of the graph has one class, so a step with several becomes parallel edges.
        let names = class();
        if names.is_empty() {
            self.list.push(successor);
        }
        for name in names {
            successor.class = classes.number(name, &mut self.known_classes);
            self.list.push(successor);
        }
    }
}
