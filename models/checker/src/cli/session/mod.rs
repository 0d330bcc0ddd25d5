//! The commands that search: `check`, `mutants` and `simulate`.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::parser::ValueSource;
use clap::{ArgMatches, Command};

use super::layout::paragraph;
use super::line::{CommandLine, Format};
use super::{arguments, interrupt};
use crate::reports::report::Outcome;
use crate::search::Settings;
use crate::tell;

mod check;
mod mutants;
mod searches;
mod simulate;

/// One invocation of the program: its arguments, and the settings that follow from them.
pub struct Session<'a> {
    pub line: &'a CommandLine,
    pub syntax: Command,
    /// The program's path, as it was started.
    pub(super) program: PathBuf,
    pub matches: ArgMatches,
    pub format: Format,
    pub settings: Settings<'static>,
    /// Whether searches must run one at a time. `--memory` and `--time` each assume that a search
    /// has the whole machine.
    pub searches_alone: bool,
    is_verbose: bool,
}

/// Parses `arguments` as those of `check`, which is the default command.
fn as_check(
    line: &CommandLine,
    syntax: &Command,
    mut arguments: Vec<OsString>,
) -> Option<ArgMatches> {
    let starts_with_flag = arguments.get(1)?.as_encoded_bytes().starts_with(b"--");
    let is_command = |word: &OsString| syntax.find_subcommand(word).is_some();
    let asks_for_help = |word: &OsString| word == "--help" || word == "-h" || word == "--version";
    if !starts_with_flag
        || arguments[1..]
            .iter()
            .any(|it| is_command(it) || asks_for_help(it))
    {
        return None;
    }
    arguments.insert(1, "check".into());
    if let [only] = line.models {
        arguments.insert(2, only.name().into());
    }
    syntax.clone().try_get_matches_from(arguments).ok()
}

impl<'a> Session<'a> {
    /// Parses `arguments`, of which the first is the program's name. If clap detects a usage error,
    /// the process exits with status 2.
    pub fn parse(line: &'a CommandLine, syntax: Command, arguments: Vec<OsString>) -> Self {
        let program = PathBuf::from(arguments.first().cloned().unwrap_or_default());
        let matches = (syntax.clone().try_get_matches_from(&arguments))
            .or_else(|error| as_check(line, &syntax, arguments).ok_or(error));
        let matches = matches.unwrap_or_else(|error| arguments::with_better_tip(error).exit());
        let is_given = |flag| matches.value_source(flag) == Some(ValueSource::CommandLine);
        Self {
            line,
            syntax,
            program,
            format: arguments::format(&matches),
            settings: arguments::settings(&matches),
            searches_alone: is_given("memory") || is_given("time") || arguments::is_deep(&matches),
            is_verbose: matches.get_flag("verbose"),
            matches,
        }
    }

    /// Reports that Ctrl-C interrupted a series of searches.
    pub fn interrupted(&self) -> Outcome {
        self.remark(&interrupt::sentence());
        interrupt::outcome()
    }

    /// Prints a note for the user. In JSON mode it goes to standard error, to keep the output
    /// valid.
    fn remark(&self, text: &str) {
        match self.format {
            Format::Table => paragraph(text),
            Format::Json => tell!("{text}"),
        }
    }

    /// Returns true if the remaining searches should be skipped. Also counts `outcome`, so that the
    /// message after Ctrl-C can say how many searches finished and how many failed.
    pub(crate) fn stops_after(&self, outcome: Outcome, is_fatal: bool) -> bool {
        interrupt::note(outcome);
        interrupt::is_set() || self.settings.fails_fast && is_fatal
    }
}

pub fn worst(outcomes: impl IntoIterator<Item = Outcome>) -> Outcome {
    outcomes.into_iter().max().unwrap_or(Outcome::AsExpected)
}
