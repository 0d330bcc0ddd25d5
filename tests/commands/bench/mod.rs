//! `quorate bench`: comparisons, workloads, delays, baselines, reports and existing clusters.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use quorate_test_support::quorate;
use serde_json::Value;
use tempfile::TempDir;

mod baselines;
mod comparison;
mod delays;
mod directory;
mod existing;
mod faults;
mod files;
mod honesty;
mod limits;
mod lists;
mod profiles;
mod significance;
mod workloads;

/// A directory on a disk, in which short benchmarks run.
struct Site(TempDir);

impl Site {
    fn new() -> Self {
        Self(tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap())
    }

    fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.0.path().join(name)
    }

    /// A benchmark with these flags. It has one client, unless the flags name others.
    fn command(&self, flags: &str) -> Command {
        let mut command = quorate(["bench"]);
        for (flag, value) in [("--clients", "1"), ("--seconds", "0.1"), ("--keys", "10")] {
            if !flags.contains(flag) {
                command.args([flag, value]);
            }
        }
        command.args(flags.split_whitespace()).current_dir(&self.0);
        command
    }

    /// The standard output and standard error of a benchmark that must succeed.
    #[track_caller]
    fn run(&self, flags: &str) -> (String, String) {
        let Output {
            status,
            stdout,
            stderr,
        } = self.command(flags).output().unwrap();
        let [output, errors] = [stdout, stderr].map(|it| String::from_utf8(it).unwrap());
        assert!(status.success(), "{flags}: {errors}");
        (output, errors)
    }

    #[track_caller]
    fn rows(&self, flags: &str) -> Vec<Value> {
        json_lines(&self.run(&format!("{flags} --json")).0)
    }

    /// Asserts that a benchmark fails with this status and cause before it measures anything.
    #[track_caller]
    fn refuses(&self, flags: &str, status: i32, cause: &str) {
        let output = self.command(flags).output().unwrap();
        let errors = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(status), "{flags}: {errors}");
        assert!(errors.contains(cause), "{flags}: {errors}");
        assert!(!errors.contains("measuring"), "{flags}: {errors}");
        assert!(!self.path("quorate-bench").exists());
    }
}

fn json_lines(text: &str) -> Vec<Value> {
    let lines = text.lines().map(serde_json::from_str);
    lines.collect::<Result<_, _>>().unwrap()
}

#[track_caller]
fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}
