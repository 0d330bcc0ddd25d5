//! Turns a path in the liveness graph into a full run.
//!
//! The graph starts where faults stop, and one edge can stand for many steps. This module
//! reconstructs the steps that lead to the start of the path, and the steps within each edge.

use std::collections::VecDeque;

use foldhash::HashSet;
use quorate_checker::Settings;
use quorate_checker::subsumption::{Antichains, Number};
use quorate_checker::synchronous::{Class, Mask, Trace};

use super::goals::Goals;
use super::graph::Graph;
use super::runner::{class, stabilisation, start};
use crate::ids::model::{self, IdRun, Network, Predicate};
use crate::ids::state::State;
use crate::ids::subsumption::replay::{run_to, shorten};
use crate::ids::{Action, Id, IdSystem, Scratch};

/// The maximum number of times to replay a cycle. The liveness search ignores the clients' record
/// of requests and responses, but a replay updates that record. The replay may therefore have to go
/// around the cycle several times before a state repeats exactly.
const PASSES_MAX: usize = 8;

/// The maximum number of states that `Replay::violate` searches.
const SEARCH_STATES_MAX: usize = 1 << 20;

/// A run under construction.
pub struct Replay<'a> {
    goals: &'a Goals<'a>,
    system: IdSystem<'a>,
    states: Vec<State>,
    actions: Vec<Action>,
}

impl<'a> Replay<'a> {
    /// Builds a short run to `target`, a state in which faults have just stopped.
    ///
    /// The liveness search derived `target` from state `number` of `kept`. In doing so, it may have
    /// renamed the processes and crashed some of them. The run reproduces both changes.
    pub fn to_start(
        goals: &'a Goals<'a>,
        kept: &Antichains,
        number: Number,
        target: &[Id],
        settings: &Settings<'_>,
    ) -> Option<Self> {
        let system = goals.subject.system();
        let down = system.down(target);
        let of = |initial: &State, actions: &[Action]| {
            let mut replay = Self {
                goals,
                system,
                states: vec![initial.clone()],
                actions: Vec::new(),
            };
            for action in actions {
                replay.take(*action);
            }
            replay
        };
        let is_wanted =
            |state: &[Id]| start(goals, &system, state, down).is_some_and(|it| *it == *target);
        let (initial, _, actions) = run_to(goals.subject, kept, number)?;
        let mut replay = of(&initial, &actions);
        if !is_wanted(replay.last()) {
            let permuted = |state: &State, at| {
                let mut permuted = state.clone();
                system.permute(state, at, &mut permuted);
                permuted
            };
            let mut all = 1..system.tables.symmetry.as_ref()?.permutations.len();
            let at = all.find(|at| is_wanted(&permuted(replay.last(), *at)))?;
            let states: Vec<State> = replay.states.iter().map(|it| permuted(it, at)).collect();
            replay = of(&states[0], &[]);
            for next in &states[1..] {
                let (action, _) = replay.steps(replay.last()).find(|(_, it)| it == next)?;
                replay.take(action)?;
            }
        }
        replay = shorten(
            replay,
            settings,
            |run| run.actions.clone(),
            |run, actions| Some(of(&run.states[0], actions)).filter(|it| is_wanted(it.last())),
        );
        for action in stabilisation(&system, replay.last(), down)? {
            replay.take(action)?;
        }
        Some(replay)
    }

    fn last(&self) -> &State {
        &self.states[self.actions.len()]
    }

    fn steps<'b>(&'b self, state: &'b State) -> impl Iterator<Item = (Action, State)> + 'b {
        let after = |action| self.system.after(state, action, &mut Scratch::default());
        let enabled = self.system.enabled(state).into_iter();
        enabled.filter_map(move |action| Some((action, after(action)?)))
    }

    /// Appends an action, or returns `None` if it is disabled or has no next state.
    pub fn take(&mut self, action: Action) -> Option<()> {
        self.system
            .enabled(self.last())
            .contains(&action)
            .then_some(())?;
        let next = (self.system).after(self.last(), action, &mut Scratch::default())?;
        self.states.push(next);
        self.actions.push(action);
        Some(())
    }

    /// Extends the run to `target` by one timeout or request and the resulting deliveries. If
    /// `wanted` is given, the timeout or request must belong to that fairness class.
    ///
    /// `bit` identifies the liveness property for which the run is a counterexample. If several
    /// paths lead to `target`, this function prefers one that leaves the property unsatisfied.
    fn exchange(&mut self, target: &[Id], wanted: Option<Class>, bit: Mask) -> Option<()> {
        let due = |state: &[Id]| self.goals.marks(state).due() & bit;
        let (mut seen, mut queue) = (HashSet::default(), VecDeque::new());
        queue.push_back((self.last().clone(), due(self.last()), Vec::new()));
        let mut found = None;
        while let Some((state, mask, actions)) = queue.pop_front() {
            let mut arrivals = Vec::new();
            self.system.arrivals(&state, &mut arrivals);
            if arrivals.is_empty() && !actions.is_empty() {
                let mut end = state;
                self.goals.forget(&self.system, &mut end);
                if *end == *target && (found.is_none() || mask == bit) {
                    found = Some(actions);
                    if mask == bit {
                        break;
                    }
                }
                continue;
            }
            for (action, next) in self.steps(&state) {
                let is_class = |it: Class| {
                    let own = class(action, it.kind == 1);
                    (own.kind, own.action) == (it.kind, it.action)
                };
                let mask = self.goals.joined(mask, due(&next));
                if (!actions.is_empty() || wanted.is_none_or(is_class))
                    && seen.insert((next.clone(), mask))
                {
                    queue.push_back((next, mask, [&actions[..], &[action]].concat()));
                }
            }
        }
        found?.into_iter().try_for_each(|action| self.take(action))
    }

