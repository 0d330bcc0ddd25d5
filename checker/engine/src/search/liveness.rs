//! Checks liveness by searching for a fair strongly connected component or a fair terminal state.
//!
//! A counterexample is a run that eventually stays in a fair component forever. Each kind of
//! property defines the states where the violation may begin (*roots*), the states that the run may
//! then visit (*allowed*), and the states that it must visit infinitely often (*must*):
//!
//! | property | roots | allowed | must |
//! | --- | --- | --- | --- |
//! | eventually *goal* | initial states | *goal* is false | |
//! | *trigger* leads to *goal* | *trigger* is true | *goal* is false | |
//! | infinitely often *goal* | every state | *goal* is false | |
//! | eventually always *goal* | every state | every state | *goal* is false |
//!
//! "The goal stays reachable" ignores fairness, and needs only a backward search from the goal.

use std::collections::{HashMap, VecDeque};

use super::components::{component_of, fair_states};
use super::graph::{Class, Graph, OUTSIDE, Step, UNFAIR};
use super::segmented::{BitSet, Segmented};
use super::visited::Number;
use crate::properties::Strength;

/// How many states `Space::region` prefetches and visits in one batch. This affects only speed.
const BATCH: usize = 32;

/// The graph of reachable states. The states are numbered in breadth-first order.
pub struct Space<'a> {
    /// The steps between the states.
    pub graph: &'a Graph,
    /// The index of the first state of each breadth-first level.
    pub levels: &'a [usize],
    /// The parent of each state in the breadth-first tree.
    pub parents: &'a Segmented<Number>,
    /// For each class of fair actions: whether its fairness is weak or strong, and a sort key. The
    /// key puts the classes in a deterministic order when a counterexample is built.
    pub classes: &'a [(Strength, usize)],
    /// Whether some step leads to a state that `Model::within_boundary` rejects.
    pub has_boundary: bool,
    /// See `Settings::ends_at_boundary`.
    pub ends_at_boundary: bool,
}

/// A liveness property. Each predicate is given as the set of states that satisfy it. The sets
/// cover only states whose successors the search has computed.
pub struct LivenessProperty<'a> {
    pub kind: Kind<'a>,
    /// The states that meet the goal.
    pub goal: &'a BitSet,
    /// The states in which a bound of the model disables a step.
    pub bound: Option<&'a BitSet>,
}

/// The kind of a liveness property.
pub enum Kind<'a> {
    Eventually,
    /// The field is the set of states that satisfy the trigger (P in "P leads to Q").
    LeadsTo(&'a BitSet),
    InfinitelyOften,
    EventuallyAlways,
    StaysReachable,
}

/// A counterexample to a liveness property: a path from an initial state, and a cycle from the end
/// of the path. If the cycle has no steps, the run stutters there.
#[derive(Debug)]
pub struct Lasso {
    pub stem: Vec<Number>,
    pub cycle: Vec<Step>,
}

/// The result for a liveness property.
pub enum Finding {
    /// No fair run violates the property.
    Holds,
    /// The property holds vacuously, because no run ever has to wait for the goal.
    Vacuous,
    /// This fair run violates the property.
    Fails(Lasso),
    /// No violation was found, but some runs were cut short: either a bound (on terms, for example)
    /// disabled a step, or `Model::within_boundary` rejected a state.
    ///
    /// If a bound disabled a step, the field is a shortest path to a state where that happened.
    Bound(Option<Vec<Number>>),
}

