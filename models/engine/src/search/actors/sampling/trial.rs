//! Drives one random simulation run, without depending on the model's types.

use std::fmt::Debug;
use std::time::Duration;

use fastrand::Rng;
use itertools::Itertools;
use serde::Serialize;
use stateright::actor::Id;

use crate::search::monitor::Monitor;

/// The number of steps between two checks of the resource limits.
const CHECK_EVERY: usize = 1024;
/// Most runs end soon after they reach their goal. One run in this many continues until the time
/// limit (`Sampling::horizon`), to detect a goal that becomes false again later.
const WHOLE_EVERY: u64 = 20;

/// How a sampled run begins.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize)]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Beginning {
    /// In the initial state, with fresh timers
    Start,
    /// After a random walk with losses, restarts and early timeouts
    Faults,
    /// When actors crash after the system has reached its goal
    Failover,
}

/// A liveness property to measure.
pub struct Target {
    pub name: &'static str,
    pub expected: bool,
    pub has_trigger: bool,
    pub has_client: bool,
    /// The sets of actors that may be down.
    pub downs: Vec<Vec<Id>>,
    /// `(p, t)` requires `p` percent of the runs to reach the goal within time `t`.
    pub quantile: Option<(f64, Duration)>,
}

/// A state of a recorded run, and the step that led to it.
pub struct Moment {
    /// The simulated time. A run may begin with a random walk that injects faults. The clock starts
    /// after that walk, so the walk's states have `None`.
    pub time: Option<Duration>,
    /// The step to this state. `None` for the initial state and for the state in which the clock
    /// starts.
    pub action: Option<Box<dyn Debug>>,
    pub state: Box<dyn Debug>,
    /// Each pending timer with its actor and its expiry.
    pub timers: Vec<(Id, Box<dyn Debug>, Duration)>,
}

/// What a run has done so far.
#[derive(Default)]
pub struct Course {
    pub now: Duration,
    /// The number of states, including the initial one.
    pub states: usize,
    pub longest_timer: Duration,
    /// If the last step was a timeout, the actor whose timer fired.
    pub woken: Option<Id>,
    /// True if too many steps ran without time passing, or if too many events were queued.
    pub is_flooded: bool,
    /// True if the liveness goal held for long enough to count as stable, but then became false
    /// again.
    pub has_relapsed: bool,
    /// The examples and counterexamples found so far, as `(property index, run length in states)`.
    pub witnessed: Vec<(usize, usize)>,
    pub moments: Vec<Moment>,
}

pub trait World {
    fn course(&mut self) -> &mut Course;
    /// Takes the next step if it is due by `until`. Otherwise waits until then and returns `false`.
    fn step(&mut self, until: Duration) -> bool;
    fn crash(&mut self, actors: &[Id]);
    fn start_client(&mut self, target: usize);
    /// Whether the liveness property `target` would be waiting for its goal if the actors in
    /// `without` crashed now. `target` is an index into `Sampler::targets`.
    fn waits(&self, target: usize, without: &[Id]) -> bool;
}

/// The parameters of one random run, including what to check and record.
#[derive(Clone)]
pub struct Trial {
    /// The least and the longest delay of a message.
    pub delays: [Duration; 2],
    pub horizon: Duration,
    /// Whether a failover crashes its actors just after one of their timers fires.
    pub at_timeout: bool,
    /// The liveness property to measure, as an index into `Sampler::targets`. `None` if only safety
    /// is checked.
    pub target: Option<usize>,
    pub from: Beginning,
    pub seed: u64,
    /// If true, the run continues until the time limit (`Sampling::horizon`), even after it reaches
    /// its goal.
    pub is_whole: bool,
    /// `is_open[i]` is true if this run must evaluate property `i` (a state or step property).
    pub is_open: Vec<bool>,
    pub recorded: std::ops::Range<usize>,
}

pub trait Sampler: Sync {
    fn targets(&self) -> Vec<Target>;
    fn is_timed_from_start(&self) -> bool;
    /// The reason, if any, why the model cannot be sampled.
    fn refusal(&self) -> Option<String>;
    fn begin<'a>(&'a self, trial: &'a Trial, random: Rng) -> Box<dyn World + 'a>;
}

/// How long a run has waited for its goal.
#[derive(Clone)]
pub struct Wait {
    /// The length of the wait, or [`Duration::MAX`] if the run is stuck.
    pub time: Duration,
    /// The states that the report prints, as indexes into the run.
    pub states: std::ops::Range<usize>,
}

fn advance(world: &mut dyn World, until: Duration, monitor: &Monitor<'_>) -> bool {
    (!world.course().states.is_multiple_of(CHECK_EVERY) || monitor.limit(0, 0).is_none())
        && world.step(until)
}

