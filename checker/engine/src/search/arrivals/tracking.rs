//! A model whose states also say which messages in flight have already arrived.
//!
//! Such a message may be delivered again, but no fairness assumption demands that. More
//! arrived messages therefore mean fewer obligations, and allow the same steps. For that reason, a
//! message whose delivery would change nothing counts as arrived at once, without a step. Every run
//! of this model is thus also a path of the original one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use derive_where::derive_where;
use stateright::Model;

use super::Ignored;
use super::graph::{Edge, Graph, Message};
use crate::properties::validate::steps;
use crate::properties::{
    Condition, Fairness, NO_DEADLOCK, OnCase, OnState, OnStep, Predicate, Property, Run,
};
use crate::search::erased::{ErasedModel, ErasedState};
use crate::search::fingerprint::Fingerprint;

pub struct Tracking {
    graph: Graph,
    /// A run ends where it reaches the goal of this condition.
    end: Option<Condition<ErasedModel>>,
    /// Set when a step assumes the worst about something that the model does not show.
    has_guessed: AtomicBool,
}

#[derive(Clone, Debug)]
#[derive_where(Hash, PartialEq)]
pub struct Tracked {
    fingerprint: Fingerprint,
    /// The timing of the threads decides this index, so it must not affect the hash.
    #[derive_where(skip)]
    node: usize,
    /// Omits the messages that arrive without effect in this very state.
    arrived: Arrivals,
}

/// The messages that have arrived, sorted by id.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct Arrivals(Vec<Arrived>);

#[derive(Clone, Copy, Debug)]
#[derive_where(Hash, PartialEq)]
struct Arrived {
    id: u64,
    copies: usize,
    #[derive_where(skip)]
    key: Option<u64>,
}

impl Arrivals {
    fn copies(&self, message: &Message) -> usize {
        let place = self.0.binary_search_by_key(&message.id, |it| it.id);
        place.map_or(0, |at| self.0[at].copies)
    }

