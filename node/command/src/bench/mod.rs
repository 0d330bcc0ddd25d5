//! `quorate bench`: chooses the clusters and the experiment, and provides a directory for them.
//!
//! The default experiment measures throughput and latency. [`rounds`] puts the load on [`local`]
//! clusters or an [`existing`] one, and yields [`results`], which [`publish`] prints and saves.

use std::fmt::Display;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use clap::error::ErrorKind;
use quorate_command::load::has_proc;

pub(crate) use self::arguments::Arguments;
use self::runner::{Interruption, Runner};
use self::scratch::Scratch;
use self::target::Target;
use crate::output::{Exit, note};

mod arguments;
mod baseline;
mod comparison;
mod delay;
mod existing;
mod failover;
mod kinds;
mod limits;
mod local;
mod message_delays;
mod partition;
mod plan;
mod probes;
mod publish;
mod recording;
mod replacement;
mod report;
mod results;
mod rounds;
mod rows;
mod runner;
mod scratch;
mod setup;
mod significance;
mod snapshots;
mod summary;
mod sweep;
mod target;
mod timeline;
mod warnings;
pub(crate) mod workload;
mod zipf;

/// The number of lines of the nodes' log that are shown after a failure.
const LOG_LINES_SHOWN: usize = 100;

/// A combination of flags that cannot be measured.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct WrongFlags(String);

/// Measures, and prints the results.
pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    limits::check(arguments).unwrap_or_else(refuse);
    arguments.check().unwrap_or_else(refuse);
    match measure(arguments) {
        Err(error) if error.is::<WrongFlags>() => refuse(error),
        measured => measured.map(|()| Exit::Done),
    }
}

fn measure(arguments: &Arguments) -> Result<()> {
    let runner = Runner::new().context("cannot handle SIGINT and SIGTERM")?;
    if let Some(file) = &arguments.config {
        let target = Target::new(arguments, existing::cluster(arguments, file)?);
        publish::check_files(arguments)?;
        let targets = Vec::from_iter(target.at_each_value_size(arguments));
        return rounds::run(arguments, &runner, &targets);
    }
    let targets = Target::all_local(arguments).unwrap_or_else(refuse);
    let scratch = Scratch::create(&arguments.directory)?;
    if !has_proc() {
        note("quorate: CPU time and memory are not measured, because /proc is missing");
    }
    let measured = run_in_directory(arguments, &runner, &targets);
    let error = measured.as_ref().err();
    let interruption = error
        .and_then(|it| it.downcast_ref::<Interruption>())
        .copied();
    if error.is_some() && interruption.is_none() {
        show_log(&arguments.log());
    }
    scratch.remove()?;
    // `--cut` reports Ctrl-C as an error, as `--config` does.
    let is_fatal = |it: &Interruption| !arguments.cut || *it == Interruption::Terminated;
    interruption
        .filter(is_fatal)
        .map(Interruption::raise)
        .transpose()?;
    measured
}

/// Ends the program as the parser does for a wrong flag.
fn refuse<T>(reason: impl Display) -> T {
    clap::Error::raw(ErrorKind::ValueValidation, format!("{reason:#}\n")).exit()
}

fn run_in_directory(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    publish::check_files(arguments)?;
    let cluster = &targets[0].cluster;
    match arguments {
        Arguments { cut: true, .. } => partition::run(arguments, runner, targets),
        Arguments { failover: true, .. } => failover::run(arguments, runner, targets),
        Arguments {
            snapshots: true, ..
        } => snapshots::run(arguments, runner, cluster),
        Arguments {
            replacement: true, ..
        } => replacement::run(arguments, runner, cluster),
        _ => rounds::run(arguments, runner, targets),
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