impl Trial {
    /// The run stops early if `monitor` reaches a resource limit. The result is then incomplete,
    /// and the caller must discard it.
    pub fn run(
        &self,
        sampler: &dyn Sampler,
        targets: &[Target],
        monitor: &Monitor<'_>,
    ) -> (Option<Wait>, Course) {
        let mut random = Rng::with_seed(self.seed);
        let world = &mut *sampler.begin(self, random.fork());
        let wait = match (self.target, self.from) {
            (None, _) => self.settle(world, (&[], false), monitor),
            (Some(own), Beginning::Failover) => {
                self.fail_over(world, (targets, own), random, monitor)
            }
            (Some(own), _) => {
                world.crash(
                    random
                        .choice(&targets[own].downs)
                        .expect("a set has been selected"),
                );
                world.start_client(own);
                let wait = self.settle(world, (&[own], targets[own].has_trigger), monitor);
                wait.map(|it| Wait {
                    states: 0..it.states.end,
                    ..it
                })
            }
        };
        (wait, std::mem::take(world.course()))
    }

    /// Measures the failover time for the liveness property `all[own]`. Warms the system up until
    /// the property's goal holds, crashes actors, and waits until the goal holds again.
    ///
    /// A goal such as "a new command is applied" needs a client. The client starts only at the
    /// crash, so that the system cannot serve its requests beforehand. The warm-up therefore cannot
    /// wait for this goal. It waits instead for the goals that need no client and are expected to
    /// hold, such as "a leader is elected". If there are none, the client starts before the
    /// warm-up.
    fn fail_over(
        &self,
        world: &mut dyn World,
        (all, own): (&[Target], usize),
        mut random: Rng,
        monitor: &Monitor<'_>,
    ) -> Option<Wait> {
        let mut first = all
            .iter()
            .positions(|it| all[own].has_client && it.expected && !it.has_client)
            .collect_vec();
        let has_late_client = !first.is_empty();
        if !has_late_client {
            first.push(own);
            world.start_client(own);
        }
        let before = self.settle(
            world,
            (&first, first.iter().any(|it| all[*it].has_trigger)),
            monitor,
        );
        if before.as_ref().is_some_and(|it| it.time == Duration::MAX) {
            return before;
        }
        let period = world.course().longest_timer.min(self.horizon);
        let moment =
            world.course().now + Duration::from_micros(random.u64(..=period.as_micros() as u64));
        while advance(world, moment, monitor) {}
        let breaking = all[own]
            .downs
            .iter()
            .filter(|set| first.iter().any(|it| world.waits(*it, set)))
            .collect_vec();
        let down = random
            .choice(breaking)
            .or_else(|| random.choice(&all[own].downs))?;
        while self.at_timeout
            && advance(world, moment + period, monitor)
            && world.course().woken.is_none_or(|it| !down.contains(&it))
        {}
        let last_healthy = world.course().states - 1;
        world.crash(down);
        if has_late_client {
            world.start_client(own);
        }
        let wait = self.settle(world, (&[own], all[own].has_trigger), monitor)?;
        Some(Wait {
            states: last_healthy..wait.states.end,
            ..wait
        })
    }

    /// Runs until all `goals` hold and appear to be stable. A later timeout could make a goal false
    /// again, so the goals must keep holding for as long as the longest timer seen so far (clamped
    /// to `horizon / 10..=horizon`).
    ///
    /// For a property "P leads to Q" (`has_trigger`), returns the longest wait from P to Q.
    /// Otherwise returns the time from this call until the goals last became true.
    fn settle(
        &self,
        world: &mut dyn World,
        (goals, has_trigger): (&[usize], bool),
        monitor: &Monitor<'_>,
    ) -> Option<Wait> {
        let (horizon, begin) = (self.horizon, world.course().now);
        let is_whole = self.is_whole || self.seed.is_multiple_of(WHOLE_EVERY);
        let earliest_end = if is_whole { begin + horizon } else { begin };
        let (mut since, mut entered, mut was_waiting, mut longest) =
            (begin, begin, false, None::<Wait>);
        loop {
            let is_waiting = goals.iter().any(|it| world.waits(*it, &[]));
            let Course {
                now,
                states,
                longest_timer,
                ..
            } = *world.course();
            let calm = longest_timer.clamp(horizon / 10, horizon);
            world.course().has_relapsed |= is_waiting && !was_waiting && now > entered + calm;
            if has_trigger && !was_waiting {
                since = now;
            }
            if std::mem::replace(&mut was_waiting, is_waiting) && !is_waiting {
                entered = now;
                longest = longest.filter(|it| it.time > now - since).or(Some(Wait {
                    time: now - since,
                    states: 0..states,
                }));
            }
            let until = match is_waiting {
                true => since + horizon,
                false => earliest_end.max(entered.min(begin + horizon) + calm),
            };
            if !advance(world, until, monitor) {
                let is_stuck = is_waiting || world.course().is_flooded;
                return is_stuck
                    .then_some(Wait {
                        time: Duration::MAX,
                        states: 0..states,
                    })
                    .or(longest);
            }
        }
    }
}
