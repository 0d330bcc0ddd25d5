//! Stores the state graph for liveness checks. Each step takes 8 bytes.

use std::collections::HashMap;
use std::sync::Mutex;

use super::segmented::Segmented;
use super::visited::{Level, Number};
use crate::properties::Strength;

/// The id of a fairness class.
pub type Class = u32;
/// The class of the actions that no fairness assumption covers.
pub const UNFAIR: Class = (1 << 31) - 1;
/// The value of `Step::target` if `Model::within_boundary` excludes the successor state.
pub const OUTSIDE: Number = Number::MAX;

const IS_LAST: u32 = 1 << 31;
const UNEXPANDED: u32 = u32::MAX;
const WITHOUT_STEPS: u32 = u32::MAX - 1;
/// How many steps a graph can hold. A search that reaches it says that it has run out of memory.
pub const STEPS_MAX: usize = WITHOUT_STEPS as usize;

/// A step to another state.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Step {
    /// The successor state.
    pub target: Number,
    /// The fairness class of the step's action.
    pub class: Class,
}

/// The steps that one worker recorded during one breadth-first level, in the order of expansion.
///
/// A new state gets its final id only when the level ends, so `Step::target` may be a temporary id.
#[derive(Debug, Default)]
pub struct Expansion {
    /// Each expanded state, with its number of outgoing steps.
    states: Vec<(Number, u32)>,
    steps: Vec<Step>,
}

impl Expansion {
    pub fn begin(&mut self, state: Number) {
        self.states.push((state, 0));
    }

    /// Undoes the last `begin` and its steps, for a state whose expansion was interrupted.
    pub fn take_back(&mut self) {
        if let Some((_, steps)) = self.states.pop() {
            self.steps.truncate(self.steps.len() - steps as usize);
        }
    }

    /// Records a step from the state that was last passed to `begin`.
    #[inline]
    pub fn step(&mut self, step: Step) {
        if let Some((_, steps)) = self.states.last_mut() {
            *steps += 1;
            self.steps.push(step);
        }
    }
}

/// The non-stuttering steps of each expanded state.
#[derive(Debug, Default)]
pub struct Graph {
    first_steps: Segmented<u32>,
    steps: Segmented<(Number, Class)>,
}

impl Graph {
    /// The number of steps.
    pub fn steps(&self) -> usize {
        self.steps.len()
    }

    /// Adds the steps that a worker recorded during one breadth-first level. New states get their
    /// final ids only when the level ends, so the worker recorded temporary ids. `level` translates
    /// those to the final ids.
    pub fn extend(&mut self, expansion: Expansion, level: &Level) {
        let mut steps = expansion.steps.into_iter();
        for (state, count) in expansion.states {
            self.first_steps.resize(state as usize + 1, UNEXPANDED);
            let first = match count {
                0 => WITHOUT_STEPS,
                _ => self.steps.len() as u32,
            };
            self.first_steps.set(state as usize, first);
            for left in (0..count).rev() {
                let step = steps.next().expect("as many steps as were counted");
                let target = match step.target {
                    OUTSIDE => OUTSIDE,
                    target => level.number(target),
                };
                let is_last = if left == 0 { IS_LAST } else { 0 };
                self.steps.push((target, step.class | is_last));
            }
        }
    }

    /// Grows the graph to `states` states. The new states are unexpanded.
    pub fn resize(&mut self, states: usize) {
        self.first_steps.resize(states, UNEXPANDED);
    }

    /// The number of states, expanded or not.
    pub fn states(&self) -> usize {
        self.first_steps.len()
    }

    /// Whether the state's steps are known.
    pub fn is_expanded(&self, state: Number) -> bool {
        self.first_steps.get(state as usize) != UNEXPANDED
    }

    /// The step at index `at`, and the index of the next step from the same state.
    pub fn step(&self, at: u32) -> (Step, Option<u32>) {
        let (target, class) = self.steps.get(at as usize);
        let step = Step {
            target,
            class: class & !IS_LAST,
        };
        (step, (class & IS_LAST == 0).then_some(at + 1))
    }

