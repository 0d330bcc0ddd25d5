//! A breadth-first search over whole states, and a naive search for fair cycles.

use std::collections::BTreeSet;

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use crate::generator::Case;
use crate::properties::{Predicate, Property, Tuple, View};
use crate::runs::{Duty, Runs};
use crate::world::{Event, World};

/// A graph with a state that has more messages in flight is incomplete.
const MESSAGES_MAX: usize = 7;
/// A longer wait, in milliseconds, counts as unbounded.
const HORIZON: u32 = 200;

/// The longest time after stabilisation for which a goal can be pending.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Wait {
    /// The goal is never false after stabilisation.
    None,
    /// The time in milliseconds.
    Within(u32),
    /// No time is the longest.
    Unbounded,
}

#[derive(Debug)]
struct Edge {
    to: usize,
    event: Event,
    duty: Duty,
}

/// A set of states, by their numbers.
type States = Vec<bool>;

/// The states and the steps of some runs.
#[derive(Debug)]
pub struct Graph<'a> {
    case: &'a Case,
    runs: &'a Runs,
    worlds: Vec<World>,
    /// The steps of the states that were expanded, which are the first ones.
    edges: Vec<Vec<Edge>>,
}

impl<'a> Graph<'a> {
    /// Visits every state, or gives up at about `states_max`.
    pub fn new(case: &'a Case, runs: &'a Runs, states_max: usize) -> Self {
        let mut worlds = vec![runs.initial(case)];
        let mut numbers = HashMap::from_iter([(worlds[0].clone(), 0)]);
        let mut edges = Vec::new();
        while let Some(world) = worlds.get(edges.len())
            && worlds.len() <= states_max
            && world.owed.len() <= MESSAGES_MAX
        {
            let mut own = Vec::new();
            for step in runs.steps(case, world) {
                let to = *numbers.entry(step.next).or_insert_with_key(|next| {
                    worlds.push(next.clone());
                    worlds.len() - 1
                });
                own.push(Edge {
                    to,
                    event: step.event,
                    duty: step.duty,
                });
            }
            edges.push(own);
        }
        Self {
            case,
            runs,
            worlds,
            edges,
        }
    }

    /// The number of states.
    pub fn size(&self) -> usize {
        self.worlds.len()
    }

    /// Whether the search has visited every state.
    pub fn is_complete(&self) -> bool {
        self.edges.len() == self.worlds.len()
    }

    /// The tuples to which invariants apply.
    pub fn tuples(&self) -> BTreeSet<Tuple> {
        let checked = self
            .worlds
            .iter()
            .filter(|it| self.runs.checks_safety_in(it));
        checked.map(World::tuple).collect()
    }

    /// Whether a property holds, or `None` if the graph is too incomplete to tell.
    pub fn holds(&self, property: &Property) -> Option<bool> {
        let is_shown = match property {
            Property::Never(_) | Property::Witness(_) | Property::NoDeadlock(_) => {
                (0..self.edges.len()).any(|at| self.ends_in(property, &self.worlds[at]))
            }
            Property::NeverChanges(..) => self.steps().any(|(from, edge)| {
                self.is_forbidden(property, &self.worlds[from], &self.worlds[edge.to])
            }),
            _ if !self.is_complete() => return None,
            Property::StaysReachable(goal) => self.reaching(self.satisfying(goal)).contains(&false),
            _ => {
                let (inside, visited) = self.violating_cycles(property);
                self.has_fair_cycle(inside, &visited)
            }
        };
        let is_witness = matches!(property, Property::Witness(_));
        (is_shown || self.is_complete()).then_some(is_shown == is_witness)
    }

    /// Whether a run that ends in `world` shows a witness, a violated invariant or a deadlock.
    fn ends_in(&self, property: &Property, world: &World) -> bool {
        if !self.runs.checks_safety_in(world) {
            return false;
        }
        match property {
            Property::Never(condition) => condition.holds(&world.view()),
            Property::Witness(condition) => {
                self.runs.checks_witnesses_in(world) && condition.holds(&world.view())
            }
            Property::NoDeadlock(is_final) if !is_final.holds(&world.view()) => {
                !self.runs.can_progress(self.case, world)
            }
            _ => false,
        }
    }

