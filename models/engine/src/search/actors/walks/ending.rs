//! Chooses the steps of a walk after stabilisation, and watches its liveness goals. These steps
//! use the model's own `actions` and `next_state`.

use std::time::Duration;

use fastrand::Rng;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::{ActorModelAction, Id};

use crate::search::actors::erased::{Action, State, Synchrony};
use crate::search::actors::model::PhasedAction;
use crate::search::simulate::pick;

pub type Step = PhasedAction<Action>;

/// A walk gives up on its goals after this many steps.
const STEPS_MAX: usize = 20_000;
/// It also gives up after this many timeouts per actor, unless it waits for a deadline.
const TIMEOUTS_MAX: usize = 50;
/// It also gives up if deliveries do not end within this many steps per actor, for each actor and
/// each message that was in flight at the last timeout.
const CASCADE_MAX: usize = 16;
/// A timeout could undo a goal, so the goals must hold for this many timeouts per actor.
const CALM_TIMEOUTS: usize = 2;
/// If the model is timed from its start, at most one in this many steps is a crash.
const CRASH_EVERY: u64 = 32;

/// What has become of a liveness property in one walk.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Fate {
    /// The goal holds, after this wait if timers have durations.
    Reached(Option<Duration>),
    /// The walk has given up, which shows nothing.
    Unreached,
    Overdue,
    /// The goal is false, and no step is left.
    Stuck,
}

/// The actors that stay down, which one of the `goals` tolerates.
pub fn draw_down(model: &Synchrony, goals: &[usize], random: &mut Rng) -> Vec<Id> {
    match pick(random, goals) {
        Some(goal) if random.bool() => pick(random, &model.liveness[*goal].down)
            .cloned()
            .unwrap_or_default(),
        _ => Vec::new(),
    }
}

fn cascade_max(state: &State) -> usize {
    let actors = state.actors.crashed.len();
    CASCADE_MAX * actors * (actors + state.actors.network.len())
}

pub struct Ending<'a> {
    model: &'a Synchrony,
    /// The selected properties, as indexes of `model.liveness`.
    goals: &'a [usize],
    random: Rng,
    /// The walk goes on for this many steps even if its goals hold.
    steps_min: usize,
    pub state: State,
    pub steps: Vec<Step>,
    /// The step that is being taken, to which a panic is attributed.
    pub trying: Option<Step>,
    /// The timeouts since a goal was last seen to be false.
    calm: usize,
    timeouts: usize,
    /// The number of steps at which the current deliveries count as endless.
    cascade_end: usize,
    is_dead_end: bool,
}

impl<'a> Ending<'a> {
    pub fn new(
        model: &'a Synchrony,
        goals: &'a [usize],
        state: State,
        random: Rng,
        steps_min: usize,
    ) -> Self {
        Self {
            model,
            goals,
            random,
            steps_min,
            timeouts: 0,
            cascade_end: cascade_max(&state),
            state,
            steps: Vec::new(),
            trying: None,
            calm: 0,
            is_dead_end: false,
        }
    }

    /// Takes a step, of which the first stabilises. Returns `false` if the walk is over.
    pub fn step(&mut self) -> bool {
        if self.is_over() {
            return false;
        }
        let mut options = self.options();
        while let Some(index) = pick(&mut self.random, 0..options.len()) {
            let step = options.swap_remove(index);
            self.trying = Some(step.clone());
            let next = self.model.next_state(&self.state, step.clone());
            self.trying = None;
            if let Some(next) = next {
                if let Step::Timed { .. } | Step::Actors(ActorModelAction::Timeout(..)) = step {
                    if self.steps.len() >= self.steps_min {
                        self.timeouts += 1;
                    }
                    self.cascade_end = self.steps.len() + cascade_max(&next);
                    self.calm = if self.is_waiting() { 0 } else { self.calm + 1 };
                }
                self.state = next;
                self.steps.push(step);
                return true;
            }
        }
        self.is_dead_end = true;
        false
    }

    fn options(&mut self) -> Vec<Step> {
        let mut options = Vec::new();
        self.model.actions(&self.state, &mut options);
        if !self.state.is_stable() {
            options.retain(|step| matches!(step, Step::Stabilise { .. }));
            return options;
        }
        let is_crash = |step: &Step| matches!(step, Step::Actors(ActorModelAction::Crash(_)));
        let crashes = self.random.u64(..CRASH_EVERY.max(self.steps_min as u64)) == 0
            && options.iter().any(is_crash);
        // A `Timed` step lets time pass too, so waits are rare, and never the only option.
        let waits = self.random.u32(..8) == 0;
        options
            .retain(|step| is_crash(step) == crashes && (waits || !matches!(step, Step::Wait(_))));
        options
    }

    fn is_over(&self) -> bool {
        let is_calm = self.steps.len() >= self.steps_min
            && self.calm > CALM_TIMEOUTS * self.state.actors.crashed.len()
            && !self.is_waiting();
        is_calm || self.gives_up() || self.awaited().any(|goal| self.is_overdue(goal))
    }

    fn gives_up(&self) -> bool {
        let awaits_deadline = |goal: usize| {
            self.model.liveness[goal].deadline.is_some() && self.model.is_waiting(&self.state, goal)
        };
        let has_waited_long = self.timeouts > TIMEOUTS_MAX * self.state.actors.crashed.len();
        self.steps.len()
            >= STEPS_MAX
                .saturating_add(self.steps_min)
                .min(self.cascade_end)
            || has_waited_long && !self.awaited().any(awaits_deadline)
    }

    /// The goals that keep the walk going. One that is expected to fail could do so forever.
    fn awaited(&self) -> impl Iterator<Item = usize> {
        self.applicable()
            .filter(|goal| self.model.liveness[*goal].expected)
    }

    fn applicable(&self) -> impl Iterator<Item = usize> {
        self.goals
            .iter()
            .copied()
            .filter(|goal| self.model.applies(&self.state, *goal))
    }

    fn is_waiting(&self) -> bool {
        self.awaited()
            .any(|goal| self.model.is_waiting(&self.state, goal))
    }

    fn is_overdue(&self, goal: usize) -> bool {
        self.model
            .is_overdue(&self.state, self.model.liveness[goal].name)
    }

    /// The fate of each goal that applies to this walk, by its name.
    pub fn fates(&self) -> Vec<(&'static str, Fate)> {
        let fate = |goal: usize| {
            let name = self.model.liveness[goal].name;
            let fate = if self.is_overdue(goal) {
                Fate::Overdue
            } else if !self.model.is_waiting(&self.state, goal) {
                Fate::Reached(self.model.waited(&self.state, name))
            } else if self.is_dead_end {
                Fate::Stuck
            } else {
                Fate::Unreached
            };
            (name, fate)
        };
        self.applicable().map(fate).collect_vec()
    }
}
