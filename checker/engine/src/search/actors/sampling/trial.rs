//! Drives one random simulation run.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use fastrand::Rng;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::Id;

use super::course::{Beginning, Course, Trial};
use super::world::{Sampled, World};
use crate::search::actors::erased::{Scopes, Synchrony};
use crate::search::monitor::Monitor;
use crate::search::panics::{self, panic_message};
use crate::search::simulate::pick;

/// Most crashes of [`Beginning::Crashes`] come within this many steps, but one in [`LATE_EVERY`]
/// comes at any time up to the horizon. Both numbers affect only how soon a run finds a bug.
const CRASH_STEPS_MAX: u32 = 1024;
const LATE_EVERY: u32 = 8;

/// A liveness property to measure.
pub struct Target {
    pub name: &'static str,
    pub expected: bool,
    pub has_trigger: bool,
    pub has_client: bool,
    /// The sets of actors that may be down.
    pub downs: Vec<Vec<Id>>,
    /// Whether the property demands tolerance of crashes, but names no actor.
    pub tolerates_nobody: bool,
    /// `(p, t)` requires `p` percent of the runs to reach the goal within time `t`.
    pub quantiles: Vec<(f64, Duration)>,
    /// The time within which every run must reach the goal.
    pub deadline: Option<Duration>,
    /// Whether the property has a deadline that applies only without delays.
    pub skips_deadline: bool,
}

impl Sampled {
    /// Prepares to sample `model`, with the state and step properties among `names`.
    pub fn new(model: &Synchrony, names: &[&str], scopes: &Scopes) -> Self {
        let mut properties = model.own.clone();
        properties.retain(|it| names.contains(&it.name) && !it.condition.is_liveness());
        Self {
            model: model.clone(),
            scopes: scopes.clone(),
            reads_network: !scopes.hide_network(&properties, false),
            properties,
        }
    }

    pub fn targets(&self) -> Vec<Target> {
        let targets = self.model.liveness.iter().map(|it| Target {
            name: it.name,
            expected: it.expected,
            has_trigger: it.trigger.is_some(),
            has_client: it.client.is_some(),
            downs: it.down.clone(),
            tolerates_nobody: it.tolerates_nobody && it.down.iter().all(Vec::is_empty),
            quantiles: it.quantiles.clone(),
            deadline: it.sampled_deadline,
            skips_deadline: it.deadline != it.sampled_deadline,
        });
        targets.collect()
    }

    /// The reason, if any, why the model cannot be sampled.
    pub fn refusal(&self) -> Option<String> {
        match &self.model.durations {
            None => Some("sampling needs durations: call `ModelCheck::with_durations`".to_owned()),
            Some(_) if self.model.init_states().is_empty() => {
                Some("the initial state is outside the bounds".to_owned())
            }
            Some(it) => it.refusal().cloned(),
        }
    }
}

/// How long a run has waited for its goal.
#[derive(Clone)]
pub struct Wait {
    /// The length of the wait, or [`Duration::MAX`] if the run is stuck.
    pub time: Duration,
    /// How long the run has certainly waited, even if it is stuck. This is [`Duration::MAX`] if the
    /// run has ended with nothing pending.
    pub least: Duration,
    /// The states that the report prints, as indexes into the run.
    pub states: std::ops::Range<usize>,
}

fn advance(world: &mut World<'_>, until: Duration, monitor: &Monitor<'_>) -> bool {
    world.may_go_on(monitor) && world.step(until)
}

impl Trial {
    /// The run stops early if `monitor` reaches a resource limit. The result is then incomplete,
    /// and the caller must discard it.
    pub fn run(
        &self,
        sampler: &Sampled,
        targets: &[Target],
        monitor: &Monitor<'_>,
    ) -> (Option<Wait>, Course) {
        let (mut random, mut course) = (Rng::with_seed(self.seed), Course::default());
        if monitor.is_cancelled() {
            return (None, course);
        }
        let model = sampler.model.sampled(self.from != Beginning::Faults);
        panics::watch();
        let result = catch_unwind(AssertUnwindSafe(|| {
            let world =
                &mut World::begin((sampler, &model), self, &mut course, random.fork(), monitor);
            let Some(own) = self.target else {
                return self.settle(world, (&[], false, true), monitor);
            };
            if self.from == Beginning::Failover {
                return self.fail_over(world, (targets, own), random, monitor);
            }
            let down = pick(&mut random, &targets[own].downs).expect("a set has been selected");
            if self.from == Beginning::Crashes {
                world.start_client(targets[own].name);
                self.crash_midway(world, down.clone(), random, monitor);
            } else {
                world.crash(down);
                world.start_client(targets[own].name);
            }
            self.settle(world, (&[own], targets[own].has_trigger, true), monitor)
        }));
        course.panic = result.as_ref().err().map(|it| panic_message(&**it));
        if let Some(message) = &course.panic {
            panics::raise_if_own(message);
        }
        (result.unwrap_or(None), course)
    }

