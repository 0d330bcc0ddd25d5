//! Executes random runs in parallel, and collects their results in seed order.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use itertools::Itertools;

use crate::cli::{interrupt, named_by};
use crate::reports::report::RunReport;
use crate::reports::samples::{Distribution, SampleReport, Sampling};
use crate::search::Settings;
use crate::search::actors::{Beginning, DELIVERIES_END, Sampler, Target, Trial, Wait};
use crate::search::explore::panic_message;
use crate::search::monitor::Monitor;
use crate::search::subsumption::map_chunks;

const BATCH: usize = 128;
/// The report prints at most this many states of the slowest run.
const SHOWN_MAX: usize = 300;

/// Returns the indices in `targets` of the liveness properties to measure.
///
/// Also filters each selected property's `downs`, the sets of actors that may be down together.
/// Only the sets of size `settings.down` remain, or by default only the largest sets.
fn select(targets: &mut [Target], settings: &Sampling) -> Result<Vec<usize>, String> {
    let (known, mut names) = (
        Vec::from_iter(targets.iter().map(|it| (it.name, it.name))),
        Vec::new(),
    );
    for text in &settings.property {
        let unknown = || {
            format!(
                "no liveness property is named {text:?}; the model has {:?}",
                known.iter().map(|it| it.0).collect_vec()
            )
        };
        names.extend(named_by(text, &known).ok_or_else(unknown)?);
    }
    let selected = targets
        .iter()
        .positions(|it| names.contains(&it.name) || names.is_empty() && it.expected)
        .collect_vec();
    for index in &selected {
        let Target {
            name,
            downs,
            quantile,
            ..
        } = &mut targets[*index];
        if settings.within.or(quantile.map(|it| it.1)) > Some(settings.horizon) {
            return Err(format!(
                "the time demanded of {name:?} exceeds the horizon: raise --horizon-ms"
            ));
        }
        let count = settings
            .down
            .or(downs.iter().map(Vec::len).max())
            .unwrap_or(0);
        downs.retain(|it| it.len() == count);
        if downs.is_empty() {
            return Err(format!(
                "{name:?} tolerates no set of {count} actors that are down"
            ));
        }
    }
    Ok(selected)
}

pub fn collect(
    sampler: &dyn Sampler,
    settings: &Sampling,
    report: SampleReport,
) -> Result<SampleReport, String> {
    sampler.refusal().map_or(Ok(()), Err)?;
    if settings.delays.is_empty() || settings.runs == 0 || settings.horizon.is_zero() {
        return Err("the delays must go from the least to the longest, and the runs and the horizon must be positive".to_owned());
    }
    if sampler.is_timed_from_start() && settings.from.contains(&Beginning::Faults) {
        return Err("a model that is timed from its start has no walk with faults".to_owned());
    }
    let (mut targets, mut limits) = (sampler.targets(), Settings::default());
    let selected = select(&mut targets, settings)?;
    limits.options.interrupt = Some(&interrupt::FLAG);
    limits.options.time_max = settings.time.map(|it| Duration::from_secs(it.get()));
    limits.options.threads = settings
        .threads
        .map_or(limits.options.threads, |it| it.get().into());
    let mut collector = Collector {
        sampler,
        settings,
        targets,
        monitor: Monitor::start(&limits),
        report,
    };
    let mut all = selected.into_iter().map(Some).pad_using(1, |_| None);
    collector.report.stopped = all.try_for_each(|it| collector.measure(it)).err();
    collector.report.seconds = collector.monitor.elapsed().as_secs_f64();
    sampler.refusal().map_or(Ok(collector.report), Err)
}

struct Collector<'a> {
    sampler: &'a dyn Sampler,
    settings: &'a Sampling,
    targets: Vec<Target>,
    monitor: Monitor<'a>,
    report: SampleReport,
}

