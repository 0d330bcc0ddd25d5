//! The command line: parses, dispatches, and turns outcomes into exit statuses.
//!
//! The status is 0 if every verdict is the expected one, 1 if one is not, 2 after a usage error,
//! and 3 if a search or a property is left undecided.

use std::ffi::OsString;
use std::fmt::{self, Debug};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{ArgMatches, Command};

use crate::entry::{Entry, Subject, UsageError, find, no_flags};
use crate::explorer::server::{Front, ServerSettings};
use crate::explorer::{RunNumbers, ServeError, Site};
use crate::instances::DEFAULT;
use crate::limits::Limits;
use crate::report::{Engine, Outcome};
use crate::selection::Selection;
use crate::shown::Colours;

mod arguments;
mod cells;
mod completions;
mod coverage;
mod export;
mod json;
mod lanes;
mod layout;
mod list;
mod merge;
mod output;
mod plan;
mod progress;
mod session;
mod shard;
mod site;
mod summary;
mod swarm;
#[cfg(test)]
mod tests;
mod verdict;

pub use arguments::Format;
pub use json::json;
pub use layout::{Table, paragraph, print};
pub(crate) use output::failure;
pub use output::tables;
use plan::Plan;
use session::Session;

const WRONG_USAGE: u8 = 2;

/// The command line of a program that checks models.
#[derive(Clone, Copy)]
pub struct CommandLine {
    /// The command that starts the program, as a user types it.
    pub name: &'static str,
    /// The program's purpose in a line, without a full stop.
    pub about: &'static str,
    /// Its version.
    pub version: &'static str,
    /// The models, in the order in which they are checked.
    pub models: &'static [&'static dyn Entry],
    /// Commands that the program has beside the checker's. One that is named `completions`,
    /// `coverage`, `export`, `merge` or `report` replaces the checker's command of that name.
    pub commands: &'static [&'static dyn AddedCommand],
}

/// A command of a program, beside those of the checker.
pub trait AddedCommand: Sync {
    /// Its name and its arguments. Those of the checker that are global are understood, too.
    fn command(&self) -> Command;

    /// Runs it.
    ///
    /// # Errors
    ///
    /// If the usage is wrong: exit code 2.
    fn run(&self, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError>;

    /// Like [`run`](Self::run), for a command whose hints need the [name](CommandLine::name) of the
    /// program. The command line calls this method, and by default it calls `run`.
    ///
    /// # Errors
    ///
    /// If the usage is wrong: exit code 2.
    fn run_as(
        &self,
        _program: &str,
        matches: &ArgMatches,
        format: Format,
    ) -> Result<Outcome, UsageError> {
        self.run(matches, format)
    }
}

impl Debug for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let models: Vec<&str> = self.models.iter().map(|model| model.name()).collect();
        f.debug_struct("CommandLine")
            .field("name", &self.name)
            .field("models", &models)
            .finish_non_exhaustive()
    }
}

impl CommandLine {
    /// Whether the program adds its own command of this name.
    fn adds(&self, name: &str) -> bool {
        (self.commands.iter()).any(|added| added.command().get_name() == name)
    }

