//! `quorate bench`: chooses the clusters and the experiment, and provides a directory for them.
//!
//! The default experiment measures throughput and latency. [`rounds`] puts the load on [`local`]
//! clusters or an [`existing`] one, and yields [`results`], which [`publish`] prints and saves.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail};
use quorate_command::load::has_proc;

pub(crate) use self::arguments::Arguments;
use self::target::Target;
use super::output::{Exit, note};

mod arguments;
mod baseline;
mod cut;
mod delay;
mod existing;
mod failover;
mod kinds;
mod local;
mod message_delays;
mod plan;
mod publish;
mod replacement;
mod report;
mod results;
mod rounds;
mod rows;
mod setup;
mod snapshots;
mod summary;
mod target;

/// The number of lines of the nodes' log that are shown after a failure.
const LOG_LINES_SHOWN: usize = 100;

/// Measures, and prints the results.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    arguments.check()?;
    if let Some(file) = &arguments.config {
        let target = Target::new(existing::cluster(arguments, file)?);
        publish::check_files(arguments)?;
        rounds::run(arguments, &[target])?;
        return Ok(Exit::Done);
    }
    let (targets, directory) = (Target::all_local(arguments)?, &arguments.directory);
    if directory.exists() {
        bail!(
            "{} already exists: use another --directory",
            directory.display()
        );
    }
    if !has_proc() {
        note("quorate: CPU time and memory are not measured, because /proc is missing");
    }
    fs::create_dir_all(directory).with_context(|| format!("{}", directory.display()))?;
    let measured = run_in_directory(arguments, &targets);
    if measured.is_err() {
        show_log(&arguments.log());
    }
    fs::remove_dir_all(directory).with_context(|| format!("{}", directory.display()))?;
    measured.map(|()| Exit::Done)
}

fn run_in_directory(arguments: &Arguments, targets: &[Target]) -> Result<()> {
    publish::check_files(arguments)?;
    let cluster = &targets[0].cluster;
    match arguments {
        Arguments { cut: true, .. } => cut::run(arguments, cluster),
        Arguments { failover: true, .. } => failover::run(arguments, targets),
        Arguments {
            snapshots: true, ..
        } => snapshots::run(arguments, cluster),
        Arguments {
            replacement: true, ..
        } => replacement::run(arguments, cluster),
        _ => rounds::run(arguments, targets),
    }
}

/// Copies the end of the nodes' log to standard error.
fn show_log(log: &Path) {
    // The file does not exist if the run failed before any node was started.
    let Ok(bytes) = fs::read(log) else { return };
    let text = String::from_utf8_lossy(&bytes);
    let skipped = text.lines().count().saturating_sub(LOG_LINES_SHOWN);
    match skipped {
        0 => note("log of the nodes:"),
        _ => note(format_args!(
            "log of the nodes (last {LOG_LINES_SHOWN} lines):"
        )),
    }
    text.lines().skip(skipped).for_each(note);
}