impl Space<'_> {
    /// Decides a property. Also returns the peak memory use in bytes.
    pub fn decide(&self, property: &LivenessProperty<'_>) -> (Finding, usize) {
        if matches!(property.kind, Kind::StaysReachable) {
            return self.decide_reachability(property);
        }
        let strengths: Vec<Strength> = self.classes.iter().map(|(strength, _)| *strength).collect();
        let mut region = self.region(property);
        let is_vacuous = region.iter().next().is_none();
        let leaves = |state| {
            self.graph
                .steps_of(state)
                .any(|step| step.target == OUTSIDE)
        };
        let meets_boundary = self.has_boundary && region.iter().any(leaves);
        let mut meets_bound = false;
        for state in property.bound.into_iter().flat_map(BitSet::iter) {
            meets_bound |= region.contains(state);
            region.remove(state);
        }
        let without_goal = match property.kind {
            Kind::EventuallyAlways => {
                let mut states = region.clone();
                property.goal.iter().for_each(|state| states.remove(state));
                Some(states)
            }
            _ => None,
        };
        let fair = fair_states(self.graph, &strengths, &region, without_goal.as_ref());
        let bytes = fair.bytes_peak;
        if fair.is_empty {
            let finding = match (meets_bound || meets_boundary, is_vacuous) {
                (true, _) if self.ends_at_boundary && !meets_bound => {
                    let mut ends = BitSet::new(self.graph.states());
                    // A state that was not expanded has no steps.
                    let is_end = |it: &Number| {
                        leaves(*it) && self.graph.steps_of(*it).all(|it| it.target == OUTSIDE)
                    };
                    region
                        .iter()
                        .filter(is_end)
                        .for_each(|it| _ = ends.insert(it));
                    Finding::Bound(self.path_to(property, &ends, usize::MAX))
                }
                (true, _) => {
                    let bound = property.bound.filter(|_| meets_bound);
                    Finding::Bound(
                        bound.and_then(|bound| self.path_to(property, bound, usize::MAX)),
                    )
                }
                (false, true) => Finding::Vacuous,
                (false, false) => Finding::Holds,
            };
            return (finding, bytes);
        }
        let stem = self.path_to(property, &fair.all, usize::MAX);
        let stem = stem.expect("a fair component that was found is reached");
        let entry = *stem.last().expect("a way has a state");
        let members = component_of(self.graph, &fair.all, entry);
        let cycle = self.cycle(entry, &members, without_goal.as_ref());
        // A counterexample that ends by stuttering is easier to read than one with a cycle. Look
        // for such a counterexample that is no longer than the one just found.
        let length = stem.len() + cycle.len();
        let dead_end = match cycle.is_empty() {
            true => None,
            false => self.path_to(property, &fair.dead_ends, length),
        };
        let lasso = match dead_end {
            Some(stem) => Lasso {
                stem,
                cycle: Vec::new(),
            },
            None => Lasso { stem, cycle },
        };
        // `bytes` is the peak memory use of `fair_states`. `path_to` may have used more, because it
        // allocates a table as large as `parents`.
        (Finding::Fails(lasso), bytes.max(self.parents.bytes()))
    }

    /// Decides whether every state has a path to the goal. A counterexample is only a stem.
    fn decide_reachability(&self, property: &LivenessProperty<'_>) -> (Finding, usize) {
        let states = 0..self.graph.states() as Number;
        let (predecessors, mut reaches) = (self.graph.reversed(), BitSet::new(states.len()));
        // Marks the states that can reach a seed, and returns the shallowest unmarked state.
        let mut first_without = |is_seed: &dyn Fn(Number) -> bool| {
            let mut open = Vec::from_iter(states.clone().filter(|it| is_seed(*it)));
            open.retain(|it| reaches.insert(*it));
            while let Some(state) = open.pop() {
                open.extend(
                    predecessors
                        .of(state)
                        .iter()
                        .filter(|it| reaches.insert(**it)),
                );
            }
            states.clone().find(|it| !reaches.contains(*it))
        };
        // The goal may lie beyond such a state.
        let is_cut = |state| {
            !self.graph.is_expanded(state)
                || property.bound.is_some_and(|it| it.contains(state))
                || self.graph.steps_of(state).any(|it| it.target == OUTSIDE)
        };
        let finding = if property.goal.iter().count() == states.len() {
            Finding::Vacuous
        } else if first_without(&|it| property.goal.contains(it)).is_none() {
            Finding::Holds
        } else {
            first_without(&is_cut).map_or(Finding::Bound(None), |lost| {
                let (stem, cycle) = (self.way_from_start(vec![lost]), Vec::new());
                Finding::Fails(Lasso { stem, cycle })
            })
        };
        (finding, predecessors.bytes())
    }

    fn is_root(&self, property: &LivenessProperty<'_>, state: Number) -> bool {
        self.is_allowed(property, state)
            && match property.kind {
                Kind::Eventually => (state as usize) < self.levels.get(1).copied().unwrap_or(0),
                Kind::LeadsTo(trigger) => trigger.contains(state),
                Kind::InfinitelyOften | Kind::EventuallyAlways | Kind::StaysReachable => true,
            }
    }

    fn is_allowed(&self, property: &LivenessProperty<'_>, state: Number) -> bool {
        let is_allowed = match property.kind {
            Kind::Eventually | Kind::LeadsTo(_) | Kind::InfinitelyOften => {
                !property.goal.contains(state)
            }
            Kind::EventuallyAlways | Kind::StaysReachable => true,
        };
        is_allowed && self.graph.is_expanded(state)
    }

    /// Returns the states that a run can visit while it violates `property`. The violation begins
    /// in a state that satisfies `is_root`, and continues through states that satisfy `is_allowed`.
    fn region(&self, property: &LivenessProperty<'_>) -> BitSet {
        let states = self.graph.states();
        let mut region = BitSet::new(states);
        let mut open = Vec::new();
        let mut add_root = |state: Number| {
            if self.is_root(property, state) {
                region.insert(state);
            }
        };
        match property.kind {
            Kind::LeadsTo(trigger) => trigger.iter().for_each(add_root),
            _ => (0..states as Number).for_each(&mut add_root),
        }
        if matches!(
            property.kind,
            Kind::InfinitelyOften | Kind::EventuallyAlways
        ) {
            // For these kinds, a violation can begin in any state that it can pass through. All
            // those states are already in `region`, so there is no need to follow their steps.
            return region;
        }
        let all_roots = region.clone();
        let mut roots = all_roots.iter();
        let mut batch = Vec::new();
        loop {
            // Prefetch the outgoing steps of several states at once, so that cache misses overlap.
            batch.extend(open.drain(open.len().saturating_sub(BATCH)..));
            batch.extend(roots.by_ref().take(BATCH - batch.len()));
            if batch.is_empty() {
                return region;
            }
            batch
                .iter()
                .for_each(|state| self.graph.prefetch_steps(*state));
            for state in batch.drain(..) {
                for Step { target, .. } in self.graph.steps_of(state) {
                    if target != OUTSIDE
                        && !region.contains(target)
                        && self.is_allowed(property, target)
                    {
                        region.insert(target);
                        open.push(target);
                    }
                }
            }
        }
    }

    /// Finds a shortest path from an initial state to one of `targets`. The path must pass through
    /// a state where a violation can begin (`is_root`). From there on, it may visit only states in
    /// which the violation can continue (`is_allowed`).
    ///
    /// Returns `None` if no such path has at most `length` states.
    fn path_to(
        &self,
        property: &LivenessProperty<'_>,
        targets: &BitSet,
        length: usize,
    ) -> Option<Vec<Number>> {
        const UNKNOWN: Number = Number::MAX;
        let mut from = Segmented::of(UNKNOWN, self.graph.states());
        let mut states: Vec<Number> = Vec::new();
        for depth in 0..length {
            if let Some(&first) = self.levels.get(depth) {
                let end = self.levels.get(depth + 1);
                let end = end.copied().unwrap_or(self.graph.states());
                for root in first as Number..end as Number {
                    if from.get(root as usize) == UNKNOWN && self.is_root(property, root) {
                        from.set(root as usize, root);
                        states.push(root);
                    }
                }
            } else if states.is_empty() {
                return None;
            }
            let nearest = states.iter().filter(|&&state| targets.contains(state));
            if let Some(&nearest) = nearest.min() {
                return Some(self.way_back(nearest, &from));
            }
            let mut next = Vec::new();
            for state in states {
                for Step { target, .. } in self.graph.steps_of(state) {
                    if target != OUTSIDE
                        && from.get(target as usize) == UNKNOWN
                        && self.is_allowed(property, target)
                    {
                        from.set(target as usize, state);
                        next.push(target);
                    }
                }
            }
            states = next;
        }
        None
    }

    fn way_back(&self, state: Number, from: &Segmented<Number>) -> Vec<Number> {
        let mut path = vec![state];
        let mut at = state;
        while from.get(at as usize) != at {
            at = from.get(at as usize);
            path.push(at);
        }
        self.way_from_start(path)
    }

    /// Extends a reversed path back to an initial state, and returns it in forward order.
    fn way_from_start(&self, mut path: Vec<Number>) -> Vec<Number> {
        let mut at = *path.last().expect("a way has a state");
        while at as usize >= self.levels[1] {
            at = self.parents.get(at as usize);
            path.push(at);
        }
        path.reverse();
        path
    }

    /// Builds a fair cycle through `start` within the strongly connected component `members`. The
    /// cycle visits some state of `must`, if given. An empty cycle means stuttering at `start`.
    fn cycle(&self, start: Number, members: &BitSet, must: Option<&BitSet>) -> Vec<Step> {
        let mut open = UnmetRequirements::new(self, members, must);
        open.visit(start);
        let mut cycle: Vec<Step> = Vec::new();
        let mut at = start;
        while !open.is_empty() {
            let steps = self.walk(at, members, |state, step| match step {
                None => open.asks_for_state(state),
                Some(step) => open.asks_for_step(step),
            });
            for step in steps {
                open.take(at, step.target);
                at = step.target;
                cycle.push(step);
            }
        }
        if at != start {
            cycle.extend(self.walk(at, members, |state, step| step.is_none() && state == start));
        }
        cycle
    }

    /// Returns a shortest non-empty path within `members` to a wanted state or step. `is_wanted`
    /// gets `(state, None)` for a state, and `(source, Some(step))` for a step.
    fn walk(
        &self,
        start: Number,
        members: &BitSet,
        is_wanted: impl Fn(Number, Option<Step>) -> bool,
    ) -> Vec<Step> {
        let mut came_by: HashMap<Number, (Number, Step)> = HashMap::new();
        let mut queue = VecDeque::from([start]);
        let path = |came_by: &HashMap<Number, (Number, Step)>, end: Number, last: Option<Step>| {
            let mut steps: Vec<Step> = last.into_iter().collect();
            let mut at = end;
            while at != start {
                let (from, step) = came_by[&at];
                steps.push(step);
                at = from;
            }
            steps.reverse();
            steps
        };
        while let Some(state) = queue.pop_front() {
            if state != start && is_wanted(state, None) {
                return path(&came_by, state, None);
            }
            for step in self.graph.steps_of(state) {
                if step.target == OUTSIDE || !members.contains(step.target) {
                    continue;
                }
                if is_wanted(state, Some(step)) {
                    return path(&came_by, state, Some(step));
                }
                if step.target != start && !came_by.contains_key(&step.target) {
                    came_by.insert(step.target, (state, step));
                    queue.push_back(step.target);
                }
            }
        }
        unreachable!("within a fair component, everything that fairness asks for is reached")
    }
}

