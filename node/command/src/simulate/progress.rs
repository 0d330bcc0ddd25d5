//! The totals of all runs: as progress, after an interruption, and at the end.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{io, process, thread};

use anyhow::Result;
use quorate_simulation::{self as simulation, Event, Outcome, Plan};
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use super::report::{by_name, to_json};
use crate::atomic_file;
use crate::output::{Exit, Format, note, print_json};
use crate::runtime::single_threaded;

/// The shortest and the longest time between two lines of progress.
const INTERVAL: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(60)];
/// The real time after which a run is reported as stuck. A simulation cannot end a step that loops.
const STUCK: Duration = Duration::from_secs(60);

pub(super) struct Progress {
    format: Format,
    start: Instant,
    totals: Mutex<Totals>,
}

#[derive(Default)]
struct Totals {
    seeds: u64,
    failures: u64,
    simulated: Duration,
    events: BTreeMap<Event, u64>,
    pairs: BTreeMap<(Event, Event), u64>,
    /// The start of each unfinished run, by its description.
    running: BTreeMap<String, Instant>,
}

#[derive(Clone, Copy, Eq, PartialEq)]
enum Verdict {
    Passed,
    Failed,
    Interrupted,
}

impl Progress {
    pub(super) fn new(format: Format) -> Self {
        let totals = Totals {
            events: Event::ALL.iter().map(|event| (*event, 0)).collect(),
            ..Totals::default()
        };
        Self {
            format,
            start: Instant::now(),
            totals: Mutex::new(totals),
        }
    }

    fn totals(&self) -> MutexGuard<'_, Totals> {
        self.totals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs a plan, so that it can be named if it never ends.
    pub(super) fn run(&self, plan: &Plan) -> Outcome {
        let name = plan.to_string();
        self.totals().running.insert(name.clone(), Instant::now());
        let outcome = simulation::run(plan);
        self.totals().running.remove(&name);
        outcome
    }

    pub(super) fn add(&self, plan: &Plan, outcome: &Outcome) -> Result<()> {
        let mut totals = self.totals();
        totals.seeds += 1;
        totals.failures += u64::from(!outcome.violations.is_empty());
        totals.simulated += outcome.duration;
        for (event, count) in &outcome.events {
            *totals.events.entry(*event).or_default() += count;
        }
        for (pair, count) in &outcome.pairs {
            *totals.pairs.entry(*pair).or_default() += count;
        }
        // The output may block, and an interruption needs the lock.
        drop(totals);
        match self.format {
            Format::Json => print_json(&[to_json("run", plan, outcome)]),
            Format::Text => Ok(()),
        }
    }

    /// Prints the counters and the verdict.
    pub(super) fn finish(&self, requires_coverage: bool) -> Result<Exit> {
        let totals = self.totals();
        let unreached = totals.events.values().filter(|count| **count == 0).count();
        let shows_zeros = totals.seeds > 1 || requires_coverage;
        let mut text = String::new();
        if totals.failures == 0 {
            let rows = totals.events.iter().filter(|row| shows_zeros || *row.1 > 0);
            text.extend(rows.map(|(event, count)| format!("{count:>10}  {event}\n")));
            if unreached > 0 && shows_zeros {
                text += &format!("Counters at zero: {unreached}.\n");
            }
            let (met, all) = (totals.pairs.len(), Event::RARE.len().pow(2));
            text += &format!("Pairs of rare events that have met: {met} of {all}.\n");
        }
        match totals.failures > 0 || requires_coverage && unreached > 0 {
            true => self.conclude(&totals, Verdict::Failed, &text),
            false => self.conclude(&totals, Verdict::Passed, &text),
        }
    }

    fn conclude(&self, totals: &Totals, verdict: Verdict, counters: &str) -> Result<Exit> {
        let (word, exit) = match verdict {
            Verdict::Passed => ("Passed", Exit::Done),
            Verdict::Failed => ("FAILED", Exit::NotMet),
            Verdict::Interrupted if totals.failures > 0 => ("Interrupted", Exit::NotMet),
            Verdict::Interrupted => ("Interrupted", Exit::Failed),
        };
        let pairs = totals.pairs.iter();
        let pairs = pairs.map(|((first, second), count)| (format!("{first} then {second}"), count));
        let json = json!({
            "type": "summary",
            "passed": verdict == Verdict::Passed,
            "interrupted": verdict == Verdict::Interrupted,
            "seeds": totals.seeds,
            "failures": totals.failures,
            "simulated-seconds": totals.simulated.as_secs_f64(),
            "counters": by_name(&totals.events),
            "pairs": by_name(&pairs.collect()),
        });
        let text = format!("{counters}{word}: {}.", self.summary(totals));
        self.format.print(text, json)?;
        Ok(exit)
    }

    fn summary(&self, totals: &Totals) -> String {
        let mut text = format!(
            "{} {}, {} failed, {} s simulated in {:.1} s",
            totals.seeds,
            if totals.seeds == 1 { "seed" } else { "seeds" },
            totals.failures,
            totals.simulated.as_secs(),
            self.start.elapsed().as_secs_f64()
        );
        for (plan, start) in totals.running.iter().filter(|it| it.1.elapsed() > STUCK) {
            text += &format!("; {plan} has run for {} s", start.elapsed().as_secs());
        }
        text
    }
}

/// Starts a thread that shows the progress. On SIGINT or SIGTERM, it prints the totals and ends the
/// process, because the other threads may be stuck.
pub(super) fn watch(progress: Arc<Progress>) -> io::Result<()> {
    let runtime = single_threaded()?;
    let [interrupt, terminate] =
        runtime.block_on(async { [SignalKind::interrupt(), SignalKind::terminate()].map(signal) });
    let (mut interrupt, mut terminate) = (interrupt?, terminate?);
    let watch = async move {
        loop {
            let interval = (progress.start.elapsed() / 4).clamp(INTERVAL[0], INTERVAL[1]);
            tokio::select! {
                () = sleep(interval) => note(progress.summary(&progress.totals())),
                _ = interrupt.recv() => break,
                _ = terminate.recv() => break,
            }
        }
        let _no_new_files = atomic_file::abandon_all();
        // The output may be a pipe that nothing reads.
        let _ = thread::Builder::new().spawn(|| {
            thread::sleep(Duration::from_millis(500));
            process::exit(Exit::Failed as i32)
        });
        let exit = progress.conclude(&progress.totals(), Verdict::Interrupted, "");
        process::exit(exit.unwrap_or(Exit::Failed) as i32)
    };
    let thread = thread::Builder::new().spawn(move || runtime.block_on(watch));
    thread.map(drop)
}