    fn is_forbidden(&self, property: &Property, from: &World, to: &World) -> bool {
        let Property::NeverChanges(before, after) = *property else {
            return false;
        };
        let mut changes = from.locals.iter().zip(&to.locals);
        self.runs.checks_safety_in(from)
            && changes.any(|(old, new)| (old.state.level, new.state.level) == (before, after))
    }

    /// Whether the claimed runs have these events in this order. For a safety property, the last one
    /// must also violate it. A report may leave out ticks, stabilisation and steps without an effect.
    pub fn replays(&self, property: &Property, events: &[Event]) -> bool {
        let mut current = self.after_silent_steps(HashSet::from_iter([self.worlds[0].clone()]));
        let mut is_forbidden = false;
        for event in events {
            let mut next = HashSet::default();
            is_forbidden = false;
            for world in &current {
                if *event == Event::DropAll && self.case.is_lossy && !world.is_stable {
                    next.insert(world.without_messages());
                }
                // After stabilisation, a broken link loses a message as soon as it is sent.
                if world.is_stable && matches!(event, Event::Drop(_)) {
                    next.insert(world.clone());
                }
                for step in self.runs.steps(self.case, world) {
                    if step.event == *event {
                        is_forbidden |= self.is_forbidden(property, world, &step.next);
                        next.insert(step.next);
                    }
                }
            }
            current = self.after_silent_steps(next);
        }
        match property {
            Property::Never(_) | Property::NoDeadlock(_) => {
                current.iter().any(|world| self.ends_in(property, world))
            }
            Property::NeverChanges(..) => is_forbidden,
            _ => !current.is_empty(),
        }
    }

    fn after_silent_steps(&self, mut all: HashSet<World>) -> HashSet<World> {
        let mut open = all.iter().cloned().collect_vec();
        while let Some(world) = open.pop() {
            for step in self.runs.steps(self.case, &world) {
                let is_silent = match step.event {
                    Event::Tick | Event::Stabilise => true,
                    Event::Deliver(_) => {
                        step.next.locals == world.locals && step.next.history == world.history
                    }
                    Event::Timeout(..) => {
                        world.is_stable
                            && step.next.owed.is_empty()
                            && step.next.tuple() == world.tuple()
                    }
                    _ => false,
                };
                if is_silent
                    && step.next.owed.len() <= MESSAGES_MAX
                    && all.insert(step.next.clone())
                {
                    open.push(step.next);
                }
            }
        }
        all
    }

