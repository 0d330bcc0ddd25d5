//! The part of a search that steps the model, and judges its states and steps.

use std::collections::VecDeque;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;
use std::sync::{Mutex, MutexGuard};

use stateright::Model;

use super::{CHUNK, Expands, Part, Place, Plane, Search, Witness, panic_message};
use crate::graph::{KnownClasses, OUTSIDE, Step};
use crate::property::class_of;
use crate::visited::{Fingerprint, Level, Number, Visitor};
use crate::{Fairness, Property};

/// After how many states a worker lets tables grow.
const VISITOR_STATES: usize = 8;

/// A model under search.
pub(super) struct Expander<'a, M: Model> {
    pub search: &'a Search<'a>,
    pub model: &'a M,
    pub properties: &'a [Property<M>],
    pub fairness: &'a [Fairness<M>],
    frontier: Frontier<M>,
    /// The frontier of the next level.
    next: Frontier<M>,
}

impl<'a, M: Model> Expander<'a, M> {
    pub fn new(
        search: &'a Search<'a>,
        model: &'a M,
        properties: &'a [Property<M>],
        fairness: &'a [Fairness<M>],
    ) -> Self {
        let workers = search.options.threads.max(1);
        Self {
            search,
            model,
            properties,
            fairness,
            frontier: Frontier::new(workers),
            next: Frontier::new(workers),
        }
    }
}

/// States that wait to be expanded, each with the number that it was given when it was generated.
type Chunk<M> = Vec<(<M as Model>::State, Number)>;

/// The states of a level that wait to be expanded, by the worker that has generated them: it comes to its
/// own first, the last generated before the others, so that most states are freed by whoever allocated
/// them, and while they are in its cache.
struct Frontier<M: Model>(Vec<Mutex<VecDeque<Chunk<M>>>>);

impl<M: Model> Frontier<M> {
    fn new(workers: usize) -> Self {
        Self((0..workers).map(|_| Mutex::default()).collect())
    }

    fn of(&self, worker: usize) -> MutexGuard<'_, VecDeque<Chunk<M>>> {
        self.0[worker].lock().expect("nobody panics holding it")
    }

    /// States for a worker: its own, or else those that wait longest at another.
    fn take(&self, own: usize) -> Option<Chunk<M>> {
        let mine = self.of(own).pop_back();
        let mut others = (0..self.0.len()).filter(|&worker| worker != own);
        mine.or_else(|| others.find_map(|worker| self.of(worker).pop_front()))
    }
}

/// The state of a worker during one level.
struct Worker<M: Model> {
    /// New states.
    next: Vec<Chunk<M>>,
    part: Part,
    known_classes: KnownClasses,
    /// How many states it has generated of the chunk at hand, and how many of them were new.
    generated: usize,
    unique: usize,
    /// Room for the actions of a state.
    actions: Vec<M::Action>,
    /// How many actions of the state at hand were begun.
    begun: usize,
}

impl<M: Model> Worker<M> {
    fn new() -> Self {
        Self {
            next: Vec::new(),
            part: Part::default(),
            known_classes: KnownClasses::default(),
            generated: 0,
            unique: 0,
            actions: Vec::new(),
            begun: 0,
        }
    }

    fn push(&mut self, state: M::State, number: Number) {
        match self.next.last_mut() {
            Some(chunk) if chunk.len() < CHUNK => chunk.push((state, number)),
            _ => {
                let mut chunk = Vec::with_capacity(CHUNK);
                chunk.push((state, number));
                self.next.push(chunk);
            }
        }
    }
}

/// Runs the model's code.
///
/// # Errors
///
/// The message that it panics with.
fn catching<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(code)).map_err(|panic| panic_message(&*panic))
}

impl<M> Expands for Expander<'_, M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Send,
{
    fn begin(&self) {
        let mut worker = Worker::new();
        let initial = catching(|| self.model.init_states());
        let initial = initial.unwrap_or_else(|message| {
            self.search.caught_in(Place::Initial(None), message);
            Vec::new()
        });
        for (index, state) in initial.into_iter().enumerate() {
            if let Err(message) = catching(|| self.begin_with(state, &mut worker)) {
                self.search.caught_in(Place::Initial(Some(index)), message);
                break;
            }
        }
        *self.next.of(0) = worker.next.into();
    }

    fn advance(&self) -> usize {
        let mut states = 0;
        for worker in 0..self.next.0.len() {
            let chunks = std::mem::take(&mut *self.next.of(worker));
            states += chunks.iter().map(Vec::len).sum::<usize>();
            *self.frontier.of(worker) = chunks;
        }
        states
    }

    fn expand(&self, own: usize, level: &Level) -> Part {
        let mut worker = Worker::new();
        while let Some(chunk) = self.frontier.take(own) {
            if self.search.is_stopped() {
                break;
            }
            self.expand_chunk(chunk, level, &mut worker);
        }
        *self.next.of(own) = worker.next.into();
        worker.part
    }
}

