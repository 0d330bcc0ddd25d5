//! Runs a search in a child process.
//!
//! A search interns the local states of the model's nodes and never frees them. Thousands of
//! searches in one process would therefore run out of memory.

use std::process::{Command, Stdio};

use serde::Deserialize;

use quorate_checker::report::{Outcome, Stop};
use quorate_checker::{FingerprintBits, MemoryLimit, Settings};

/// The fields of the child's report that the parent needs, and how the child ended.
#[derive(Deserialize)]
pub struct Finished {
    pub states: States,
    stopped: Option<String>,
    pub properties: Vec<Verdict>,
    #[serde(skip)]
    pub json: String,
    #[serde(skip)]
    status: i32,
}

#[derive(Deserialize)]
pub struct States {
    pub unique: usize,
    pub generated: usize,
    pub depth: usize,
}

#[derive(Deserialize)]
pub struct Verdict {
    pub kind: String,
    pub holds: Option<bool>,
    #[serde(default)]
    pub reason: Vec<String>,
}

impl Finished {
    /// The child is this same program, so it words each reason for stopping alike.
    pub fn has_stopped(&self, stop: Stop) -> bool {
        self.stopped == Some(stop.to_string())
    }

    pub fn has(&self, outcome: Outcome) -> bool {
        self.status == i32::from(outcome.exit_code())
    }
}

/// Runs this executable as a single-threaded child process. Returns `None` unless the child prints
/// exactly one report.
pub fn run(arguments: &[&str], settings: &Settings<'_>) -> Option<Finished> {
    if settings.is_interrupted() {
        return None;
    }
    // Limit each child to its share of memory, because concurrent children count against the same
    // container limit.
    let memory_max = (settings.memory_max).min(MemoryLimit::share(usize::MAX, settings.threads));
    let mut command = Command::new(std::env::current_exe().ok()?);
    command
        .args(["--format=json", "--threads=1"])
        .arg(format!("--memory={}", (memory_max >> 20).max(1)))
        .args(
            settings
                .time_max
                .map(|time| format!("--time={}", time.as_secs())),
        )
        .args(
            (settings.fingerprint_bits == FingerprintBits::Bits128).then_some("--fingerprint=128"),
        )
        .args((!settings.caches_properties).then_some("--no-property-cache"))
        .args(arguments);
    let output = command
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .output()
        .ok()?;
    let json = String::from_utf8(output.stdout).ok()?;
    let report = serde_json::from_str(&json).ok()?;
    Some(Finished {
        json,
        status: output.status.code()?,
        ..report
    })
}