    /// Extends the run to a state that violates the invariant at position `index` among the model's
    /// properties.
    ///
    /// Tries each enabled action, followed by the deliveries and disk flushes that the action
    /// causes. Returns `None` if that search finds no violation.
    pub fn violate(&mut self, index: usize) -> Option<()> {
        let (mut seen, mut queue) = (HashSet::default(), VecDeque::new());
        queue.push_back((self.last().clone(), Vec::new()));
        while seen.len() < SEARCH_STATES_MAX {
            let (state, actions) = queue.pop_front()?;
            let class = model::Class {
                state: &state,
                canonical: &state,
            };
            let witness = [Predicate::Witness(index)];
            if (self.goals.subject).evaluate(class, Network::Hidden, &witness) != 0 {
                return actions.into_iter().try_for_each(|action| self.take(action));
            }
            let mut arrivals = Vec::new();
            self.system.arrivals(&state, &mut arrivals);
            if actions.is_empty() || !arrivals.is_empty() {
                let new = self.steps(&state).filter(|it| seen.insert(it.1.clone()));
                queue.extend(new.map(|(action, next)| (next, [&actions[..], &[action]].concat())));
            }
        }
        None
    }

    /// Replays `trace`, a counterexample to the liveness property that the mask `bit` selects.
    ///
    /// Returns `Some(Some(n))` if a cycle begins after `n` steps, `Some(None)` if the trace has no
    /// cycle, and `None` if the replay fails.
    pub fn follow(&mut self, graph: &Graph, trace: &Trace, bit: Mask) -> Option<Option<usize>> {
        let (mut stem, mut cycle, mut class) = (Vec::new(), Vec::new(), None);
        let begins = trace.cycle.unwrap_or(usize::MAX);
        let mut states = trace.states.clone();
        let mut classes = trace.classes.clone();
        // The graph has dummy nodes, which correspond to no state of the system. The replayed cycle
        // cannot start at such a node, so start it one node later.
        let is_late = trace
            .cycle
            .is_some_and(|at| graph.state(states[at]).is_none());
        if is_late {
            states.push(states[begins + 1]);
            classes.rotate_left(1);
        }
        let begins = begins.saturating_add(is_late.into());
        for (step, node) in states[1..].iter().enumerate() {
            class = class.or(step.checked_sub(begins).and_then(|at| classes[at]));
            if let Some(state) = graph.state(*node) {
                let exchanges = if step < begins { &mut stem } else { &mut cycle };
                exchanges.push((self.system.tables.list(state), class.take()));
            }
        }
        (stem.iter()).try_for_each(|(target, class)| self.exchange(target, *class, bit))?;
        if trace.cycle.is_none() {
            return Some(None);
        }
        let begins = self.repeat(|replay| {
            replay.take_forgotten();
            cycle.iter().try_for_each(|(target, class)| {
                replay.exchange(target, *class, bit)?;
                replay.take_forgotten();
                Some(())
            })
        });
        begins.map(Some)
    }

    /// The liveness graph omits data that no liveness property reads, so it also omits the steps
    /// that change only such data. This function takes those steps, because a cycle that leaves
    /// them enabled forever would be unfair.
    fn take_forgotten(&mut self) {
        let forgotten = |mut state: State| {
            self.goals.forget(&self.system, &mut state);
            state
        };
        let here = forgotten(self.last().clone());
        let steps = self.steps(self.last());
        let actions =
            steps.filter_map(|(action, next)| (forgotten(next) == here).then_some(action));
        for action in actions.collect::<Vec<_>>() {
            self.take(action);
        }
    }

    /// `pass` extends the run by one lap of a cycle. Repeats `pass` until the run returns to a
    /// state in which a lap began, and returns that state's index in the run.
    fn repeat(&mut self, mut pass: impl FnMut(&mut Self) -> Option<()>) -> Option<usize> {
        let mut beginnings = Vec::new();
        for _ in 0..PASSES_MAX {
            beginnings.push(self.actions.len());
            pass(self)?;
            if let Some(begins) = beginnings
                .iter()
                .find(|at| self.states[**at] == *self.last())
            {
                return Some(*begins);
            }
        }
        None
    }

    /// Repeats `cycle` until a state recurs, and returns that state's first index in the run. For
    /// fairness, each pass also takes the other actions that were enabled throughout the pass.
    pub fn repeat_fairly(&mut self, cycle: &[Action]) -> Option<usize> {
        self.repeat(|replay| {
            let mut waiting = replay.system.enabled(replay.last());
            for action in cycle {
                let enabled = replay.system.enabled(replay.last());
                enabled.contains(action).then_some(())?;
                waiting.retain(|it| it != action && enabled.contains(it));
                // `take` returns `None` if the action changes nothing, which is not a failure here.
                replay.take(*action);
            }
            waiting.into_iter().for_each(|it| _ = replay.take(it));
            Some(())
        })
    }

    pub fn into_run(self, cycle: Option<usize>) -> IdRun {
        IdRun {
            cycle,
            ..IdRun::of(self.states, self.actions)
        }
    }
}