/// The requirements that a partly built cycle must still meet to be a fair counterexample.
struct UnmetRequirements<'a> {
    space: &'a Space<'a>,
    members: &'a BitSet,
    /// Weakly fair action classes. The cycle must take each one, or visit a state that disables it.
    weak: Vec<Class>,
    /// Strongly fair action classes. The cycle must take an action from each one.
    strong: Vec<Class>,
    /// The cycle must visit one of these states.
    must: Option<&'a BitSet>,
}

impl<'a> UnmetRequirements<'a> {
    fn new(space: &'a Space<'a>, members: &'a BitSet, must: Option<&'a BitSet>) -> Self {
        let steps = members.iter().flat_map(|state| space.graph.steps_of(state));
        let mut classes: Vec<Class> = Vec::new();
        let mut is_known = vec![false; space.classes.len()];
        for class in steps.map(|step| step.class).filter(|&c| c != UNFAIR) {
            if !std::mem::replace(&mut is_known[class as usize], true) {
                classes.push(class);
            }
        }
        classes.sort_unstable_by_key(|&class| space.classes[class as usize].1);
        let is_weak = |class: &Class| space.classes[*class as usize].0 == Strength::Weak;
        let (weak, strong) = classes.into_iter().partition(is_weak);
        Self {
            space,
            members,
            weak,
            strong,
            must,
        }
    }

