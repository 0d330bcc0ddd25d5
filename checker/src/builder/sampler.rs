//! Executes random runs in parallel, and collects their results in seed order.

use std::collections::BTreeMap;
use std::time::Duration;

use itertools::Itertools;
use quorate_engine::check::ErasedCheck;
use stateright::actor::Id;

use crate::reports::report::RunReport;
use crate::reports::samples::{Distribution, SampleReport, Sampling};
use crate::search::Settings;
use crate::search::actors::{Beginning, DELIVERIES_END, Sampled, Target, Trial, Wait, kind};
use crate::search::erased::ErasedState;
use crate::search::monitor::Monitor;
use crate::search::parallel::map_chunks;

const BATCH: usize = 128;
/// The report prints at most this many states of the slowest run.
const SHOWN_MAX: usize = 300;

pub struct Collector<'a> {
    pub check: &'a ErasedCheck,
    pub sampler: &'a Sampled,
    pub settings: &'a Sampling,
    pub targets: Vec<Target>,
    pub monitor: Monitor<'a>,
    pub report: SampleReport,
    /// Whether each kind of timer has fired in each actor. Timers that may outlast the horizon
    /// count as kinds of their own.
    pub timers: BTreeMap<(String, bool), BTreeMap<Id, bool>>,
}

impl Collector<'_> {
    /// Measures the `selected` targets. If each of them has a client, further runs check safety
    /// without one.
    pub fn collect(mut self, selected: Vec<usize>) -> SampleReport {
        let lacks_plain_runs = selected.iter().all(|it| self.targets[*it].has_client);
        let mut all = selected
            .into_iter()
            .map(Some)
            .chain(lacks_plain_runs.then_some(None));
        self.report.stopped = all.try_for_each(|it| self.measure(it)).err();
        self.report.seconds = self.monitor.elapsed().as_secs_f64();
        let unseen = (self.report.observations.iter())
            .filter(|it| !it.expected && !it.is_witness && it.seed.is_none());
        (self.report.unchecked).extend(unseen.map(|it| format!("that “{}” fails", it.property)));
        for ((timer, is_long), actors) in self.timers {
            let idle = actors.into_iter().filter(|it| !it.1);
            let names = idle
                .map(|it| &self.report.recording.names[usize::from(it.0)])
                .join(", ");
            let why = if is_long {
                " (longer than the horizon)"
            } else {
                ""
            };
            (self.report.never_fired)
                .extend((!names.is_empty()).then(|| format!("{timer} of {names}{why}")));
        }
        self.report
    }

    /// Measures how long random runs take to satisfy the liveness property `target`. If `target` is
    /// `None`, only safety is checked. An error says why the sampling stopped early.
    fn measure(&mut self, target: Option<usize>) -> Result<(), String> {
        let (settings, down) = (
            self.settings,
            target.map_or(0, |it| self.targets[it].downs[0].len()),
        );
        let ways = [
            (Beginning::Start, true),
            (
                Beginning::Faults,
                !self.check.is_timed_from_start() && !self.check.has_ages(),
            ),
            (Beginning::Failover, down > 0),
            (
                Beginning::Crashes,
                down > 0 && self.check.is_timed_from_start(),
            ),
        ];
        let ways = ways
            .into_iter()
            .filter(|it| settings.from.contains(&it.0) || settings.from.is_empty() && it.1);
        let (name, mut all) = (
            target.map_or(DELIVERIES_END, |it| self.targets[it].name),
            Vec::new(),
        );
        for (from, _) in ways {
            let mut trial = Trial {
                delays: settings.delays.clone().into_inner().into(),
                horizon: settings.horizon,
                at_timeout: settings.at_timeout,
                target,
                from,
                seed: 0,
                is_open: Vec::new(),
                recorded: 0..0,
            };
            let waits = self.run_all(&mut trial)?;
            let declared = target.map(|it| &self.targets[it]);
            let mut own = Distribution::new(
                (name, from, down),
                waits.iter().map(|it| it.1.time).collect(),
                declared.map_or(&[], |it| &it.quantiles),
            );
            if let Some(declared) = declared.filter(|it| it.expected) {
                let exceeding = |limit| waits.iter().filter(|it| it.1.least > limit).count();
                own.dead_ends = waits
                    .iter()
                    .filter(|it| it.1.least == Duration::MAX)
                    .count();
                (own.deadline, own.late) =
                    (declared.deadline, declared.deadline.map_or(0, exceeding));
            }
            let mut end = 0;
            if let Some((seed, Wait { states, .. })) = waits
                .into_iter()
                .rev()
                .max_by_key(|it| (it.1.least, it.1.time))
            {
                end = states.end;
                (own.slowest_seed, trial.seed, trial.recorded) = (
                    Some(seed),
                    seed,
                    states.start..states.end.min(states.start + SHOWN_MAX),
                );
            }
            all.push((own, trial, end));
        }
        // Omit a starting scenario, such as a failover, from the report if none of its runs had to
        // wait. For a liveness property, do so only if another scenario remains and the user did
        // not choose the scenarios with `--from`.
        if target.is_none() || settings.from.is_empty() && all.iter().any(|it| it.0.runs > 0) {
            all.retain(|it| it.0.runs > 0);
        }
        if let Some((own, trial, end)) = all
            .iter_mut()
            .filter(|it| it.0.runs > 0)
            .max_by_key(|it| (it.0.dead_ends > 0, it.0.times.last().copied()))
        {
            let title = format!(
                "the slowest sampled run of “{name}”: {}, seed {}",
                own.beginning(),
                trial.seed
            );
            own.slowest = self.record(trial, title.leak(), false).map(|it| it.0);
            if own.stuck + own.late > 0 {
                own.reason = self.describe_wait(name, trial, *end);
            }
        }
        self.report.unmeasured.retain(|it| *it != name);
        self.report
            .distributions
            .extend(all.into_iter().map(|it| it.0));
        Ok(())
    }

    /// The user's description of the goal `name`, in the latest of a run's first `end` states that
    /// has one. A late run may have reached its goal in its very last state.
    fn describe_wait(&self, name: &str, trial: &Trial, end: usize) -> Vec<String> {
        if self.check.scopes.descriptions.iter().all(|it| it.0 != name) {
            return Vec::new();
        }
        let trial = Trial {
            recorded: end.saturating_sub(2)..end,
            ..trial.clone()
        };
        let settings = Settings::default();
        let (_, course) = trial.run(self.sampler, &self.targets, &Monitor::start(&settings));
        let states = course
            .moments
            .into_iter()
            .rev()
            .map(|it| ErasedState::new(it.state));
        let mut described = states.map(|state| self.check.describe_violation(name, &state));
        described.find(|it| !it.is_empty()).unwrap_or_default()
    }

    /// Records the shortest example or counterexample of each property. Each item of `found` is
    /// `(run length, seed, property index)`.
    fn observe(&mut self, trial: &Trial, found: Vec<(usize, u64, usize)>) {
        for (states, seed, index) in found.into_iter().sorted().unique_by(|it| it.2) {
            let it = &mut self.report.observations[index];
            it.seed = Some(seed);
            if it.expected != it.is_witness {
                let (name, trial) = (
                    it.property,
                    Trial {
                        seed,
                        recorded: 0..states,
                        ..trial.clone()
                    },
                );
                let (run, last) = self
                    .record(&trial, name, true)
                    .expect("the run has a state");
                let it = &mut self.report.observations[index];
                it.counterexample = Some(run);
                it.reason = self.check.describe_violation(name, &last);
                it.reason
                    .extend(self.check.blame(name, &last, &self.report.recording.names));
            }
        }
    }

    /// Repeats a run, and returns it with its last state. `None` if it panics before its first
    /// state.
    fn record(
        &mut self,
        trial: &Trial,
        title: &'static str,
        is_violation: bool,
    ) -> Option<(RunReport, ErasedState)> {
        let (_, course) = trial.run(
            self.sampler,
            &self.targets,
            &Monitor::start(&Settings::default()),
        );
        let last = ErasedState::new(course.moments.last()?.state.clone());
        Some((
            self.report
                .recording
                .add(title, is_violation, &course.moments),
            last,
        ))
    }

    /// Simulates one run per seed. Returns `(seed, wait)` for each run that waited for its goal.
    fn run_all(&mut self, trial: &mut Trial) -> Result<Vec<(u64, Wait)>, String> {
        let seeds = Vec::from_iter(
            (0..self.settings.runs).map(|it| self.settings.seed.wrapping_add(it.into())),
        );
        let (mut threads, mut waits) = (vec![(); self.monitor.settings.threads], Vec::new());
        for batch in seeds.chunks(BATCH) {
            trial.is_open = self
                .report
                .observations
                .iter()
                .map(|it| it.seed.is_none())
                .collect();
            let with_seed = |seed| Trial {
                seed,
                ..trial.clone()
            };
            let results = map_chunks(&mut threads, (batch, 1), |(), seed| {
                let (wait, it) = with_seed(seed[0]).run(self.sampler, &self.targets, &self.monitor);
                (wait, it.witnessed, it.panic, it.timers, it.unchecked)
            });
            let (mut found, mut panic) = (Vec::new(), None);
            for (&seed, (wait, witnessed, message, timers, unchecked)) in batch.iter().zip(results)
            {
                for text in unchecked {
                    if !self.report.unchecked.iter().any(|known| known == text) {
                        self.report.unchecked.push(text.to_owned());
                    }
                }
                waits.extend(wait.map(|it| (seed, it)));
                found.extend(witnessed.iter().map(|it| (it.1, seed, it.0)));
                panic = panic.or(message.map(|it| (it, seed)));
                for ((actor, timer, is_long), has_fired) in timers {
                    let actors = self.timers.entry((kind(&timer), is_long)).or_default();
                    *actors.entry(actor).or_default() |= has_fired;
                }
            }
            self.observe(trial, found);
            if let Some((message, seed)) = panic {
                let trial = Trial {
                    recorded: 0..usize::MAX,
                    ..with_seed(seed)
                };
                self.report.panic = Some(format!("{message} (seed {seed})"));
                self.report.panic_run = self
                    .record(&trial, "the model does not panic", true)
                    .map(|it| it.0);
                return Err("when the model panicked".to_owned());
            }
            self.monitor
                .limit(0, 0)
                .and_then(|it| it.stopped())
                .or_else(|| self.sampler.refusal())
                .map_or(Ok(()), Err)?;
        }
        Ok(waits)
    }
}
