//! The command line of `cargo actors`, and of a user's [`Variant`].
//!
//! This module is public for the program `quorate-actors`, and may change in any release.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::ArgMatches;
use quorate_checker::cli::{Format, exit_code};
use quorate_checker::entry::UsageError;
use quorate_checker::explorer::{Front, Launch};
use quorate_checker::report::Outcome;

use crate::selection::Model;

mod arguments;
mod check;
mod diagram;
mod disks;
mod examples;
mod explore;
mod help;
mod mutants;
mod notation;
mod order;
mod report;
mod sample;
mod simulate;
mod spawn;
mod summary;
mod variant;

use arguments::{Arguments, Command};
pub use variant::Variant;

/// The command that runs this program again. If `CARGO_PKG_NAME` names this package at run time,
/// then Cargo has started `quorate-actors`.
fn name() -> String {
    const PACKAGE: &str = env!("CARGO_PKG_NAME");
    let path = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    if path.file_stem().is_none_or(|stem| stem != PACKAGE) {
        let path = path.to_string_lossy();
        return shlex::try_quote(&path)
            .expect("an argument has no NUL")
            .into_owned();
    }
    match std::env::var_os("CARGO_PKG_NAME") {
        Some(package) if package == PACKAGE => "cargo actors".to_owned(),
        _ => PACKAGE.to_owned(),
    }
}

/// The command line that a link of the Explorer names. `flags` are those that shape the model.
fn launch(model: &Model, flags: &[String]) -> Launch {
    let program = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    let program = program.file_stem().unwrap_or_default().to_string_lossy();
    let mut words = vec![model.names().command];
    words.extend(flags.iter().map(String::as_str));
    Launch {
        command: format!("{} explore", name()),
        size: words.join(" "),
        variant: model.rules().map(|_| program.into_owned()),
    }
}

/// Runs `cargo actors`.
pub fn main() -> ExitCode {
    let parser = arguments::parser();
    let words = order::with_model_first(&parser, std::env::args_os().collect());
    parse_and_run(parser, words, None)
}

fn parse_and_run(
    parser: clap::Command,
    words: Vec<OsString>,
    variant: Option<&Variant>,
) -> ExitCode {
    let parsed = parser.try_get_matches_from(words).and_then(|matches| {
        let arguments = Arguments::of(&matches, variant.map(Variant::rules))?;
        Ok((arguments, matches))
    });
    match parsed {
        Ok((arguments, matches)) => {
            arguments::note_unused_flags(&matches);
            exit_code(run(arguments, &matches, variant).map_err(UsageError))
        }
        // Clap reports a request for help as an error too.
        Err(error) => {
            let error = arguments::with_better_tip(error);
            let is_lost = (error.print()).is_err_and(|it| it.kind() != ErrorKind::BrokenPipe);
            if is_lost || error.use_stderr() {
                ExitCode::from(2)
            } else {
                ExitCode::SUCCESS
            }
        }
    }
}

fn run(
    arguments: Arguments,
    matches: &ArgMatches,
    variant: Option<&Variant>,
) -> Result<Outcome, String> {
    let search = arguments.search;
    if search.format == Format::Json && (search.verbose || search.list) {
        return Err("--verbose and --list print text: omit --format".to_owned());
    }
    match arguments.command {
        None | Some(Command::Check { model: None, .. }) => summary::run(&search),
        Some(Command::Check {
            model: Some(model), ..
        }) => {
            if arguments::selects_one_size(matches) {
                return disks::check(model, &search, matches);
            }
            summary::of_model(&model, variant.and_then(Variant::listed), &search)
        }
        Some(Command::Explore {
            model,
            address,
            quorate,
            walk,
        }) => {
            let front = if quorate {
                Front::Model
            } else {
                Front::Stateright
            };
            explore::run(&model, walk, &address, front, &search, matches)
        }
        Some(Command::Simulate { subject, flags }) => {
            let mut job = simulate::Job::new(subject, &flags, simulate::given_flags(matches))?;
            // The walks of a log draw their own disks.
            if !job.simulation.model.is_log() {
                job.simulation.model = disks::by_default(job.simulation.model, matches);
            }
            job.run(&search)
        }
        Some(Command::Sample {
            model,
            flags,
            sync_ms,
        }) => sample::run(model, (flags, sync_ms), matches, search.format),
        Some(Command::Spawn { model, place }) => {
            spawn::run(&model, &place).map(|()| Outcome::AsExpected)
        }
        Some(Command::Mutants { model }) => {
            mutants::list(model, search.format);
            Ok(Outcome::AsExpected)
        }
    }
}