    /// Runs it with these arguments, the program's name first.
    pub fn run(&self, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
        let arguments: Vec<OsString> = arguments.into_iter().collect();
        let program = PathBuf::from(arguments.first().cloned().unwrap_or_default());
        // Wrong usage that the parser finds itself ends with exit code 2 here.
        let matches = arguments::command(self).get_matches_from(arguments);
        let outcome = match matches.subcommand_name() {
            Some(completions::NAME) if !self.adds(completions::NAME) => {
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
        None | Some(("check" | "mutants" | "simulate", _)) => session::stop_when_interrupted(),
        Some((command, _)) => arguments::refuse_search_flags(line, matches, command)?,
    }
    match matches.subcommand() {
        None => {
            let plan = Plan::of_models(line.models, None)?;
            session.check(&plan.in_tier(matches)?, Engine::default())
        }
        Some(("check", check)) => {
            let engine: Engine = arguments::last_given(check, "engine")
                .copied()
                .unwrap_or_default();
            let plan = Plan::of_command(line, check)?.in_tier(matches)?;
            session.check(
                &plan.with_properties(&arguments::properties(check), engine)?,
                engine,
            )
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
            let (entry, subject, flags) = opened(line, simulate)?;
            session.simulate(entry, subject, flags)
        }
        Some(("explore", flags)) => explore(line, flags, arguments::limits(matches)),
        Some(("draw", matches)) => draw(line, matches).map(|()| Outcome::AsExpected),
        Some((merge::NAME, flags)) if !line.adds(merge::NAME) => merge::run(flags, format),
        Some((export::NAME, _)) if !line.adds(export::NAME) => export::run(line, matches),
        Some((site::NAME, _)) if !line.adds(site::NAME) => {
            session::stop_when_interrupted();
            site::run(line, matches)
        }
        Some((coverage::NAME, flags)) if coverage::is_offered(line) => {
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

/// Serves the Explorer until the program is ended.
fn explore(
    line: &CommandLine,
    matches: &ArgMatches,
    limits: Limits,
) -> Result<Outcome, UsageError> {
    let alone;
    let (entry, mut subject, flags) = match (matches.subcommand(), line.models) {
        // The page has all models.
        (None, [first, ..]) => {
            alone = no_flags(*first);
            (*first, Subject::Instance(DEFAULT), &alone)
        }
        _ => opened(line, matches)?,
    };
    let wants_stateright = arguments::wants_stateright(matches);
    let is_named = matches!(flags.try_get_one::<String>("instance"), Ok(Some(_)));
    if let (Subject::Instance(_), true, false) = (subject, wants_stateright, is_named) {
        subject = Subject::Instance(entry.presentation().actor_instance.unwrap_or(DEFAULT));
    }
    let address: &String = matches.get_one("address").expect("it has a default");
    let opened = entry.open(subject, flags)?;
    let cannot_serve = |error: ServeError| UsageError(error.to_string());
    let site = Site::claim(address).map_err(cannot_serve)?;
    eprintln!("{}, {subject}; Ctrl-C stops the Explorer", entry.name());
    site.announce().map_err(cannot_serve)?;
    let settings = ServerSettings {
        front: match matches.subcommand() {
            _ if wants_stateright => Front::Stateright,
            None => Front::Cards,
            Some(_) => Front::Model,
        },
        limits,
        allowed_hosts: arguments::allowed_hosts(matches),
        first: Some(Selection::of_matches(entry, subject, flags)),
    };
    site.serve_with(opened, line.models, settings)
}

/// Writes a sequence diagram of a run to a file or to standard output.
fn draw(line: &CommandLine, matches: &ArgMatches) -> Result<(), UsageError> {
    let (entry, subject, flags) = opened(line, matches)?;
    let run: &RunNumbers = flags.get_one("run").expect("it is required");
    let width: u16 = *flags.get_one("width").expect("has a default");
    let colours = match flags.get_flag("light") {
        true => Colours::Light,
        false => Colours::Dark,
    };
    let diagram = entry
        .open(subject, flags)?
        .exhibit
        .diagram(run, width, colours);
    let diagram = diagram.map_err(|error| UsageError(error.to_string()))?;
    let diagram =
        diagram.ok_or_else(|| UsageError("this model has no sequence diagram".to_owned()))?;
    match flags.get_one::<PathBuf>("svg") {
        None => print(&diagram),
        Some(file) => write_file(file, &(diagram + "\n"))?,
    }
    Ok(())
}

fn write_file(file: &Path, contents: &str) -> Result<(), UsageError> {
    std::fs::write(file, contents)
        .map_err(|error| UsageError(format!("{} cannot be written: {error}", file.display())))
}

/// The model that a command opens, its instance or mutant, and its flags.
fn opened<'a>(
    line: &CommandLine,
    command: &'a ArgMatches,
) -> Result<(&'static dyn Entry, Subject<'a>, &'a ArgMatches), UsageError> {
    let (name, flags) = command.subcommand().expect("the parser demands a model");
    let entry = find(line.models, name)?;
    let named = |argument| flags.get_one::<String>(argument).map(String::as_str);
    let subject = Subject::named(named("instance"), named("mutant"));
    Ok((entry, subject, flags))
}