    /// The worst case of a liveness property that holds. A crash starts the time again.
    pub fn wait(&self, property: &Property) -> Wait {
        let (inside, pending) = self.violating_cycles(property);
        let mut longest = (0..self.size())
            .map(|at| (inside[at] && pending[at]).then_some(0))
            .collect_vec();
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            for (from, edge) in self.steps() {
                let time = u32::from(edge.event == Event::Tick);
                let through = longest[edge.to].map(|it| HORIZON.min(it + time));
                if inside[from] && !matches!(edge.event, Event::Crash(_)) && through > longest[from]
                {
                    longest[from] = through;
                    has_grown = true;
                }
            }
        }
        match longest.into_iter().flatten().max() {
            None => Wait::None,
            Some(HORIZON) => Wait::Unbounded,
            Some(time) => Wait::Within(time),
        }
    }

    fn steps(&self) -> impl Iterator<Item = (usize, &Edge)> {
        let all = self.edges.iter().enumerate();
        all.flat_map(|(from, edges)| edges.iter().map(move |edge| (from, edge)))
    }

    fn satisfying(&self, condition: &Predicate) -> States {
        let views = self.worlds.iter().map(|it| self.runs.view_of_goals(it));
        views.map(|view: View| condition.holds(&view)).collect()
    }

    /// A cycle violates a liveness property if it stays in the first set, and visits the second.
    fn violating_cycles(&self, property: &Property) -> (States, States) {
        let lacking = |goal| {
            self.satisfying(goal)
                .into_iter()
                .map(|it| !it)
                .collect_vec()
        };
        let (mut inside, visited) = match property {
            Property::EventuallyAlways(goal) => (vec![true; self.size()], lacking(goal)),
            Property::InfinitelyOften(goal) => (lacking(goal), lacking(goal)),
            Property::Eventually(goal) => (self.reachable([0], &lacking(goal)), lacking(goal)),
            Property::LeadsTo { trigger, goal } => {
                let triggered = self.satisfying(trigger).into_iter().positions(|it| it);
                (self.reachable(triggered, &lacking(goal)), lacking(goal))
            }
            _ => unreachable!("{property:?} is no liveness property"),
        };
        for (is_inside, world) in inside.iter_mut().zip(&self.worlds) {
            *is_inside &= self.runs.checks_liveness_in(world);
        }
        (inside, visited)
    }

    /// The states that runs from `roots` reach without leaving `inside`.
    fn reachable(&self, roots: impl IntoIterator<Item = usize>, inside: &States) -> States {
        let mut reached = vec![false; self.size()];
        let mut open = Vec::from_iter(roots);
        while let Some(at) = open.pop() {
            if inside[at] && !reached[at] {
                reached[at] = true;
                open.extend(self.edges[at].iter().map(|edge| edge.to));
            }
        }
        reached
    }

    /// The states from which some run reaches one of `goals`.
    fn reaching(&self, mut goals: States) -> States {
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            for (from, edge) in self.steps() {
                if goals[edge.to] && !goals[from] {
                    goals[from] = true;
                    has_grown = true;
                }
            }
        }
        goals
    }

    /// Whether a fair run can stay among the states `inside`, and return to one of `visited` forever.
    /// Any state may stutter, so each strongly connected component is a candidate.
    fn has_fair_cycle(&self, inside: States, visited: &States) -> bool {
        let mut candidates = self.components(inside.into_iter().positions(|it| it).collect());
        while let Some(component) = candidates.pop() {
            let mut taken = BTreeSet::from([Duty::None, Duty::Awaited]);
            for &from in &component {
                // A timer that fires without an effect has fired.
                let within = self.edges[from]
                    .iter()
                    .filter(|edge| component.contains(&edge.to));
                taken.extend(within.map(|edge| edge.duty));
            }
            let neglected = |at: usize| {
                let duties = self.moves(at).map(|edge| edge.duty);
                BTreeSet::from_iter(duties.filter(|duty| !taken.contains(duty)))
            };
            let mut rest = component.clone();
            rest.retain(|at| {
                !neglected(*at)
                    .iter()
                    .any(|it| matches!(it, Duty::Strong(_)))
            });
            if rest.len() < component.len() {
                candidates.extend(self.components(rest));
                continue;
            }
            let always_neglected = component
                .iter()
                .map(|at| neglected(*at))
                .reduce(|all, own| &all & &own);
            if always_neglected.is_some_and(|it| it.is_empty())
                && component.iter().any(|at| visited[*at])
            {
                return true;
            }
        }
        false
    }

    /// The steps to another state.
    fn moves(&self, from: usize) -> impl Iterator<Item = &Edge> {
        self.edges[from].iter().filter(move |edge| edge.to != from)
    }

    /// The strongly connected components of `states`, by Kosaraju's algorithm.
    fn components(&self, states: BTreeSet<usize>) -> Vec<BTreeSet<usize>> {
        let mut unvisited = states.clone();
        let mut finished = Vec::new();
        let mut predecessors = HashMap::<usize, Vec<usize>>::default();
        while let Some(root) = unvisited.pop_first() {
            let mut path = vec![(root, self.moves(root))];
            while let Some((from, edges)) = path.last_mut() {
                let Some(edge) = edges.next() else {
                    finished.push(*from);
                    path.pop();
                    continue;
                };
                predecessors.entry(edge.to).or_default().push(*from);
                if unvisited.remove(&edge.to) {
                    path.push((edge.to, self.moves(edge.to)));
                }
            }
        }
        let mut unassigned = states;
        let mut components = Vec::new();
        for root in finished.into_iter().rev() {
            let mut component = BTreeSet::new();
            let mut open = vec![root];
            while let Some(at) = open.pop() {
                if unassigned.remove(&at) {
                    component.insert(at);
                    open.extend(predecessors.get(&at).into_iter().flatten());
                }
            }
            if !component.is_empty() {
                components.push(component);
            }
        }
        components
    }
}
