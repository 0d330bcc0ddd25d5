//! Chooses the steps of a walk after stabilisation, and watches its liveness goals. These steps
//! use the model's own `actions` and `next_state`.

use std::time::Duration;

use fastrand::Rng;
use stateright::Model;
use stateright::actor::{ActorModelAction, Id};

use super::cycles::Cycles;
use super::goals::{Time, Watch, period};
use crate::search::actors::erased::{Action, State, Synchrony};
use crate::search::actors::model::{PhasedAction, is_quiescent};
use crate::search::actors::verdicts::walked::Held;
use crate::search::simulate::pick;

pub type Step = PhasedAction<Action>;

/// A walk waits for its goals for this many times `Walks::steps`. The verdict names a walk that
/// gives up, and is then undecided.
const PATIENCE: usize = 10;
/// It waits for at least this many steps, however few steps with faults the user has asked for.
const PATIENCE_MIN: usize = 10_000;
/// If the model is timed from its start, at most one in this many steps is a crash. A crash can
/// still come at any step, so this affects only how soon a walk finds a bug.
const CRASH_EVERY: u64 = 32;

/// What has become of a liveness property in one walk.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Fate {
    Reached {
        /// Set if timers have durations, and the walk had to wait.
        wait: Option<Duration>,
        /// Set if the goal must stay true, and the walk could have gone on.
        held: Option<Held>,
        was_false: bool,
    },
    /// The walk has ended for another reason, such as the violation of another goal.
    Unreached,
    /// The walk has used up its patience, which shows nothing.
    GivenUp,
    Overdue,
    /// The goal is false, and either no step is left or the walk has closed a cycle.
    Never,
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

/// The number of steps after which a walk gives up on its goals.
pub fn patience(steps_max: usize) -> usize {
    steps_max.saturating_mul(PATIENCE).max(PATIENCE_MIN)
}

pub fn is_timeout(step: &Step) -> bool {
    matches!(
        step,
        Step::Timed { .. } | Step::Actors(ActorModelAction::Timeout(..))
    )
}

/// A selected liveness property.
struct Goal {
    /// An index of `model.liveness`.
    index: usize,
    /// Whether the property tolerates the crashes and the client of this walk.
    applies: bool,
    holds: bool,
    was_false: bool,
    watch: Watch,
    /// Set once the goal has settled, and has also held at a moment when the walk could have ended.
    is_reached: bool,
    cycles: Cycles,
    /// The length of the walk when it first closed a cycle without this goal.
    cycle_end: Option<usize>,
}

pub struct Ending<'a> {
    model: &'a Synchrony,
    goals: Vec<Goal>,
    /// Keeps a walk going for two periods of its timers, even if it has no goal.
    timers: Watch,
    random: Rng,
    /// The walk goes on for this many steps even if its goals hold.
    steps_min: usize,
    /// The length of a walk without goals.
    steps_max: usize,
    pub state: State,
    pub steps: Vec<Step>,
    /// The step that is being taken, to which a panic is attributed.
    pub trying: Option<Step>,
    timeouts: usize,
    /// The steps that count against the walk's patience. A timeout on the way to a deadline resets
    /// them, because the deadline limits that wait.
    waited: usize,
    is_dead_end: bool,
}

impl<'a> Ending<'a> {
    /// `goals` are indexes of `model.liveness`. Unless it has goals to wait for, the walk's length
    /// is within `steps`.
    pub fn new(
        model: &'a Synchrony,
        goals: &[usize],
        state: State,
        random: Rng,
        steps: std::ops::RangeInclusive<usize>,
    ) -> Self {
        let goal = |&index: &usize| Goal {
            index,
            applies: false,
            holds: false,
            was_false: false,
            is_reached: false,
            watch: Watch::new(model.liveness[index].trigger.is_some()),
            cycles: Cycles::default(),
            cycle_end: None,
        };
        Self {
            model,
            goals: goals.iter().map(goal).collect(),
            timers: Watch::default(),
            random,
            steps_min: *steps.start(),
            steps_max: *steps.end(),
            state,
            steps: Vec::new(),
            trying: None,
            timeouts: 0,
            waited: 0,
            is_dead_end: false,
        }
    }