    fn is_empty(&self) -> bool {
        self.weak.is_empty() && self.strong.is_empty() && self.must.is_none()
    }

    fn enables(&self, state: Number, class: Class) -> bool {
        let mut steps = self.space.graph.steps_of(state);
        steps.any(|step| step.class == class)
    }

    fn asks_for_state(&self, state: Number) -> bool {
        self.must.is_some_and(|must| must.contains(state))
            || self.weak.iter().any(|&class| !self.enables(state, class))
    }

    fn asks_for_step(&self, step: Step) -> bool {
        self.weak.contains(&step.class) || self.strong.contains(&step.class)
    }

    fn visit(&mut self, state: Number) {
        let mut weak = std::mem::take(&mut self.weak);
        weak.retain(|&class| self.enables(state, class));
        self.weak = weak;
        self.must = self.must.filter(|must| !must.contains(state));
    }

    /// Records that the cycle moves from `from` to `to`. Several actions may lead from the one
    /// state to the other. A run can use a different action on each lap, so all count as taken.
    fn take(&mut self, from: Number, to: Number) {
        for step in self.space.graph.steps_of(from) {
            if step.target == to && self.members.contains(to) {
                self.weak.retain(|&class| class != step.class);
                self.strong.retain(|&class| class != step.class);
            }
        }
        self.visit(to);
    }
}
