//! Checks a machine without a log, on every short sequence of commands.

use std::iter::repeat_n;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread::sleep;
use std::time::Duration;

use itertools::Itertools;

use super::MachineCheck;
use super::fault::{Counterexample, Fault, show};
use super::outcome::Outcome;
use crate::service::Machine;

/// Two hash maps with the same two keys agree on their order half of the time. This many further
/// copies all agree with the first in one of 65,536 runs.
const COPIES: usize = 16;

/// The last copy is built this much later, so that a clock in seconds has changed.
const CLOCK_TICK: Duration = Duration::from_secs(1);

pub(super) fn check<M: Machine>(check: &MachineCheck<M>) -> Result<(), Counterexample> {
    let mut outcomes = Vec::new();
    for commands in sequences(check) {
        let first = blame(&commands, || check_sequence::<M>(&commands, &check.queries))?;
        outcomes.push(first);
    }
    sleep(CLOCK_TICK);
    for (commands, first) in sequences(check).zip(outcomes) {
        blame(&commands, || {
            let late = Outcome::of(&commands, &check.queries);
            first.compare(&late).map_err(Fault::Nondeterministic)
        })?;
    }
    Ok(())
}

/// The shortest come first. Sequences that lead to equal states are not merged, because the
/// machine's `Eq` may ignore a field.
fn sequences<M: Machine>(check: &MachineCheck<M>) -> impl Iterator<Item = Vec<&M::Command>> {
    let commands = &check.commands;
    let short = (0..=check.depth)
        .flat_map(|length| repeat_n(commands.iter(), length).multi_cartesian_product());
    let listed = (check.depth..commands.len()).map(|last| commands[..=last].iter().collect());
    short.chain(listed)
}

fn check_sequence<'a, M: Machine>(
    commands: &[&M::Command],
    queries: &'a [M::Query],
) -> Result<Outcome<'a, M>, Fault> {
    let first = Outcome::of(commands, queries);
    // This is built before the other copies and judged after them, so that a clock's tick is not
    // blamed on the snapshot.
    let restored = Outcome::with_restarts(commands, queries);
    let copies = Vec::from_iter((0..COPIES).map(|_| Outcome::of(commands, queries)));
    for copy in &copies {
        first.compare(copy).map_err(Fault::Nondeterministic)?;
    }
    first.check_codec(commands.last().copied())?;
    first
        .compare(&restored?)
        .map_err(Fault::RestoredDifferently)?;
    for copy in &copies {
        copy.check_snapshot()?;
    }
    Ok(first)
}

/// Adds the commands to a fault or a panic of `run`.
fn blame<T>(
    commands: &[impl std::fmt::Debug],
    run: impl FnOnce() -> Result<T, Fault>,
) -> Result<T, Counterexample> {
    let result = catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|panic| {
        let formatted = panic.downcast_ref::<String>().map(String::as_str);
        let message = formatted.or(panic.downcast_ref::<&str>().copied());
        Err(Fault::Panicked(
            message.unwrap_or("there is no message").to_owned(),
        ))
    });
    result.map_err(|fault| Counterexample {
        fault,
        commands: commands.iter().map(show).collect(),
    })
}