    /// Takes a step, of which the first stabilises. Returns `false` if the walk is over.
    pub fn step(&mut self) -> bool {
        if self.state.is_stable() && self.is_over() {
            return false;
        }
        let mut options = self.options();
        while let Some(index) = pick(&mut self.random, 0..options.len()) {
            let step = options.swap_remove(index);
            self.trying = Some(step.clone());
            let next = self.model.next_state(&self.state, step.clone());
            self.trying = None;
            if let Some(next) = next {
                self.state = next;
                self.waited += 1;
                if is_timeout(&step) {
                    self.count_timeout();
                }
                self.steps.push(step);
                self.watch_goals();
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

    fn count_timeout(&mut self) {
        self.timeouts += 1;
        let has_deadline = |goal: &Goal| self.model.liveness[goal.index].deadline.is_some();
        if self.awaited().any(|goal| !goal.holds && has_deadline(goal)) {
            self.waited = 0;
        }
    }

    fn now(&self) -> Time {
        match &self.state.clocks {
            Some(clocks) => clocks.stopwatch.now.as_nanos(),
            None => self.timeouts as Time,
        }
    }

    fn watch_goals(&mut self) {
        let (model, state) = (self.model, &self.state);
        let (now, period, may_end) = (self.now(), period(state), self.may_end());
        self.timers.observe(true, now, period);
        // The user's own assumptions may make a cycle unfair.
        let trusts_cycles = model.own_fairness.is_empty();
        for goal in &mut self.goals {
            goal.applies = model.applies(state, goal.index);
            if !goal.applies {
                continue;
            }
            goal.holds = !model.is_waiting(state, goal.index);
            goal.was_false |= !goal.holds;
            goal.watch.observe(goal.holds, now, period);
            goal.is_reached = goal.watch.is_settled && (goal.is_reached || goal.holds && may_end);
            if goal.holds {
                if goal.watch.may_recur {
                    goal.cycles.forget();
                }
            } else if trusts_cycles
                && goal.cycle_end.is_none()
                && goal.cycles.closes(state, self.timeouts)
            {
                goal.cycle_end = Some(self.steps.len());
            }
        }
    }

    /// A walk does not end in the middle of its deliveries, which might go on forever.
    fn may_end(&self) -> bool {
        self.steps.len() >= self.steps_min && is_quiescent(&self.state.actors)
    }

    fn is_over(&self) -> bool {
        let is_violated = |goal: &Goal| goal.cycle_end.is_some() || self.is_overdue(goal);
        let is_settled = self.timers.is_settled && self.awaited().all(|goal| goal.is_reached);
        is_settled && self.may_end() || self.awaited().any(is_violated) || self.gives_up()
    }

    /// Whether a walk without goals has run out of steps before two periods of its timers.
    pub fn is_cut_short(&self) -> bool {
        self.awaited().next().is_none() && self.gives_up() && !self.timers.is_settled
    }

    fn gives_up(&self) -> bool {
        if self.awaited().next().is_none() {
            return self.steps.len() > self.steps_max;
        }
        self.waited >= patience(self.steps_max).saturating_add(self.steps_min)
    }

    /// The goals that keep the walk going. One that is expected to fail could do so forever.
    fn awaited(&self) -> impl Iterator<Item = &Goal> {
        let applicable = self.goals.iter().filter(|goal| goal.applies);
        applicable.filter(|goal| self.model.liveness[goal.index].expected)
    }

    fn is_overdue(&self, goal: &Goal) -> bool {
        let name = self.model.liveness[goal.index].name;
        self.model.is_overdue(&self.state, name)
    }

    /// The name and the fate of each goal that applies to this walk, and the number of steps that
    /// show that fate.
    pub fn fates(&self) -> Vec<(&'static str, Fate, usize)> {
        let fate = |goal: &Goal| {
            let name = self.model.liveness[goal.index].name;
            match goal.cycle_end {
                Some(length) => (name, Fate::Never, length),
                None => (name, self.fate_at_end(goal), self.steps.len()),
            }
        };
        self.goals
            .iter()
            .filter(|it| it.applies)
            .map(fate)
            .collect()
    }

    fn fate_at_end(&self, goal: &Goal) -> Fate {
        let liveness = &self.model.liveness[goal.index];
        let wait = self.model.waited(&self.state, liveness.name);
        let was_false = goal.was_false;
        if self.is_overdue(goal) {
            Fate::Overdue
        } else if self.is_dead_end && !goal.holds {
            Fate::Never
        } else if self.is_dead_end {
            Fate::Reached {
                wait,
                held: None,
                was_false,
            }
        } else if goal.is_reached && self.may_end() {
            let held = goal.watch.held(self.now()).map(|time| self.as_held(time));
            Fate::Reached {
                wait,
                held,
                was_false,
            }
        } else if liveness.expected && self.gives_up() {
            Fate::GivenUp
        } else {
            Fate::Unreached
        }
    }

    fn as_held(&self, time: Time) -> Held {
        let count = u64::try_from(time).unwrap_or(u64::MAX);
        match self.state.clocks {
            Some(_) => Held::Time(Duration::from_nanos(count)),
            None => Held::Timeouts(count),
        }
    }
}
