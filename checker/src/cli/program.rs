//! Describes a checker program: its models and its custom subcommands.

use std::borrow::Cow;
use std::fmt::{self, Debug};

use clap::{ArgMatches, Command, ValueEnum};

use super::subcommand::Verb;
use crate::families::entry::{Entry, find};
use crate::families::selection::Selection;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;

/// The output format.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, ValueEnum)]
pub enum Format {
    /// Text and tables.
    #[default]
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
    /// The program's additional commands. One that has the name of a command of the checker, such
    /// as `export`, replaces it.
    pub commands: &'static [&'static dyn AddedCommand],
}

/// A command that a program adds to those of the checker.
pub trait AddedCommand: Sync {
    /// Defines the command's name and arguments. The flag `--format` is added automatically.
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
    /// The added command with this name.
    pub(super) fn added(&self, name: &str) -> Option<&'static dyn AddedCommand> {
        let mut all = self.commands.iter().copied();
        all.find(|added| added.command().get_name() == name)
    }

    /// The program's model, if it has only one. A command may then omit its name.
    pub(super) fn only_model(&self) -> Option<&'static dyn Entry> {
        match self.models {
            [only] => Some(*only),
            _ => None,
        }
    }

    /// A command for the user to copy, with the program's name and these arguments.
    pub(super) fn command(&self, arguments: &[String]) -> String {
        let mut command = self.name.to_owned();
        for word in arguments {
            command += &format!(" {}", quoted(word));
        }
        command
    }

    /// The command that applies `verb` to a selection.
    pub(super) fn command_for(&self, verb: Verb, selection: &Selection) -> String {
        let mut words = vec![verb.name().to_owned()];
        if let (None, Ok(entry)) = (self.only_model(), find(self.models, &selection.model)) {
            words.push(short_name(entry).to_owned());
        }
        words.extend(selection.words());
        self.command(&words)
    }
}

/// The name of a model in a printed command.
pub(super) fn short_name(entry: &dyn Entry) -> &'static str {
    entry.presentation().alias.unwrap_or(entry.name())
}

/// Quotes a word for a POSIX shell.
pub(super) fn quoted(word: &str) -> Cow<'_, str> {
    // The library would also quote `=` and `,`, which mean nothing within an argument.
    let rest = word.replace(['=', ','], "-");
    if shlex::try_quote(&rest).is_ok_and(|quoted| quoted == rest) {
        return Cow::Borrowed(word);
    }
    // Only a null character is refused, and no shell could pass that on.
    shlex::try_quote(word).unwrap_or(Cow::Borrowed(word))
}

#[cfg(test)]
mod tests {
    use super::quoted;

    #[test]
    fn a_value_that_a_shell_would_interpret_is_quoted() {
        assert_eq!(quoted("0:wx/1:+xa"), "0:wx/1:+xa");
        assert_eq!(quoted("--owners=1,2"), "--owners=1,2");
        assert_eq!(quoted("it's $HOME"), r#""it's "'$HOME'"#);
    }
}
