//! Measures every target in every round.

use anyhow::{Context, Result, bail};
use quorate_command::load::Disk;

use super::baseline::Baseline;
use super::plan::Plan;
use super::results::Results;
use super::rows::Row;
use super::runner::Runner;
use super::setup::Setup;
use super::target::Target;
use super::{Arguments, existing, local, publish};
use crate::command_line::config::Cluster;
use crate::command_line::output::note;
use crate::command_line::recording::Recording;

/// Measures the targets, and publishes the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    let read = |file| runner.blocking(|| Baseline::read(file));
    let baseline = arguments.baseline.as_deref().map(read).transpose()?;
    let recorder = runner.blocking(|| recorder(arguments, &targets[0].cluster))?;
    let disk = arguments
        .config
        .is_none()
        .then(|| Disk::measure(&arguments.directory));
    let setup = Setup::new(arguments, &targets[0].cluster, disk.transpose()?);
    let plan = Plan {
        arguments,
        workload: arguments.workload(),
        recorder: recorder.as_ref(),
        runner,
    };
    let rows = runner.block_on(measure(&plan, targets));
    // The history is useful even if the run has failed.
    recorder.as_ref().map_or(Ok(()), Recording::finish)?;
    let results = Results {
        setup,
        rows: rows?,
        baseline,
    };
    runner.blocking(|| publish::all(arguments, &results))
}

fn recorder(arguments: &Arguments, cluster: &Cluster) -> Result<Option<Recording>> {
    let Some(file) = &arguments.history else {
        return Ok(None);
    };
    if !cluster.service().has_history() {
        bail!(
            "--history supports only keys and registers, and {} has {}",
            cluster.protocol,
            cluster.service().objects()
        );
    }
    Recording::create(file).map(Some)
}

/// Each round visits all targets, so that a change in the machine's speed affects all of them.
async fn measure(plan: &Plan<'_>, targets: &[Target]) -> Result<Vec<Row>> {
    let count = plan.arguments.rounds();
    let mut samples = vec![Vec::new(); targets.len()];
    for round in 1..=count {
        if count > 1 {
            note(format_args!("round {round} of {count}"));
        }
        for (target, samples) in targets.iter().zip(&mut samples) {
            let measured = match plan.arguments.config {
                Some(_) => existing::measure(plan, target).await,
                None => plan.runner.until_signal(local::measure(plan, target)).await,
            };
            samples.push(match targets.len() {
                1 => measured?,
                _ => measured.context(target.label())?,
            });
        }
    }
    let rows = targets.iter().zip(&samples);
    Ok(rows
        .flat_map(|(target, rounds)| Row::all(target, rounds))
        .collect())
}