    /// Crashes the actors one at a time. Each order of magnitude of the steps in between is equally
    /// likely, because the length of a protocol's critical phase is unknown.
    fn crash_midway(
        &self,
        world: &mut World<'_>,
        mut down: Vec<Id>,
        mut random: Rng,
        monitor: &Monitor<'_>,
    ) {
        while let Some(at) = pick(&mut random, 0..down.len()) {
            if random.u32(..LATE_EVERY) == 0 {
                let moment = self.horizon.mul_f64(random.f64());
                while advance(world, moment, monitor) {}
            } else {
                let steps_max = 1 << random.u32(..=CRASH_STEPS_MAX.ilog2());
                (0..random.u32(..=steps_max)).all(|_| advance(world, self.horizon, monitor));
            }
            world.crash(&[down.swap_remove(at)]);
        }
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
        world: &mut World<'_>,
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
            world.start_client(all[own].name);
        }
        let before = self.settle(
            world,
            (&first, first.iter().any(|it| all[*it].has_trigger), false),
            monitor,
        );
        let deadline = all[own].deadline.filter(|_| !has_late_client);
        let has_failed =
            |it: &Wait| it.time == Duration::MAX || deadline.is_some_and(|limit| it.least > limit);
        if before.as_ref().is_some_and(has_failed) {
            // The goal of this property was not due yet if the warm-up awaited others.
            return before.map(|it| Wait {
                least: if has_late_client {
                    Duration::ZERO
                } else {
                    it.least
                },
                ..it
            });
        }
        let period = world.course.longest_timer.min(self.horizon);
        let moment =
            world.course.now + Duration::from_micros(random.u64(..=period.as_micros() as u64));
        while advance(world, moment, monitor) {}
        let breaking = all[own]
            .downs
            .iter()
            .filter(|set| first.iter().any(|it| world.would_wait(*it, set)))
            .collect_vec();
        let down = pick(&mut random, breaking).or_else(|| pick(&mut random, &all[own].downs))?;
        while self.at_timeout
            && advance(world, moment + period, monitor)
            && world.course.woken.is_none_or(|it| !down.contains(&it))
        {}
        let last_healthy = world.course.states - 1;
        world.crash(down);
        if has_late_client {
            world.start_client(all[own].name);
        }
        let wait = self.settle(world, (&[own], all[own].has_trigger, true), monitor)?;
        Some(Wait {
            states: last_healthy..wait.states.end,
            ..wait
        })
    }

    /// Runs until all `goals` hold and appear to be stable. A later timeout could make a goal false
    /// again, so the goals must keep holding for as long as the longest timer seen so far (clamped
    /// to `horizon / 10..=horizon`), and for twice as long as they have held before. A measured run `is_whole`: it also lasts until the horizon.
    ///
    /// For a property "P leads to Q" (`has_trigger`), returns the longest wait from P to Q.
    /// Otherwise returns the time from this call until the goals last became true.
    fn settle(
        &self,
        world: &mut World<'_>,
        (goals, has_trigger, is_whole): (&[usize], bool, bool),
        monitor: &Monitor<'_>,
    ) -> Option<Wait> {
        let (horizon, begin) = (self.horizon, world.course.now);
        let earliest_end = if is_whole { begin + horizon } else { begin };
        let (mut since, mut entered, mut was_waiting, mut longest) =
            (begin, begin, false, None::<Wait>);
        let mut longest_hold = Duration::ZERO;
        loop {
            let is_waiting = goals.iter().any(|it| world.is_waiting[*it]);
            let Course {
                now,
                states,
                longest_timer,
                ..
            } = *world.course;
            if is_waiting && !was_waiting && !has_trigger {
                longest_hold = longest_hold.max(now - entered);
            }
            let calm = longest_timer
                .max(2 * longest_hold)
                .clamp(horizon / 10, horizon);
            if has_trigger && !was_waiting {
                since = now;
            }
            if std::mem::replace(&mut was_waiting, is_waiting) && !is_waiting {
                entered = now;
                longest = longest.filter(|it| it.time > now - since).or(Some(Wait {
                    time: now - since,
                    least: now - since,
                    states: 0..states,
                }));
            }
            let until = match is_waiting {
                true => since + horizon,
                false => earliest_end.max(entered.min(begin + horizon) + calm),
            };
            if !advance(world, until, monitor) {
                let least = match world.is_over() {
                    _ if !is_waiting => Duration::ZERO,
                    true => Duration::MAX,
                    false => world.course.now - since,
                };
                let least = longest.as_ref().map_or(least, |it| it.least.max(least));
                let is_stuck = is_waiting || world.course.is_flooded;
                return is_stuck
                    .then_some(Wait {
                        time: Duration::MAX,
                        least,
                        states: 0..states,
                    })
                    .or(longest);
            }
        }
    }
}
