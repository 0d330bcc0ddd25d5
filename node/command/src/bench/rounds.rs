//! Measures every target in every round.

use anyhow::{Context, Result};
use quorate_command::load::Sample;

use super::baseline::Baseline;
use super::comparison::Comparison;
use super::plan::Plan;
use super::probes::Probes;
use super::recording::Recording;
use super::results::Results;
use super::rows::Row;
use super::runner::Runner;
use super::setup::Setup;
use super::target::Target;
use super::{Arguments, existing, local, publish};
use crate::output::note;

/// Measures the targets, and publishes the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    let read = |file| runner.blocking(|| Baseline::read(file));
    let baseline = arguments.baseline.as_deref().map(read).transpose()?;
    let create = |file| runner.writing(file, || Recording::create(file));
    let recorder = arguments.history.as_deref().map(create).transpose()?;
    let (mut probes, mut samples) = (Probes::default(), vec![Vec::new(); targets.len()]);
    let plan = Plan {
        arguments,
        workload: &targets[0].workload,
        recorder: recorder.as_ref(),
        runner,
    };
    let measured = runner.block_on(measure(&plan, targets, &mut probes, &mut samples));
    // The history is useful even if the run has failed.
    let recorded = recorder.map_or(Ok(()), Recording::finish);
    let rows = targets.iter().zip(&samples);
    let rows = Vec::from_iter(rows.flat_map(|(target, rounds)| Row::all(target, rounds)));
    let setup = Setup::new(arguments, &targets[0].cluster, &probes);
    let results = Results {
        comparison: baseline.map(|it| Comparison::new(arguments, it, &setup, rows.len())),
        setup,
        rows,
    };
    let outcome = recorded.and(measured);
    if outcome.is_ok() {
        return publish::all(arguments, runner, &results);
    }
    if !results.rows.is_empty() {
        note("the run has ended early, so its finished measurements are shown but not saved");
        // The reason for the early end matters more than a failure to print.
        let _ = runner.blocking(|| publish::print(arguments, &results));
    }
    outcome
}

/// Each round visits all targets, so that a change in the machine's speed affects all of them.
/// `samples` has the rounds of each target, and keeps what has finished if this fails.
async fn measure(
    plan: &Plan<'_>,
    targets: &[Target],
    probes: &mut Probes,
    samples: &mut [Vec<Vec<Sample>>],
) -> Result<()> {
    let count = plan.arguments.rounds();
    for round in 1..=count {
        probes.measure(plan.arguments)?;
        if count > 1 {
            note(format_args!("round {round} of {count}"));
        }
        for (target, rounds) in targets.iter().zip(&mut *samples) {
            let plan = &Plan {
                workload: &target.workload,
                ..*plan
            };
            let mut finished = Vec::new();
            let measured = match plan.arguments.config {
                Some(_) => existing::measure(plan, target, &mut finished).await,
                None => {
                    let local = local::measure(plan, target, &mut finished);
                    plan.runner.until_signal(local).await
                }
            };
            rounds.push(finished);
            match targets.len() {
                1 => measured?,
                _ => measured.context(target.label())?,
            }
        }
    }
    Ok(())
}
