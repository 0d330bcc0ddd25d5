//! Swarm testing: takes many random walks through a model. Each walk enables a random subset of the
//! model's features.

use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;

use fastrand::Rng;
use itertools::Itertools;

use super::FeatureFiles;
use quorate_checker::entry::{Entry, UsageError, parsed_flags};
use quorate_checker::instances::DEFAULT;
use quorate_checker::report::{Outcome, PropertyReport, Report, Seeds, Stop};
use quorate_checker::{End, MemoryLimit, Settings, Walks};

/// One report sums up all the random walks. This is the value of its `instance` field.
pub const NAME: &str = "swarm";

/// Randomly chooses the model's command-line flags for one walk. `declaration` lists the flags to
/// choose from, in the format of [`FeatureFiles::swarm`].
fn flags(declaration: &str, seed: u64) -> String {
    // The walk uses the same seed to choose its steps. Fork the generator, so that the choice of
    // flags is not correlated with the choice of steps.
    let mut random = Rng::with_seed(seed).fork();
    let mut values = BTreeMap::new();
    for (kind, flags) in declaration.lines().filter_map(|line| line.split_once(": ")) {
        let chosen = match kind {
            "always" => Some(flags),
            // Draw a `u32`, because a `usize` would give different numbers on 32-bit machines.
            "sometimes" if random.bool() => {
                let options = flags.split('|').collect_vec();
                Some(options[random.u32(..options.len() as u32) as usize])
            }
            _ => None,
        };
        values.extend(
            chosen
                .unwrap_or_default()
                .split_whitespace()
                .tuples::<(_, _)>(),
        );
    }
    values
        .iter()
        .map(|(flag, value)| format!("{flag} {value}"))
        .join(" ")
}

/// Runs random walks, each with a random subset of features. The report describes the first
/// failed walk. If none fails, it gives totals for all walks.
///
/// # Errors
///
/// If the model does not declare a swarm, or a walk's flags are invalid.
pub fn run(entry: &dyn Entry, walks: Walks, settings: &Settings<'_>) -> Result<Report, UsageError> {
    if FeatureFiles::of(entry).swarm.is_empty() {
        return Err(UsageError(format!(
            "{} has no swarm: omit --swarm",
            entry.name()
        )));
    }
    let swarm = Swarm {
        entry,
        settings,
        steps: walks.steps,
        next: AtomicU64::new(0),
        count: walks.count,
        is_over: AtomicBool::new(false),
        memory: MemoryLimit::starting_now(settings.memory_max),
        start: Instant::now(),
    };
    let parts: Vec<_> = std::thread::scope(|scope| {
        let workers = (0..settings.threads.max(1)).map(|_| scope.spawn(|| swarm.work()));
        let workers = workers.collect_vec().into_iter();
        workers
            .map(|worker| worker.join().unwrap_or_else(|panic| resume_unwind(panic)))
            .collect()
    });
    let mut taken: Vec<(u64, Report)> = parts.into_iter().flatten_ok().try_collect()?;
    taken.sort_by_key(|(offset, _)| *offset);
    if let Some(failed) = taken.iter().position(|(_, report)| is_failure(report)) {
        let (offset, mut report) = taken.swap_remove(failed);
        report.seeds = Seeds::of(settings.first_seed, offset + 1);
        return Ok(report);
    }
    let count = taken.len() as u64;
    let end = swarm.limit().unwrap_or(End::Walks(count));
    let counted = events(entry).map(|name| (name, walks_with(name, &taken)));
    let counted = counted.collect_vec();
    let sum = taken.into_iter().map(|(_, report)| report).reduce(added);
    let mut report = sum.expect("the first walk is always taken");
    report.instance = NAME.to_owned();
    report.parameters = serde_json::json!({});
    report.stopped = Some(Stop::Search(end));
    report.seconds = swarm.start.elapsed().as_secs_f64();
    report.seeds = Seeds::of(settings.first_seed, count);
    for (name, walks) in counted {
        report.properties.retain(|it| it.name != name);
        let mut verdict = PropertyReport::new(name, "sometimes", (walks > 0).then_some(true));
        verdict.reason = vec![format!("Reached in {walks} of {count} walks")];
        report.properties.push(verdict);
    }
    report.present(&entry.presentation());
    Ok(report)
}

/// The names of the reachability properties that the swarm lists. Each of them should be
/// satisfied by at least one random walk.
pub fn events(entry: &dyn Entry) -> impl Iterator<Item = &'static str> + use<> {
    (FeatureFiles::of(entry).swarm.lines()).filter_map(|line| line.strip_prefix("reaches: "))
}

fn walks_with(event: &str, taken: &[(u64, Report)]) -> usize {
    let verdicts = taken.iter().flat_map(|(_, report)| &report.properties);
    (verdicts.filter(|it| it.name == event && it.holds == Some(true))).count()
}

fn is_failure(report: &Report) -> bool {
    report.outcome() == Outcome::NotAsExpected
}

fn added(mut sum: Report, report: Report) -> Report {
    sum.states.unique += report.states.unique;
    sum.states.generated += report.states.generated;
    sum.states.depth = sum.states.depth.max(report.states.depth);
    for property in report.properties {
        match sum
            .properties
            .iter_mut()
            .find(|known| known.name == property.name)
        {
            Some(known) if known.holds.is_none() => *known = property,
            Some(_) => {}
            None => sum.properties.push(property),
        }
    }
    sum
}

/// The state that the walking threads share. The next seed is `settings.first_seed + next`.
struct Swarm<'a> {
    entry: &'a dyn Entry,
    settings: &'a Settings<'a>,
    steps: usize,
    next: AtomicU64,
    count: u64,
    is_over: AtomicBool,
    /// One limit covers the whole swarm, because interned values stay in memory after a walk ends.
    memory: MemoryLimit,
    start: Instant,
}

impl Swarm<'_> {
    fn limit(&self) -> Option<End> {
        self.settings
            .interrupt_or_timeout(self.start)
            .or_else(|| self.memory.is_exceeded(0).then_some(End::Memory))
    }

    fn work(&self) -> Result<Vec<(u64, Report)>, UsageError> {
        let mut taken = Vec::new();
        // A thread that has taken a seed always runs that seed's walk, even if `is_over` is set in
        // the meantime. This leaves no gaps in the range of tested seeds.
        while !self.is_over.load(Ordering::Relaxed) {
            let offset = self.next.fetch_add(1, Ordering::Relaxed);
            if offset >= self.count {
                break;
            }
            let report = self.walk(self.settings.first_seed + offset)?;
            if is_failure(&report) || self.limit().is_some() {
                self.is_over.store(true, Ordering::Relaxed);
            }
            taken.push((offset, report));
        }
        Ok(taken)
    }

    fn walk(&self, seed: u64) -> Result<Report, UsageError> {
        let mut settings = self.settings.clone();
        settings.started = Some(self.start);
        let (count, steps) = (1, self.steps);
        settings.walks = Some(Walks { count, steps });
        (settings.threads, settings.progress) = (1, None);
        settings.first_seed = seed;
        let flags = parsed_flags(self.entry, &flags(FeatureFiles::of(self.entry).swarm, seed))?;
        self.entry.check(DEFAULT, &flags, &settings)
    }
}
