//! A model whose network delivers each copy of a message at most once, even if its receiver ignores
//! it.
//!
//! `stays_reachable` asks what *can* happen, so it needs every choice between ignoring a copy now
//! and delivering it later. For fairness, [`Tracking`](super::Tracking) has far fewer states.

use derive_where::derive_where;
use stateright::Model;

use super::Ignored;
use super::graph::{Graph, Message};
use crate::properties::{Condition, Property, Run};
use crate::search::erased::{ErasedModel, ErasedState};
use crate::search::fingerprint::Fingerprint;

pub struct Consuming {
    graph: Graph,
}

#[derive(Clone, Debug)]
#[derive_where(Hash, PartialEq)]
pub struct State {
    fingerprint: Fingerprint,
    #[derive_where(skip)]
    node: usize,
    /// The id of each copy that has been ignored, in order. Stateright's state still has them.
    ignored: Vec<u64>,
}

/// Each variant has an index into the state's expansion.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Step {
    Take(usize),
    Ignore(usize),
}

impl Consuming {
    /// Returns `None` unless the model's network neither orders, loses nor duplicates messages.
    pub fn of(model: &ErasedModel) -> Option<Self> {
        let graph = Graph::of(model, &[])?;
        (!graph.network.duplicates).then_some(Self { graph })
    }

    pub fn is_ambiguous(&self) -> bool {
        self.graph.is_ambiguous()
    }

    fn state_at(&self, node: usize, ignored: Vec<u64>) -> State {
        State {
            fingerprint: self.graph.node(node).fingerprint,
            node,
            ignored,
        }
    }

    fn original(&self, state: &State) -> &ErasedState {
        &self.graph.node(state.node).state
    }

    fn has_copy(&self, state: &State, message: &Message) -> bool {
        let ignored = state.ignored.iter().filter(|id| **id == message.id).count();
        ignored == 0 || ignored < self.graph.copies(state.node, message)
    }

    /// The same `stays_reachable` property for this model.
    pub fn property(property: &Property<ErasedModel>) -> Property<Self> {
        let condition = property.condition.clone();
        let is_goal = move |own: &Self, state: &State| {
            condition.is_goal(&own.graph.model, own.original(state), 0)
        };
        Property::holds(property.name, Condition::stays_reachable(is_goal))
    }

    /// Whether the model may have refused, for another reason, a delivery that `run` ignores.
    pub fn rests_on_guess(&self, run: &Run<Self>) -> bool {
        let mut steps = run.states().zip(&run.steps);
        steps.any(|(from, (step, _))| match step {
            Step::Ignore(at) => self.graph.expansion(from.node).ignored[*at].is_guess,
            Step::Take(_) => false,
        })
    }

    /// The same run in the original model, and the messages that it ignores on the way.
    pub fn original_run(
        &self,
        property: &'static str,
        run: &Run<Self>,
    ) -> (Run<ErasedModel>, Vec<Ignored>) {
        let mut original = Run::<ErasedModel>::of(self.original(&run.initial).clone());
        let mut ignored = Vec::new();
        for (from, (step, next)) in run.states().zip(&run.steps) {
            let expansion = self.graph.expansion(from.node);
            match *step {
                Step::Take(at) => {
                    let action = expansion.edges[at].action.clone();
                    original.steps.push((action, self.original(next).clone()));
                }
                Step::Ignore(at) => ignored.push(Ignored {
                    property,
                    steps: original.steps.len(),
                    delivery: expansion.ignored[at].message.delivery.clone(),
                }),
            }
        }
        (original, ignored)
    }
}

impl Model for Consuming {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        let states = self.graph.model.init_states().into_iter();
        states
            .map(|it| self.state_at(self.graph.index_of(it), Vec::new()))
            .collect()
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        let expansion = self.graph.expansion(state.node);
        for (at, edge) in expansion.edges.iter().enumerate() {
            if edge.message.iter().all(|it| self.has_copy(state, it)) {
                steps.push(Step::Take(at));
            }
        }
        for (at, ignored) in expansion.ignored.iter().enumerate() {
            if self.has_copy(state, &ignored.message) {
                steps.push(Step::Ignore(at));
            }
        }
    }

    fn next_state(&self, state: &State, step: Step) -> Option<State> {
        let (expansion, mut ignored) = (self.graph.expansion(state.node), state.ignored.clone());
        match step {
            Step::Take(at) => Some(self.state_at(expansion.edges[at].target, ignored)),
            Step::Ignore(at) => {
                ignored.push(expansion.ignored[at].message.id);
                ignored.sort_unstable();
                Some(self.state_at(state.node, ignored))
            }
        }
    }

    fn within_boundary(&self, state: &State) -> bool {
        self.graph.node(state.node).is_within_boundary
    }
}