    pub fn prefetch_steps(&self, state: Number) {
        if let Some(first) = self.first_step(state) {
            self.steps.prefetch(first as usize);
        }
    }

    pub fn prefetch_state(&self, state: Number) {
        self.first_steps.prefetch(state as usize);
    }

    /// The index in `self.steps` of the first step from `state`. Returns `None` if the state is
    /// unexpanded or has no steps.
    pub fn first_step(&self, state: Number) -> Option<u32> {
        let first = self.first_steps.get(state as usize);
        (first < WITHOUT_STEPS).then_some(first)
    }

    /// The steps of a state.
    pub fn steps_of(&self, state: Number) -> impl Iterator<Item = Step> {
        let mut at = self.first_step(state);
        std::iter::from_fn(move || {
            let (step, next) = self.step(at?);
            at = next;
            Some(step)
        })
    }

    /// Lists the predecessors of each state, in linear time.
    pub fn reversed(&self) -> Predecessors {
        let steps = || {
            let from = |source| self.steps_of(source).map(move |it| (source, it.target));
            let all = (0..self.states() as Number).flat_map(from);
            all.filter(|(_, target)| *target != OUTSIDE)
        };
        let mut firsts = vec![0; self.states() + 1];
        steps().for_each(|(_, target)| firsts[target as usize] += 1);
        (1..firsts.len()).for_each(|at| firsts[at] += firsts[at - 1]);
        // Each entry now marks the end of its list. Filling the list backwards moves it to the start.
        let mut sources = vec![0; firsts[self.states()] as usize];
        for (source, target) in steps() {
            firsts[target as usize] -= 1;
            sources[firsts[target as usize] as usize] = source;
        }
        Predecessors { firsts, sources }
    }

    /// The bytes allocated for the states and for the steps.
    pub fn bytes(&self) -> (usize, usize) {
        (self.first_steps.bytes(), self.steps.bytes())
    }
}

/// The steps of a [`Graph`], indexed by their targets.
pub struct Predecessors {
    firsts: Vec<u32>,
    sources: Vec<Number>,
}

impl Predecessors {
    pub fn of(&self, state: Number) -> &[Number] {
        let state = state as usize;
        &self.sources[self.firsts[state] as usize..self.firsts[state + 1] as usize]
    }

    pub fn bytes(&self) -> usize {
        size_of_val(&self.firsts[..]) + size_of_val(&self.sources[..])
    }
}

/// Numbers the fairness classes in order of discovery.
#[derive(Debug, Default)]
pub struct Classes(Mutex<HashMap<(usize, u64), Class>>);

/// One worker's cache of fairness class ids. It avoids locking `Classes` at every step.
pub type KnownClasses = foldhash::HashMap<(usize, u64), Class>;

impl Classes {
    /// Returns the id of a fairness class, and assigns one if the class is new.
    ///
    /// `class` is `(index of a fairness assumption, number of the class within that assumption)`.
    /// `known` is the calling worker's cache.
    #[inline]
    pub fn number(&self, class: (usize, u64), known: &mut KnownClasses) -> Class {
        *known.entry(class).or_insert_with(|| {
            let mut all = self.0.lock().expect("nobody panics holding it");
            let next = all.len() as Class;
            *all.entry(class).or_insert(next)
        })
    }

    /// Sorts the fairness classes into a deterministic order. Their ids cannot provide such an
    /// order, because ids depend on thread timing.
    ///
    /// For each class id, returns the class's strength (weak or strong) and its sorted position.
    pub fn settled(&self, strengths: &[Strength]) -> Vec<(Strength, usize)> {
        let all = self.0.lock().expect("nobody panics holding it");
        let mut named: Vec<_> = all.iter().map(|(&name, &number)| (name, number)).collect();
        named.sort_unstable();
        let mut settled = vec![(Strength::Weak, 0); named.len()];
        for (rank, ((assumption, _), number)) in named.into_iter().enumerate() {
            settled[number as usize] = (strengths[assumption], rank);
        }
        settled
    }
}
