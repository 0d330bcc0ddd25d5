//! Parses the command line, runs the command, and turns its outcome into an exit status.
//!
//! The status is 0 if all verdicts are expected, 1 if any verdict is unexpected, 2 after a usage
//! error, and 3 if a search or a property is left undecided.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::ArgMatches;

use crate::families::entry::find;
use crate::reports::address::RunNumbers;
use crate::reports::listed::UsageError;
use crate::reports::report::Outcome;
use crate::reports::shown::Colours;
use crate::search::Engine;

mod advice;
mod arguments;
mod cells;
mod child;
mod completions;
mod coverage;
mod explore;
mod export;
#[doc(hidden)]
pub mod interrupt;
mod lanes;
pub(crate) mod layout;
mod line;
mod list;
mod liveness;
mod merge;
mod model_help;
mod output;
mod part;
mod plan;
#[doc(hidden)]
pub mod printed_runs;
#[doc(hidden)]
pub mod program;
mod progress;
#[doc(hidden)]
pub mod sample;
mod session;
mod shard;
mod site;
mod summary;
mod swarm;
mod syntax;
#[cfg(test)]
mod tests;
mod verdict;
mod violations;
mod walked;

pub use layout::{Table, json, paragraph, print};
pub use line::{AddedCommand, CommandLine, Format};
pub(crate) use output::failure;
pub use output::tables;
use plan::Plan;
use session::Session;
#[doc(hidden)]
pub use {
    arguments::refusal_of_confirm_liveness,
    lanes::as_finished,
    layout::{count, wrap},
    output::search_line,
    plan::named_by,
    progress::{Watch, print_between},
    syntax::CONFIRM_LIVENESS_HELP,
};

const WRONG_USAGE: u8 = 2;

impl CommandLine {
    /// Runs the command line. The first argument is the program's name.
    pub fn run(&self, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
        let arguments: Vec<OsString> = arguments.into_iter().collect();
        let program = PathBuf::from(arguments.first().cloned().unwrap_or_default());
        // Usage errors that clap detects exit here with status 2.
        let matches = syntax::command(self).try_get_matches_from(arguments);
        let matches = matches.unwrap_or_else(|error| arguments::with_better_tip(error).exit());
        let outcome = match matches.subcommand_name() {
            Some(syntax::COMPLETIONS) if !self.adds(syntax::COMPLETIONS) => {
                completions::run(self, &program, &matches)
            }
            _ => dispatch(self, &matches),
        };
        match outcome {
            Ok(outcome) => ExitCode::from(outcome.exit_code()),
            Err(error) => {
                eprintln!("error: {error}");
                ExitCode::from(WRONG_USAGE)
            }
        }
    }
}

fn dispatch(line: &CommandLine, matches: &ArgMatches) -> Result<Outcome, UsageError> {
    let (session, format) = (Session::new(line, matches), arguments::format(matches));
    arguments::refuse_misplaced(matches)?;
    match matches.subcommand() {
        None | Some(("check" | "mutants" | "simulate", _)) => interrupt::listen(),
        Some((command, _)) => arguments::refuse_search_flags(line, matches, command)?,
    }
    match matches.subcommand() {
        None => {
            let plan = Plan::of_models(line.models, None)?;
            session.check(&plan.in_tier(matches)?)
        }
        Some(("check", check)) => {
            let engine = arguments::engine(check);
            if arguments::wants_liveness(check) && engine != Engine::Quorate {
                let why = "--liveness needs the default engine: omit --engine";
                return Err(UsageError(why.to_owned()));
            }
            let only_safety = arguments::wants_only_safety(check);
            if only_safety && arguments::wants_liveness(check) {
                return Err(UsageError("--safety excludes --liveness".to_owned()));
            }
            let plan = Plan::of_command(line, check)?.in_tier(matches)?;
            let wanted = arguments::properties(check);
            let plan = plan.with_properties(&wanted, only_safety, &session.settings)?;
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
        Some(("mutants", mutants)) => session.mutants(mutants),
        Some(("simulate", simulate)) => {
            let (entry, subject, flags) = arguments::opened(line, simulate)?;
            session.simulate(entry, subject, flags)
        }
        Some(("explore", flags)) => explore::run(line, flags, arguments::limits(matches)),
        Some(("draw", matches)) => draw(line, matches).map(|()| Outcome::AsExpected),
        Some((syntax::MERGE, flags)) if !line.adds(syntax::MERGE) => merge::run(flags, format),
        Some((syntax::EXPORT, _)) if !line.adds(syntax::EXPORT) => export::run(line, matches),
        Some((syntax::REPORT, _)) if !line.adds(syntax::REPORT) => {
            interrupt::listen();
            site::run(line, matches)
        }
        Some((syntax::COVERAGE, flags)) if syntax::offers_coverage(line) => {
            coverage::run(line, flags, format)
        }
        Some((name, matches)) => {
            let mut added = line.commands.iter();
            let command = added.find(|command| command.command().get_name() == name);
            let command = command.expect("the parser knows the command");
            command.run_as(line.name, matches, format)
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