impl<M> Expander<'_, M>
where
    M: Model + Sync,
    M::State: Clone + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Send,
{
    fn begin_with(&self, state: M::State, worker: &mut Worker<M>) {
        if self.is_cut(&state) {
            return;
        }
        self.search.generated.fetch_add(1, Ordering::Relaxed);
        let fingerprint = self.search.visited.fingerprint(&state);
        let visit = self.search.visited.visitor().visit(fingerprint, 0);
        if visit.is_new {
            self.search.unique.fetch_add(1, Ordering::Relaxed);
            self.judge_state(&state, fingerprint);
            worker.push(state, visit.number);
        }
    }

    fn expand_chunk(&self, chunk: Chunk<M>, level: &Level, worker: &mut Worker<M>) {
        let expanded = chunk.len();
        (worker.generated, worker.unique) = (0, 0);
        let mut visitor = self.search.visited.visitor();
        for (at, (state, number)) in chunk.into_iter().enumerate() {
            if at % VISITOR_STATES == 0 {
                drop(visitor);
                visitor = self.search.visited.visitor();
            }
            let number = level.number(number);
            // Of those that panic, the one with the lowest number counts, whichever comes first.
            if number > self.search.caught_at.load(Ordering::Relaxed) {
                continue;
            }
            worker.begun = 0;
            let expand = || self.expand_state(&state, number, &mut visitor, worker);
            if let Err(message) = catching(expand) {
                if !self.search.planes.is_empty() {
                    worker.part.expansion.take_back();
                }
                self.search
                    .caught_in(Place::Expanding(number, worker.begun), message);
            }
        }
        self.search
            .generated
            .fetch_add(worker.generated, Ordering::Relaxed);
        self.search
            .unique
            .fetch_add(worker.unique, Ordering::Relaxed);
        self.search.frontier.fetch_sub(expanded, Ordering::Relaxed);
    }

    fn expand_state(
        &self,
        state: &M::State,
        number: Number,
        visitor: &mut Visitor<'_>,
        worker: &mut Worker<M>,
    ) {
        let keeps_steps = !self.search.planes.is_empty();
        if keeps_steps {
            self.mark(state, number, worker);
        }
        let mut actions = std::mem::take(&mut worker.actions);
        self.model.actions(state, &mut actions);
        for action in actions.drain(..) {
            worker.begun += 1;
            let Some(next) = self.model.next_state(state, action.clone()) else {
                continue;
            };
            if self.is_cut(&next) {
                if keeps_steps {
                    let step = self.step_by(&action, OUTSIDE, worker);
                    worker.part.expansion.step(step);
                }
                continue;
            }
            worker.generated += 1;
            self.judge_step(state, &action, &next, number);
            // What changes nothing leads where it begins, and is no step of a run.
            if next == *state {
                continue;
            }
            let fingerprint = self.search.visited.fingerprint(&next);
            let visit = visitor.visit(fingerprint, number);
            if keeps_steps {
                let step = self.step_by(&action, visit.number, worker);
                worker.part.expansion.step(step);
            }
            if visit.is_new {
                worker.unique += 1;
                self.judge_state(&next, fingerprint);
                worker.push(next, visit.number);
            }
        }
        worker.actions = actions;
    }

    /// A step by an action.
    fn step_by(&self, action: &M::Action, target: Number, worker: &mut Worker<M>) -> Step {
        let class = class_of(self.fairness, self.model, action);
        let class = self.search.classes.number(class, &mut worker.known_classes);
        Step { target, class }
    }

    /// Notes in which planes a state is.
    fn mark(&self, state: &M::State, number: Number, worker: &mut Worker<M>) {
        worker.part.expansion.begin(number);
        for (at, &plane) in self.search.planes.iter().enumerate() {
            let is_in = match plane {
                Plane::Goal(index, case) => {
                    let condition = &self.properties[index].condition;
                    condition.is_goal(self.model, state, case)
                }
                Plane::Trigger(index, case) => {
                    let condition = &self.properties[index].condition;
                    condition.is_trigger(self.model, state, case)
                }
                Plane::Bound(index) => {
                    let bound = self.properties[index].bound.as_ref();
                    bound.is_some_and(|bound| bound(self.model, state))
                }
            };
            if is_in {
                worker.part.marks.push((at, number));
            }
        }
    }

    fn is_cut(&self, state: &M::State) -> bool {
        let cut = !self.model.within_boundary(state);
        if cut {
            self.search.cut.fetch_add(1, Ordering::Relaxed);
        }
        cut
    }

    fn judge_state(&self, state: &M::State, fingerprint: Fingerprint) {
        for (index, property) in self.properties.iter().enumerate() {
            if self.search.found[index].load(Ordering::Relaxed) {
                continue;
            }
            if property.condition.is_shown_by(self.model, state) {
                self.search.witness(index, Witness::State(fingerprint));
            }
        }
    }

    fn judge_step(&self, state: &M::State, action: &M::Action, next: &M::State, from: Number) {
        for (index, property) in self.properties.iter().enumerate() {
            if self.search.found[index].load(Ordering::Relaxed) {
                continue;
            }
            let condition = &property.condition;
            if condition.is_shown_by_step(self.model, state, action, next) {
                self.search.witness(
                    index,
                    Witness::Step(from, self.search.visited.fingerprint(next)),
                );
            }
        }
    }
}
