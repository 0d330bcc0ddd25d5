//! The checker's command line, with what only the catalogue offers: `--deep`, `--shard`,
//! `simulate --swarm`, `coverage`, `merge` and `report`.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::ArgMatches;
use quorate_checker::cli::session::{Session, worst};
use quorate_checker::cli::{self, CommandLine, arguments, interrupt};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;

mod cells;
mod check;
mod child;
mod coverage;
mod deep;
mod merge;
mod part;
mod shard;
mod simulate;
mod site;
mod swarm;
mod syntax;
#[cfg(test)]
mod tests;

use part::Part;
use shard::Work;

/// Like [`CommandLine::run`], with the catalogue's commands and flags.
pub fn run(line: &CommandLine, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    cli::exit_code(dispatch(line, arguments.into_iter().collect()))
}

fn dispatch(line: &CommandLine, arguments: Vec<OsString>) -> Result<Outcome, UsageError> {
    let mut session = Session::parse(line, syntax::command(line), arguments);
    deep::refuse_misplaced(&session.matches)?;
    arguments::refuse_misplaced(&session.syntax, &session.matches)?;
    match session.matches.subcommand() {
        None | Some(("check", _)) => check::run(&mut session),
        Some(("mutants", flags)) => mutants(&session, flags),
        Some(("simulate", flags)) => simulate::run(&session, flags),
        Some((syntax::COVERAGE, flags)) => coverage::run(line, flags, session.format),
        Some((syntax::MERGE, flags)) => merge::run(flags, session.format),
        Some((syntax::REPORT, flags)) => site::run(&session, flags),
        Some(_) => cli::dispatch(&session),
    }
}

/// Checks this shard's share of the mutants.
fn mutants(session: &Session<'_>, flags: &ArgMatches) -> Result<Outcome, UsageError> {
    interrupt::listen();
    let mut mutants = session.select_mutants(flags)?;
    let part = Part::begin(session, Work::Mutants, mutants.runnable.len() as u64);
    mutants.runnable = part.deal(mutants.runnable);
    let Some(outcomes) = session.check_mutants(mutants)? else {
        return Ok(session.interrupted());
    };
    part.end(outcomes.iter().copied());
    Ok(worst(outcomes))
}