    fn set(&mut self, &Message { id, key, .. }: &Message, copies: usize) {
        match (self.0.binary_search_by_key(&id, |it| it.id), copies) {
            (Ok(at), 0) => drop(self.0.remove(at)),
            (Ok(at), _) => self.0[at].copies = copies,
            (Err(_), 0) => {}
            (Err(at), _) => self.0.insert(at, Arrived { id, copies, key }),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Step {
    node: usize,
    edge: usize,
    /// Whether the step delivers a message of which every copy has arrived.
    is_optional: bool,
    /// The arrivals before the step, with those that have had no effect in its first state.
    arrived: Arc<Arrivals>,
}

impl Tracking {
    /// Returns `None` unless the model has an unordered network that loses nothing.
    pub fn of(model: &ErasedModel, fairness: &[Fairness<ErasedModel>]) -> Option<Self> {
        Some(Self {
            graph: Graph::of(model, fairness)?,
            end: None,
            has_guessed: AtomicBool::new(false),
        })
    }

    pub fn end_at_goal_of(&mut self, property: &Property<ErasedModel>) {
        self.end = Some(property.condition.clone());
    }

    pub fn is_ambiguous(&self) -> bool {
        self.graph.is_ambiguous()
    }

    fn tracked_state(&self, node: usize, arrived: Arrivals) -> Tracked {
        Tracked {
            fingerprint: self.graph.node(node).fingerprint,
            node,
            arrived,
        }
    }

    fn state(&self, tracked: &Tracked) -> &ErasedState {
        &self.graph.node(tracked.node).state
    }

    fn edge(&self, step: &Step) -> &Edge {
        &self.graph.expansion(step.node).edges[step.edge]
    }

    fn guess(&self) {
        self.has_guessed.store(true, Ordering::Relaxed);
    }

    /// The state's arrivals, and each message whose delivery would change nothing else.
    fn arrivals(
        &self,
        &Tracked {
            node, ref arrived, ..
        }: &Tracked,
    ) -> Arrivals {
        let (expansion, mut arrived) = (self.graph.expansion(node), arrived.clone());
        let is_ignored = |id: u64| expansion.ignored.iter().any(|it| it.message.id == id);
        for edge in expansion.edges.iter().filter(|it| it.is_idle) {
            if let Some(message) = edge.message.as_ref().filter(|it| arrived.copies(it) == 0)
                && self.graph.network.duplicates
                && let Some(sent) = self.graph.sent(node, edge)
            {
                let is_sent = |key: Option<u64>| key.is_none_or(|key| sent.contains(&key));
                let mut resent = arrived.0.iter().filter(|it| is_sent(it.key));
                if !is_sent(message.key) && resent.all(|it| is_ignored(it.id)) {
                    arrived.set(message, 1);
                }
            }
        }
        for ignored in &expansion.ignored {
            let copies = self.graph.copies(node, &ignored.message);
            if ignored.is_guess && arrived.copies(&ignored.message) < copies {
                self.guess();
            }
            arrived.set(&ignored.message, copies);
        }
        arrived
    }

    /// The arrivals after `step`.
    fn arrivals_after(&self, step: &Step) -> Arrivals {
        let (edge, mut arrived) = (self.edge(step), Arrivals::clone(&step.arrived));
        if !self.graph.network.duplicates {
            // A step takes an ignored copy only if there is no other one.
            if let Some(message) = edge.message.as_ref().filter(|_| step.is_optional) {
                arrived.set(message, arrived.copies(message) - 1);
            }
            return arrived;
        }
        if let Some(message) = &edge.message {
            arrived.set(message, 1);
        }
        if arrived.0.is_empty() {
            return arrived;
        }
        match self.graph.sent(step.node, edge) {
            None => self.guess(),
            Some([]) => {}
            Some(sent) => arrived.0.retain(|it| match it.key {
                Some(key) => !sent.contains(&key),
                None => {
                    self.guess();
                    true
                }
            }),
        }
        arrived
    }

    fn steps_of(&self, state: &Tracked) -> Vec<Step> {
        let (node, arrived) = (state.node, Arc::new(self.arrivals(state)));
        let mut steps = Vec::new();
        for (at, edge) in self.graph.expansion(node).edges.iter().enumerate() {
            let is_optional = edge.message.as_ref().is_some_and(|message| {
                let copies = arrived.copies(message);
                copies > 0 && copies >= self.graph.copies(node, message)
            });
            steps.push(Step {
                node,
                edge: at,
                is_optional,
                arrived: Arc::clone(&arrived),
            });
        }
        steps
    }

    /// Whether steps that are neither faults nor optional can change the model's state. A step that
    /// only sends a message again does not, but that message may.
    fn can_progress(&self, state: &Tracked) -> bool {
        let mut open = vec![state.clone()];
        let mut seen = Vec::new();
        while let Some(state) = open.pop() {
            for step in self.steps_of(&state) {
                let edge = self.edge(&step);
                if step.is_optional || edge.is_fault {
                    continue;
                }
                if !edge.is_idle {
                    return true;
                }
                let next = self.tracked_state(state.node, self.arrivals_after(&step));
                if !seen.contains(&next) {
                    seen.push(next.clone());
                    open.push(next);
                }
            }
        }
        false
    }

    pub fn fairness(&self) -> Vec<Fairness<Self>> {
        let lifted = |(at, it): (usize, &Fairness<ErasedModel>)| -> Fairness<Self> {
            Fairness {
                name: it.name,
                strength: it.strength,
                class: Arc::new(move |own, step| {
                    own.edge(step).classes[at].filter(|_| !step.is_optional)
                }),
            }
        };
        self.graph.fairness.iter().enumerate().map(lifted).collect()
    }

    pub fn property(property: &Property<ErasedModel>) -> Property<Self> {
        let on_state = |holds: &OnState<ErasedModel>| -> OnState<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |own, it| {
                holds(&own.graph.model, own.state(it))
            }))
        };
        let on_step = |holds: &OnStep<ErasedModel>| -> OnStep<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |own, from, step, to| {
                let action = &own.edge(step).action;
                holds(&own.graph.model, own.state(from), action, own.state(to))
            }))
        };
        let on_case = |holds: &OnCase<ErasedModel>| -> OnCase<Self> {
            let holds = holds.clone();
            Predicate::new(Arc::new(move |own, it, case| {
                holds(&own.graph.model, own.state(it), case)
            }))
        };
        let mut lifted = property.map(&on_state, &on_step, &on_case);
        if let Some(is_final) = lifted.bound.clone().filter(|_| lifted.name == NO_DEADLOCK) {
            lifted.condition = Condition::always(move |own: &Self, state| {
                is_final(own, state) || own.can_progress(state)
            });
        }
        lifted
    }

    /// Whether `run` is a counterexample only if something that the model does not show is so.
    pub fn rests_on_guess(&self, run: &Run<Self>) -> bool {
        self.has_guessed.store(false, Ordering::Relaxed);
        for (from, step, _) in steps(run) {
            self.arrivals(from);
            self.arrivals_after(step);
        }
        // A step that seems to change nothing may send a message again.
        for state in run.states().skip(run.cycle.unwrap_or(run.steps.len())) {
            for step in self.steps_of(state) {
                if !step.is_optional && self.edge(&step).is_idle {
                    self.arrivals_after(&step);
                }
            }
        }
        self.has_guessed.load(Ordering::Relaxed)
    }

    /// The ignored messages that would have an effect at the end of `run`, or in its cycle.
    pub fn ignored_in(&self, property: &'static str, run: &Run<Self>) -> Vec<Ignored> {
        let (mut ignored, mut missed) = (BTreeMap::new(), BTreeMap::new());
        for (at, state) in run.states().enumerate() {
            for it in &self.graph.expansion(state.node).ignored {
                if state.arrived.copies(&it.message) < self.graph.copies(state.node, &it.message) {
                    let arrival = Ignored {
                        property,
                        steps: at,
                        delivery: it.message.delivery.clone(),
                    };
                    ignored.insert(it.message.id, arrival);
                }
            }
            if at >= run.cycle.unwrap_or(run.steps.len()) {
                for step in self.steps_of(state).iter().filter(|it| it.is_optional) {
                    if let Some(message) = &self.edge(step).message
                        && let Some(arrival) = ignored.get(&message.id)
                    {
                        missed.insert(message.id, arrival.clone());
                    }
                }
            }
            if let Some((step, _)) = run.steps.get(at)
                && let Some(message) = &self.edge(step).message
                && self.graph.network.duplicates
            {
                ignored.remove(&message.id);
            }
        }
        let mut missed = Vec::from_iter(missed.into_values());
        missed.sort_by_key(|it| it.steps);
        missed
    }

    pub fn untracked(&self, run: &Run<Self>) -> Run<ErasedModel> {
        let step = |(step, next): &(Step, Tracked)| {
            (self.edge(step).action.clone(), self.state(next).clone())
        };
        Run {
            initial: self.state(&run.initial).clone(),
            steps: run.steps.iter().map(step).collect(),
            cycle: run.cycle,
        }
    }

    /// The same run with the messages that have arrived. Those are the same before and after a lap
    /// of a cycle only from the second lap on.
    pub fn tracked(&self, run: &Run<ErasedModel>) -> Option<Run<Self>> {
        let initial = self.graph.index_of(run.initial.clone());
        let mut own = Run::<Self>::of(self.tracked_state(initial, Arrivals::default()));
        let lap = run.steps.get(run.cycle.unwrap_or(run.steps.len())..)?;
        for (action, _) in run.steps.iter().chain(lap) {
            let mut offered = self.steps_of(own.last()).into_iter();
            let step = offered.find(|it| self.edge(it).action == *action)?;
            let next = self.next_state(own.last(), step.clone())?;
            own.steps.push((step, next));
        }
        own.cycle = run.cycle.map(|_| run.steps.len());
        Some(own)
    }
}

impl Model for Tracking {
    type State = Tracked;
    type Action = Step;

    fn init_states(&self) -> Vec<Tracked> {
        let states = self.graph.model.init_states().into_iter();
        states
            .map(|it| self.tracked_state(self.graph.index_of(it), Arrivals::default()))
            .collect()
    }

    fn actions(&self, state: &Tracked, steps: &mut Vec<Step>) {
        let is_end = |end: &Condition<_>| end.is_goal(&self.graph.model, self.state(state), 0);
        if !self.end.as_ref().is_some_and(is_end) {
            steps.extend(self.steps_of(state));
        }
    }

    fn next_state(&self, _: &Tracked, step: Step) -> Option<Tracked> {
        Some(self.tracked_state(self.edge(&step).target, self.arrivals_after(&step)))
    }

    fn within_boundary(&self, state: &Tracked) -> bool {
        self.graph.node(state.node).is_within_boundary
    }
}
