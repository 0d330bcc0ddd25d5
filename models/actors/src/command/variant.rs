//! Turns a user's rules into the program of `cargo actors`.

use std::ffi::OsString;
use std::process::ExitCode;

use quorate::{multi_paxos, paxos, raft, two_phase_commit};
use quorate_checker::entry::Entry;

use super::program::command_line;
use crate::protocols;
use crate::selection::declaration::Declaration;
use crate::selection::{ActorEntry, OwnRules};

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
    entry: ActorEntry,
}

impl Variant {
    /// A variant of two-phase commit.
    pub fn two_phase_commit(rules: &'static dyn two_phase_commit::Rules) -> Self {
        Self::new(
            &protocols::two_phase_commit::DECLARATION,
            OwnRules::new(rules),
        )
    }

    /// A variant of single-decree Paxos.
    pub fn paxos(rules: &'static dyn paxos::Rules) -> Self {
        Self::new(&protocols::paxos::DECLARATION, OwnRules::new(rules))
    }

    /// A variant of Raft.
    pub fn raft(rules: &'static dyn raft::Rules) -> Self {
        Self::new(&protocols::raft::DECLARATION, OwnRules::new(rules))
    }

    /// A variant of Multi-Paxos.
    pub fn multi_paxos(rules: &'static dyn multi_paxos::Rules) -> Self {
        Self::new(&protocols::multi_paxos::DECLARATION, OwnRules::new(rules))
    }

    fn new(declaration: &'static Declaration, rules: OwnRules) -> Self {
        let mut entry = ActorEntry::of(declaration);
        entry.rules = Some(rules);
        Self { entry }
    }

    /// Replaces the protocol's default checks, for a variant that needs other sizes or has other
    /// properties. A second call adds to the first.
    ///
    /// Each item has the flags of one search of `check`, such as `"--servers 4 --terms 1"`. Its
    /// crashes lose unsynced writes, unless it has `--lost-writes none`.
    pub fn checks(mut self, checks: impl IntoIterator<Item: Into<String>>) -> Self {
        let listed = self.entry.listed.get_or_insert_default();
        listed.extend(checks.into_iter().map(Into::into));
        self
    }

    /// Runs the program. Without arguments, it runs the checks until one fails. It also accepts
    /// the commands and flags of `cargo actors`. The protocol's name may be left out.
    ///
    /// The exit status is 0 if every verdict is the expected one, 1 if one is not, 2 after a usage
    /// error, and 3 if a property is undecided.
    pub fn main(self) -> ExitCode {
        self.main_with_args(std::env::args_os())
    }

    /// Like [`Self::main`], with these arguments. The first is the program's name.
    pub fn main_with_args(self, arguments: impl IntoIterator<Item: Into<OsString>>) -> ExitCode {
        let heading = self.entry.presentation().heading.unwrap_or_default();
        let about = format!("{heading}: checks it for safety and liveness");
        let line = command_line(about.leak(), vec![self.entry].leak());
        line.run(arguments.into_iter().map(Into::into))
    }
}
