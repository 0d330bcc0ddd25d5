//! One sampled run, without the model's types.

use std::fmt::Debug;
use std::time::Duration;

use fastrand::Rng;
use itertools::Itertools;
use stateright::actor::Id;

use super::settings::{Beginning, Sampling};
use crate::search::monitor::Monitor;

/// The limits are checked once in so many steps.
const CHECK_EVERY: usize = 1024;

/// A liveness property.
pub struct Target {
    pub name: &'static str,
    pub expected: bool,
    pub has_trigger: bool,
    pub has_client: bool,
    /// The sets of actors that may be down.
    pub downs: Vec<Vec<Id>>,
    /// A percentage, and its time.
    pub quantile: Option<(f64, Duration)>,
}

/// A state of a recorded run, with the step to it.
pub struct Moment {
    /// `None` during the walk with faults.
    pub time: Option<Duration>,
    /// `None` in the initial state, and at the end of that walk.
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
    /// The actor whose timeout was the last step.
    pub woken: Option<Id>,
    /// Whether time stands still, or messages multiply without end.
    pub is_flooded: bool,
    /// Each property that a state or step has shown, with the number of states up to there.
    pub shown: Vec<(usize, usize)>,
    /// The states whose numbers were requested.
    pub moments: Vec<Moment>,
}

pub trait World {
    fn course(&mut self) -> &mut Course;
    /// Takes the next step, or else lets time pass `until` then. Returns whether there was a step.
    fn step(&mut self, until: Duration) -> bool;
    fn crash(&mut self, actors: &[Id]);
    fn start_client(&mut self, target: usize);
    /// Whether a goal is due but false, if these actors were down too.
    fn waits(&self, target: usize, without: &[Id]) -> bool;
}

/// Identifies a run, and says what it must observe.
#[derive(Clone)]
pub struct Trial<'a> {
    pub settings: &'a Sampling,
    /// `None` if only safety matters.
    pub target: Option<usize>,
    pub from: Beginning,
    pub seed: u64,
    /// By property of states or steps: whether it is evaluated.
    pub is_open: Vec<bool>,
    pub recorded: std::ops::Range<usize>,
}

/// A model that can be sampled.
pub trait Sampler: Sync {
    fn targets(&self) -> Vec<Target>;
    fn is_timed_from_start(&self) -> bool;
    /// Why the timers' durations are unusable.
    fn refusal(&self) -> Option<String>;
    fn begin<'a>(&'a self, trial: &'a Trial<'a>, random: Rng) -> Box<dyn World + 'a>;
}

/// The wait of a run whose goal was due at some time.
#[derive(Clone)]
pub struct Wait {
    /// [`Duration::MAX`] if the run is stuck.
    pub time: Duration,
    /// The numbers of the states that show it.
    pub states: std::ops::Range<usize>,
}

impl Trial<'_> {
    /// The caller must discard the result if the monitor has reached a limit.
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

    /// A client stands for new work, so it starts at the failure. Until then, the goals without a
    /// client take the place of its own.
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
        let period = world.course().longest_timer.min(self.settings.horizon);
        let moment =
            world.course().now + Duration::from_micros(random.u64(..=period.as_micros() as u64));
        while world.step(moment) {}
        let breaking = all[own]
            .downs
            .iter()
            .filter(|set| first.iter().any(|it| world.waits(*it, set)))
            .collect_vec();
        let down = random
            .choice(breaking)
            .or_else(|| random.choice(&all[own].downs))?;
        while self.settings.at_timeout
            && world.step(moment + period)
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

    /// Runs until the goals have lasted for a tenth of the horizon, and for the longest timer so far.
    /// The wait ends at the last entry into the goals. With triggers, the longest single wait counts.
    fn settle(
        &self,
        world: &mut dyn World,
        (goals, has_trigger): (&[usize], bool),
        monitor: &Monitor<'_>,
    ) -> Option<Wait> {
        let (horizon, begin) = (self.settings.horizon, world.course().now);
        let least_calm = if goals.is_empty() {
            horizon
        } else {
            horizon / 10
        };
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
                false => entered.min(begin + horizon) + longest_timer.clamp(least_calm, horizon),
            };
            if states % CHECK_EVERY == 0 && monitor.limit(0, 0).is_some() || !world.step(until) {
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