impl Collector<'_> {
    /// Measures how long random runs take to satisfy the liveness property `target`. If `target` is
    /// `None`, only safety is checked. An error says why the sampling stopped early.
    fn measure(&mut self, target: Option<usize>) -> Result<(), String> {
        let (settings, down) = (
            self.settings,
            target.map_or(0, |it| self.targets[it].downs[0].len()),
        );
        let ways = [
            (Beginning::Start, true),
            (Beginning::Faults, !self.sampler.is_timed_from_start()),
            (Beginning::Failover, down > 0),
        ];
        let ways = ways
            .into_iter()
            .filter(|it| settings.from.contains(&it.0) || settings.from.is_empty() && it.1);
        let (name, quantile) = target.map_or((DELIVERIES_END, None), |it| {
            (self.targets[it].name, self.targets[it].quantile)
        });
        let (demand, mut all) = (
            settings
                .within
                .map(|it| (settings.percent, it))
                .or(quantile),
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
                is_whole: target.is_none(),
                is_open: Vec::new(),
                recorded: 0..0,
            };
            let waits = self.run_all(&mut trial)?;
            let mut own = Distribution::new(
                (name, from, down),
                waits.iter().map(|it| it.1.time).collect(),
                demand,
            );
            if let Some((seed, Wait { states, .. })) =
                waits.into_iter().rev().max_by_key(|it| it.1.time)
            {
                (own.slowest_seed, trial.seed, trial.recorded) = (
                    Some(seed),
                    seed,
                    states.start..states.end.min(states.start + SHOWN_MAX),
                );
            }
            all.push((own, trial));
        }
        // Omit a starting scenario, such as a failover, from the report if none of its runs had to
        // wait. For a liveness property, do so only if another scenario remains and the user did
        // not choose the scenarios with `--from`.
        if target.is_none() || settings.from.is_empty() && all.iter().any(|it| it.0.runs > 0) {
            all.retain(|it| it.0.runs > 0);
        }
        if let Some((own, trial)) = all
            .iter_mut()
            .filter(|it| it.0.runs > 0)
            .max_by_key(|it| it.0.times.last().copied())
        {
            let title = format!(
                "the slowest sampled run of “{name}”: {}, seed {}",
                own.beginning(),
                trial.seed
            );
            own.slowest = Some(self.record(trial, title.leak(), false));
        }
        self.report.unmeasured.retain(|it| *it != name);
        self.report
            .distributions
            .extend(all.into_iter().map(|it| it.0));
        Ok(())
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
                self.report.observations[index].counterexample =
                    Some(self.record(&trial, name, true));
            }
        }
    }

    fn record(&mut self, trial: &Trial, title: &'static str, is_violation: bool) -> RunReport {
        let (_, course) = trial.run(
            self.sampler,
            &self.targets,
            &Monitor::start(&Settings::default()),
        );
        self.report
            .recording
            .add(title, is_violation, &course.moments)
    }

    /// Simulates one run per seed. Returns `(seed, wait)` for each run that waited for its goal.
    ///
    /// To save time, most runs stop once the goal has held for a while, on the assumption that it
    /// will keep holding. A few runs continue to the time limit to test that assumption. If the
    /// goal becomes false again in such a run, all seeds are rerun to the time limit.
    fn run_all(&mut self, trial: &mut Trial) -> Result<Vec<(u64, Wait)>, String> {
        let seeds = Vec::from_iter(
            (0..self.settings.runs).map(|it| self.settings.seed.wrapping_add(it.into())),
        );
        let (mut threads, mut waits) =
            (vec![(); self.monitor.settings.options.threads], Vec::new());
        for batch in seeds.chunks(BATCH) {
            trial.is_open = self
                .report
                .observations
                .iter()
                .map(|it| it.seed.is_none())
                .collect();
            let results = map_chunks(&mut threads, (batch, 1), |(), seed| {
                let run = || {
                    Trial {
                        seed: seed[0],
                        ..trial.clone()
                    }
                    .run(self.sampler, &self.targets, &self.monitor)
                };
                catch_unwind(AssertUnwindSafe(run))
                    .map(|(wait, course)| (wait, course.witnessed, course.has_relapsed))
            });
            let mut found = Vec::new();
            for (&seed, result) in batch.iter().zip(results) {
                let (wait, shown, has_relapsed) = result.map_err(|it| {
                    self.report.panic = Some(format!("{} (seed {seed})", panic_message(&*it)));
                    "when the model panicked".to_owned()
                })?;
                if has_relapsed && !trial.is_whole {
                    trial.is_whole = true;
                    return self.run_all(trial);
                }
                waits.extend(wait.map(|it| (seed, it)));
                found.extend(
                    shown
                        .into_iter()
                        .map(|(index, states)| (states, seed, index)),
                );
            }
            self.observe(trial, found);
            self.monitor
                .limit(0, 0)
                .and_then(|it| it.stopped())
                .or_else(|| self.sampler.refusal())
                .map_or(Ok(()), Err)?;
        }
        Ok(waits)
    }
}
