//! Describes a checker program: its models and its custom subcommands.

use std::fmt::{self, Debug};

use clap::{ArgMatches, Command, ValueEnum};

use crate::families::entry::Entry;
use crate::reports::listed::UsageError;
use crate::reports::report::Outcome;

/// The output format.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Format {
    /// Text and tables.
    Table,
    /// One JSON object per line.
    Json,
}

/// The command line of a program that checks models.
#[derive(Clone, Copy)]
pub struct CommandLine {
    /// The command that starts the program, as a user types it.
    pub name: &'static str,
    /// The program's purpose in a line, without a full stop.
    pub about: &'static str,
    /// The version that `--version` prints.
    pub version: &'static str,
    /// The models, in the order in which they are checked.
    pub models: &'static [&'static dyn Entry],
    /// The program's additional commands. A command named `completions` or `export` replaces
    /// the checker's command of that name.
    pub commands: &'static [&'static dyn AddedCommand],
}

/// A command that a program adds to those of the checker.
pub trait AddedCommand: Sync {
    /// Defines the command's name and arguments. The global flags are added automatically.
    fn command(&self) -> Command;

    /// Runs the command. `program` is the program's [name](CommandLine::name), so that a message
    /// can suggest a command for the user to type.
    ///
    /// # Errors
    ///
    /// If the arguments are invalid. The program then exits with status 2.
    fn run(
        &self,
        program: &str,
        matches: &ArgMatches,
        format: Format,
    ) -> Result<Outcome, UsageError>;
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
    pub(super) fn adds(&self, name: &str) -> bool {
        (self.commands.iter()).any(|added| added.command().get_name() == name)
    }
}
