//! A `quorate` program, which measures its own cluster with `quorate bench`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use quorate_command::load::{Measured, Sample};
use serde_json::Value;
use tokio::process::Command;

use crate::program;
use crate::workload::{Protocol, Workload};

pub const UNDER_TEST: &str = "Quorate";
pub const OLD: &str = "old Quorate";

/// The most puts between two snapshots of Raft. By default, a node takes one after 64 to 96 MiB of
/// commands, and a put of these benchmarks counts 28 bytes besides its value.
pub fn puts_per_snapshot(value_bytes: usize) -> f64 {
    f64::from(96 << 20) / (28 + value_bytes) as f64
}

pub struct Quorate {
    title: &'static str,
    program: PathBuf,
    has_tls: bool,
    has_leases: bool,
}

impl Quorate {
    /// Checks that the program runs, and prints its version.
    pub async fn find(title: &'static str, program: &Path, has_tls: bool) -> Result<Self> {
        let version = program::first_line(Command::new(program).arg("--version")).await?;
        println!("{title}: {version} ({})", program.display());
        Ok(Self {
            title,
            program: program.to_owned(),
            has_tls,
            has_leases: false,
        })
    }

    pub fn with_tls(&self) -> Self {
        Self {
            title: self.title,
            program: self.program.clone(),
            has_tls: true,
            has_leases: self.has_leases,
        }
    }

    pub fn use_leases(&mut self) {
        println!("{} reads from leases", self.title);
        self.has_leases = true;
    }

    pub fn name(&self) -> String {
        name(self.title, self.has_tls)
    }

    pub async fn measure(&self, workload: &Workload, directory: &Path) -> Result<Vec<Sample>> {
        let protocol = workload.protocol.to_possible_value();
        let protocol = protocol.expect("no variant is skipped");
        let mut flags = vec![
            format!("--protocol={}", protocol.get_name()),
            format!("--clients={}", workload.clients),
            format!("--connections={}", workload.connections),
            format!("--seconds={}", workload.put_time.as_secs_f64()),
            format!("--value-bytes={}", workload.value_bytes),
        ];
        // Releases without TLS do not know this flag.
        flags.extend(self.has_tls.then(|| "--tls".to_owned()));
        if self.has_leases {
            flags.push("--reads=lease".to_owned());
        }
        let mut rows = Vec::new();
        for row in self.bench(directory, &flags).await? {
            // Older releases do not report the longest wait.
            let longest = row["longest_milliseconds"].as_f64().unwrap_or(f64::NAN);
            let row = serde_json::from_value(row);
            let mut row: Measured = row.context("quorate bench printed an unknown kind of row")?;
            row.system = self.name();
            if workload.protocol != Protocol::Raft {
                row.work = format!("{} {}", workload.protocol.title(), row.work);
            }
            rows.push(Sample::new(row, longest));
        }
        Ok(rows)
    }

    /// The rows that `quorate bench` prints with these flags.
    pub async fn bench(&self, directory: &Path, flags: &[String]) -> Result<Vec<Value>> {
        let mut command = Command::new(&self.program);
        command.args(["bench", "--json", "--directory"]);
        command.arg(directory.join("quorate")).args(flags);
        let lines = program::output(command.env("RUST_LOG", "warn")).await?;
        let name = self.program.display();
        ensure!(!lines.is_empty(), "{name} bench printed no rows");
        let rows: Result<_, _> = lines.lines().map(serde_json::from_str).collect();
        rows.with_context(|| format!("{name} bench did not print JSON"))
    }
}

/// The name of a program's rows in the results.
pub fn name(title: &str, has_tls: bool) -> String {
    format!("{title}{}", if has_tls { ", TLS" } else { "" })
}

/// Builds `quorate` from this source, and returns its path. Cargo shows its progress.
pub async fn build() -> Result<PathBuf> {
    eprintln!("building quorate, which can take minutes; --quorate names a program instead");
    let manifest = concat!(env!("CARGO_MANIFEST_DIR"), "/../../Cargo.toml");
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // Quorate is fully optimised even if this benchmark is not.
    for setting in ["CODEGEN_UNITS", "OPT_LEVEL"] {
        command.env_remove(format!("CARGO_PROFILE_RELEASE_{setting}"));
    }
    command.args(["build", "--release", "--bin", "quorate"]);
    command.args(["--manifest-path", manifest]);
    command.arg("--message-format=json-render-diagnostics");
    let messages = program::output(&mut command).await?;
    let executable = messages.lines().find_map(|line| {
        let message: Value = serde_json::from_str(line).ok()?;
        message["executable"].as_str().map(PathBuf::from)
    });
    executable.context("cargo did not report the path of quorate")
}
