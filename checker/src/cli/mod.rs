//! Parses the command line, runs the command, and turns its outcome into an exit status.
//!
//! The status is 0 if all verdicts are expected, 1 if any verdict is unexpected, 2 after a usage
//! error, and 3 if a search or a property is left undecided.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;
use crate::tell;

mod advice;
mod arguments;
mod completions;
mod conclusion;
mod counterexample;
mod diagram;
mod explore;
mod export;
mod failure;
mod flags;
#[doc(hidden)]
pub mod interrupt;
mod invocation;
pub(crate) mod layout;
mod list;
mod model_help;
mod options;
mod overflow;
#[doc(hidden)]
pub mod pool;
mod program;
mod progress;
pub(crate) mod properties;
mod report;
mod sample;
mod sample_flags;
mod search;
mod simulate;
pub(crate) mod single_model;
mod sizes;
mod subcommand;
mod summary;
mod syntax;
mod tables;
mod tally;
#[cfg(test)]
mod tests;
mod verdict;
mod violations;
mod walks;

use arguments::FirstWord;
use invocation::Invocation;
pub use layout::{Table, json, paragraph, print};
pub use program::{AddedCommand, CommandLine, Format};
use subcommand::Verb;
#[doc(hidden)]
pub use {counterexample::evidence, layout::write_file, tables::print_tables};

const WRONG_USAGE: u8 = 2;

/// Why a command has no outcome.
enum Refusal {
    Usage(UsageError),
    /// Clap reports a request for help as an error too.
    Syntax(clap::Error),
}

impl From<UsageError> for Refusal {
    fn from(error: UsageError) -> Self {
        Self::Usage(error)
    }
}

impl From<clap::Error> for Refusal {
    fn from(error: clap::Error) -> Self {
        Self::Syntax(syntax::with_better_tip(error))
    }
}

impl CommandLine {
    /// Runs the command line. The first argument is the program's name.
    pub fn run(&self, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
        match self.outcome(arguments.into_iter().collect()) {
            Ok(outcome) => ExitCode::from(outcome.exit_code()),
            Err(Refusal::Usage(error)) => {
                tell!("error: {error}");
                ExitCode::from(WRONG_USAGE)
            }
            Err(Refusal::Syntax(error)) => {
                let is_lost = (error.print()).is_err_and(|it| it.kind() != ErrorKind::BrokenPipe);
                if is_lost || error.use_stderr() {
                    ExitCode::from(WRONG_USAGE)
                } else {
                    ExitCode::SUCCESS
                }
            }
        }
    }

    fn outcome(&self, arguments: Vec<OsString>) -> Result<Outcome, Refusal> {
        let mut arguments = arguments.into_iter();
        let program = PathBuf::from(arguments.next().unwrap_or_default());
        let mut words = Vec::from_iter(arguments);
        let outcome = match arguments::take_command(self, &mut words) {
            FirstWord::Verb(verb) => {
                let entry = arguments::take_model(self, verb, &mut words)?;
                dispatch(&Invocation::parse(self, verb, entry, words)?, &program)?
            }
            FirstWord::Added(added) => {
                let parser = syntax::of_added(added).no_binary_name(true);
                let usage = format!("{} {}", self.name, parser.get_name());
                let matches = parser.bin_name(usage).try_get_matches_from(words)?;
                let format = flags::value(&matches, "format").copied();
                added.run(self.name, &matches, format.unwrap_or_default())?
            }
            FirstWord::Program => {
                let parser = syntax::program(self).no_binary_name(true);
                let error = parser.try_get_matches_from(words).err();
                return Err(error.expect("the words name no command").into());
            }
        };
        // Lost output counts as a usage error.
        layout::check_output()?;
        Ok(outcome)
    }
}

fn dispatch(invocation: &Invocation, program: &Path) -> Result<Outcome, UsageError> {
    invocation.note_unused_flags();
    let (line, options) = (&invocation.line, &invocation.options);
    if matches!(invocation.verb, Verb::Check | Verb::Mutants) {
        options.refuse_conflicts()?;
    }
    if matches!(
        invocation.verb,
        Verb::Check | Verb::Mutants | Verb::Simulate
    ) {
        options
            .svg
            .as_deref()
            .map(layout::require_writable)
            .transpose()?;
        interrupt::listen();
    }
    match (invocation.verb, invocation.entry) {
        (Verb::Check, _) => check(invocation),
        (Verb::List, entry) => {
            invocation.models()?;
            list::run(line, entry, options);
            Ok(Outcome::AsExpected)
        }
        (Verb::Mutants, _) => summary::mutants::run(invocation),
        (Verb::Explore, _) => explore::run(invocation),
        (Verb::Completions, _) => completions::run(line, program, &invocation.matches),
        (Verb::Simulate, Some(entry)) => simulate::run(invocation, entry),
        (Verb::Sample, Some(entry)) => sample::run(invocation, entry),
        (Verb::Draw, Some(entry)) => diagram::draw(invocation, entry),
        (Verb::Export, Some(entry)) => export::run(invocation, entry),
        (_, None) => unreachable!("the parser demands a model"),
    }
}

/// Runs the default checks, unless a flag selects a size or a search.
fn check(invocation: &Invocation) -> Result<Outcome, UsageError> {
    let (selection, options) = (&invocation.selection, &invocation.options);
    // This refuses an invalid `--except`.
    invocation.models()?;
    let is_selective = match invocation.entry {
        Some(_) => selection.is_specific() || flags::is_given(&invocation.matches, "engine"),
        None => selection.instance.is_some() || selection.mutant.is_some(),
    };
    if is_selective || options.needs_reports() {
        if options.is_deep || options.lists {
            let flag = if options.is_deep { "--deep" } else { "--list" };
            return Err(UsageError(format!(
                "{flag} applies to the default checks: omit the flags that select a size, \
                 properties or a search"
            )));
        }
        return sizes::run(invocation);
    }
    let Some(entry) = invocation.entry else {
        return summary::all_models::run(invocation);
    };
    let checks = entry.checks()?;
    // The report of a model's only check needs no summary.
    if checks.is_single() && !options.lists && !options.is_deep {
        return sizes::run(invocation);
    }
    summary::one_model::run(invocation, entry, &checks)
}
