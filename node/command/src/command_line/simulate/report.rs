//! The progress and the results of simulations.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::BufWriter;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use quorate_simulation::{Event, Outcome, Plan};
use serde_json::{Value, json};

use crate::command_line::output::{Format, note, print_json};

/// The shortest and the longest time between two lines of progress.
const PROGRESS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(60)];

pub(super) struct Totals {
    format: Format,
    start: Instant,
    next_progress: Duration,
    seeds: u64,
    failures: u64,
    simulated: Duration,
    events: BTreeMap<Event, u64>,
}

impl Totals {
    pub(super) fn new(format: Format) -> Self {
        Self {
            format,
            start: Instant::now(),
            next_progress: PROGRESS[0],
            seeds: 0,
            failures: 0,
            simulated: Duration::ZERO,
            events: Event::ALL.iter().map(|event| (*event, 0)).collect(),
        }
    }

    pub(super) fn add(&mut self, plan: &Plan, outcome: &Outcome) -> Result<()> {
        self.seeds += 1;
        self.failures += u64::from(!outcome.violations.is_empty());
        self.simulated += outcome.duration;
        for (event, count) in &outcome.events {
            *self.events.entry(*event).or_default() += count;
        }
        match self.format {
            Format::Json => print_json(&[to_json("run", plan, outcome)]),
            Format::Text => Ok(()),
        }
    }

    pub(super) fn show_progress(&mut self) {
        let elapsed = self.start.elapsed();
        if elapsed >= self.next_progress {
            self.next_progress = elapsed + (elapsed / 4).clamp(PROGRESS[0], PROGRESS[1]);
            note(self.summary());
        }
    }

    fn summary(&self) -> String {
        format!(
            "{} {}, {} failed, {} s simulated in {:.1} s",
            self.seeds,
            if self.seeds == 1 { "seed" } else { "seeds" },
            self.failures,
            self.simulated.as_secs(),
            self.start.elapsed().as_secs_f64()
        )
    }

    /// Prints the counters and the verdict. Returns whether the command has passed.
    pub(super) fn finish(&self, requires_coverage: bool) -> Result<bool> {
        let unreached = self.events.values().filter(|count| **count == 0).count();
        let has_passed = self.failures == 0 && !(requires_coverage && unreached > 0);
        let shows_zeros = self.seeds > 1 || requires_coverage;
        let rows = self
            .events
            .iter()
            .filter(|(_, count)| self.failures == 0 && (shows_zeros || **count > 0));
        let mut text =
            String::from_iter(rows.map(|(event, count)| format!("{count:>10}  {event}\n")));
        text += &format!(
            "{}: {}.",
            if has_passed { "Passed" } else { "FAILED" },
            self.summary()
        );
        if self.failures == 0 && unreached > 0 && shows_zeros {
            text += &format!("\nCounters at zero: {unreached}.");
        }
        let json = json!({
            "type": "summary",
            "passed": has_passed,
            "seeds": self.seeds,
            "failures": self.failures,
            "simulated-seconds": self.simulated.as_secs_f64(),
            "counters": by_name(&self.events),
        });
        self.format.print(text, json)?;
        Ok(has_passed)
    }
}

fn by_name<T>(map: &BTreeMap<impl ToString, T>) -> BTreeMap<String, &T> {
    map.iter()
        .map(|(key, value)| (key.to_string().replace(' ', "-"), value))
        .collect()
}

fn to_json(kind: &str, plan: &Plan, outcome: &Outcome) -> Value {
    json!({
        "type": kind,
        "seed": plan.seed,
        "protocol": plan.protocol.name(),
        "faults": Vec::from_iter(plan.faults.keys()),
        "trace": format!("{:016x}", outcome.digest),
        "violations": by_name(&outcome.violations),
    })
}

pub(super) fn failure(
    plan: &Plan,
    outcome: &Outcome,
    directory: &Path,
    format: Format,
) -> Result<()> {
    let file = directory.join(format!("{}-{}.ndjson", plan.protocol.name(), plan.seed));
    let created = fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()));
    let (mut text, mut json) = (plan.report(outcome), to_json("failure", plan, outcome));
    // The failure is reported even if its history cannot be written.
    match created.and_then(|()| write_history(outcome, &file)) {
        Ok(()) => {
            text += &format!(
                "\nThe file for `cargo models history` is {}",
                file.display()
            );
            json["history"] = file.to_string_lossy().into();
        }
        Err(error) => note(format_args!("quorate: {error:#}")),
    }
    format.print(text, json)
}

pub(super) fn write_history(outcome: &Outcome, file: &Path) -> Result<()> {
    let written = File::create(file).and_then(|it| outcome.history.write(BufWriter::new(it)));
    written.with_context(|| format!("cannot write {}", file.display()))
}
