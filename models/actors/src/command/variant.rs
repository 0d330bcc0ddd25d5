//! Turns a user's rules into the program of `cargo actors`.

use std::ffi::OsString;
use std::process::ExitCode;

use quorate::{multi_paxos, paxos, raft, two_phase_commit};
use quorate_checker::cli::exit_code;
use quorate_checker::entry::UsageError;

use super::{arguments, help, order};
use crate::selection::{Flags, Model, OwnRules};

/// The commands that take a model.
const COMMANDS: [&str; 5] = ["check", "explore", "simulate", "sample", "spawn"];

/// The first arguments that concern the program as a whole.
const GENERAL: [&str; 5] = ["help", "-h", "--help", "-V", "--version"];

/// A protocol with rules of your own, as a program with the checks and the commands of
/// `cargo actors`.
///
/// ```no_run
/// use quorate::raft::{Rules, Term};
/// use quorate_actors::Variant;
///
/// /// The bug of Figure 8 in Raft's paper.
/// struct CommitsOldEntries;
///
/// impl Rules for CommitsOldEntries {
///     fn commits(&self, _entry: Term, _current: Term) -> bool {
///         true
///     }
/// }
///
/// fn main() -> std::process::ExitCode {
///     Variant::raft(&CommitsOldEntries).main()
/// }
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Variant {
    /// The published protocol at its default size.
    model: Model,
    rules: OwnRules,
    checks: Option<Vec<String>>,
}

impl Variant {
    /// A variant of two-phase commit.
    pub fn two_phase_commit(rules: &'static dyn two_phase_commit::Rules) -> Self {
        Self::new(
            Model::TwoPhaseCommit(Flags::default()),
            OwnRules::new(rules),
        )
    }

    /// A variant of single-decree Paxos.
    pub fn paxos(rules: &'static dyn paxos::Rules) -> Self {
        Self::new(Model::Paxos(Flags::default()), OwnRules::new(rules))
    }

    /// A variant of Raft.
    pub fn raft(rules: &'static dyn raft::Rules) -> Self {
        Self::new(Model::Raft(Flags::default()), OwnRules::new(rules))
    }

    /// A variant of Multi-Paxos.
    pub fn multi_paxos(rules: &'static dyn multi_paxos::Rules) -> Self {
        Self::new(Model::MultiPaxos(Flags::default()), OwnRules::new(rules))
    }

    fn new(model: Model, rules: OwnRules) -> Self {
        Self {
            model,
            rules,
            checks: None,
        }
    }

    /// Replaces the protocol's default checks, for a variant that needs other sizes or has other
    /// properties. A second call adds to the first.
    ///
    /// Each item has the flags of one search of `check`, such as `"--servers 4 --terms 1"`. Its
    /// crashes lose unsynced writes, unless it has `--lost-writes none`.
    pub fn checks(mut self, checks: impl IntoIterator<Item: Into<String>>) -> Self {
        let listed = self.checks.get_or_insert_default();
        listed.extend(checks.into_iter().map(Into::into));
        self
    }

    /// Runs the program. Without arguments, it runs the checks until one fails. It also accepts
    /// the commands `check`, `explore`, `simulate`, `sample` and `spawn` with the flags of
    /// `cargo actors`. The protocol's name may be left out.
    ///
    /// The exit status is 0 if every verdict is the expected one, 1 if one is not, 2 after a usage
    /// error, and 3 if a property is undecided.
    pub fn main(self) -> ExitCode {
        self.main_with_args(std::env::args_os())
    }

    /// Like [`Self::main`], with these arguments. The first is the program's name.
    pub fn main_with_args(self, arguments: impl IntoIterator<Item: Into<OsString>>) -> ExitCode {
        let parser = help::of_variant(arguments::parser(), &self.model);
        let words = Vec::from_iter(arguments.into_iter().map(Into::into));
        match self.with_model(&parser, words) {
            Ok(words) => super::parse_and_run(parser, words, Some(&self)),
            Err(error) => exit_code(Err(error)),
        }
    }

    pub(super) fn rules(&self) -> &OwnRules {
        &self.rules
    }

    /// The flags of the variant's own checks, if it has some.
    pub(super) fn listed(&self) -> Option<&[String]> {
        self.checks.as_deref()
    }

    /// Adds the command `check` and the protocol's name, where the user has left them out.
    fn with_model(
        &self,
        parser: &clap::Command,
        mut words: Vec<OsString>,
    ) -> Result<Vec<OsString>, UsageError> {
        if words.is_empty() {
            words.push(OsString::new());
        }
        let first = words.get(1).map(|it| it.to_string_lossy().into_owned());
        match first.as_deref() {
            Some(word) if COMMANDS.contains(&word) => {}
            Some(word) if GENERAL.contains(&word) || !word.starts_with('-') => return Ok(words),
            _ => words.insert(1, "check".into()),
        }
        let mut words = order::with_model_first(parser, words);
        let own = self.model.names().command;
        let command = parser.find_subcommand(&words[1]).expect("it is a command");
        match words.get(2).and_then(|it| command.find_subcommand(it)) {
            None => words.insert(2, own.into()),
            Some(model) if model.get_name() == own => {}
            Some(other) => {
                let other = other.get_name();
                return Err(UsageError(format!(
                    "this program has a variant of {own}: omit '{other}'"
                )));
            }
        }
        Ok(words)
    }
}
