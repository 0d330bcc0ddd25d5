//! Parses the command line, runs the command, and turns its outcome into an exit status.
//!
//! The status is 0 if all verdicts are expected, 1 if any verdict is unexpected, 2 after a usage
//! error, and 3 if a search or a property is left undecided.

// The hidden modules are public for Quorate's other packages.
#![allow(missing_debug_implementations)]

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::ArgMatches;

use crate::families::entry::find;
use crate::reports::address::RunNumbers;
use crate::reports::listed::UsageError;
use crate::reports::report::Outcome;
use crate::reports::shown::Colours;
use crate::tell;

mod advice;
#[doc(hidden)]
pub mod arguments;
mod completions;
mod explore;
mod export;
#[doc(hidden)]
pub mod interrupt;
#[doc(hidden)]
pub mod lanes;
#[doc(hidden)]
pub mod layout;
mod line;
mod list;
mod liveness;
mod model_help;
#[doc(hidden)]
pub mod output;
#[doc(hidden)]
pub mod plan;
#[doc(hidden)]
pub mod printed_runs;
pub(crate) mod program;
#[doc(hidden)]
pub mod progress;
#[doc(hidden)]
pub mod sample;
mod session;
mod summary;
#[doc(hidden)]
pub mod syntax;
#[cfg(test)]
mod tests;
mod verdict;
mod violations;
mod walked;

#[doc(inline)]
pub use layout::{Table, json, paragraph, print};
pub use line::{AddedCommand, CommandLine, Format};
pub(crate) use output::failure;
use plan::Plan;
use session::Session;

const WRONG_USAGE: u8 = 2;

impl CommandLine {
    /// Runs the command line. The first argument is the program's name.
    pub fn run(&self, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
        exit_code(self.outcome(arguments.into_iter().collect()))
    }

    fn outcome(&self, arguments: Vec<OsString>) -> Result<Outcome, UsageError> {
        let syntax = syntax::command(self);
        let session = Session::parse(self, syntax, arguments);
        arguments::refuse_misplaced(&session.syntax, &session.matches)?;
        dispatch(&session)
    }
}

/// Prints a usage error, if there is one. Lost output counts as such an error.
#[doc(hidden)]
pub fn exit_code(outcome: Result<Outcome, UsageError>) -> ExitCode {
    match outcome.and_then(|outcome| layout::check_output().map(|()| outcome)) {
        Ok(outcome) => ExitCode::from(outcome.exit_code()),
        Err(error) => {
            tell!("error: {error}");
            ExitCode::from(WRONG_USAGE)
        }
    }
}

/// Runs the command that the user has given.
fn dispatch(session: &Session<'_>) -> Result<Outcome, UsageError> {
    let (line, matches, format) = (session.line, &session.matches, session.format);
    if let None | Some("check" | "mutants" | "simulate") = matches.subcommand_name() {
        interrupt::listen();
    }
    match matches.subcommand() {
        None | Some(("check", _)) => {
            let check = matches.subcommand_matches("check");
            let mut plan = Plan::of_check(line, check, &session.settings)?;
            if arguments::is_deep(matches) {
                plan.deepen()?;
            }
            session.check(&plan)
        }
        Some(("list", list)) => {
            let model = list.get_one::<String>("model");
            let model = model.map(|name| find(line.models, name)).transpose()?;
            match (model, format) {
                (Some(model), Format::Json) => list::as_json(model),
                (Some(model), Format::Table) => list::model(line, model, list.get_flag("verbose")),
                (None, Format::Json) => line.models.iter().for_each(|model| list::as_json(*model)),
                (None, Format::Table) => list::models(line),
            }
            Ok(Outcome::AsExpected)
        }
        Some(("mutants", flags)) => session.check_mutants(flags),
        Some(("simulate", simulate)) => {
            let (entry, subject, flags) = arguments::opened(line, simulate)?;
            let (walks, first_seed) = arguments::walks(flags)?;
            session.simulate(entry, subject, flags, walks, first_seed)
        }
        Some(("explore", flags)) => explore::run(line, flags, arguments::limits(matches)),
        Some(("draw", matches)) => draw(line, matches).map(|()| Outcome::AsExpected),
        Some((syntax::EXPORT, _)) if !line.adds(syntax::EXPORT) => export::run(line, matches),
        Some((syntax::COMPLETIONS, flags)) if !line.adds(syntax::COMPLETIONS) => {
            completions::run(session, flags)
        }
        Some((name, matches)) => {
            let mut added = line.commands.iter();
            let command = added.find(|command| command.command().get_name() == name);
            let command = command.expect("the parser knows the command");
            command.run(line.name, matches, format)
        }
    }
}

/// Writes a sequence diagram of a run to a file or to standard output.
fn draw(line: &CommandLine, matches: &ArgMatches) -> Result<(), UsageError> {
    let (entry, subject, flags) = arguments::opened(line, matches)?;
    let run: &RunNumbers = flags.get_one("run").expect("it is required");
    let width: u16 = *flags.get_one("width").expect("has a default");
    let colours = match flags.get_flag("light") {
        true => Colours::Light,
        false => Colours::Dark,
    };
    let parameters = arguments::parameters(matches, entry, subject, flags)?;
    let diagram = entry
        .open(subject, &parameters)?
        .exhibit
        .diagram(run, width, colours);
    let diagram = diagram.map_err(|error| UsageError(error.to_string()))?;
    let diagram =
        diagram.ok_or_else(|| UsageError("this model has no sequence diagram".to_owned()))?;
    match flags.get_one::<PathBuf>("svg") {
        None => print(&diagram),
        Some(file) => layout::write_file(file, &(diagram + "\n"))?,
    }
    Ok(())
}
