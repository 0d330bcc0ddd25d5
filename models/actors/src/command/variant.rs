//! Turns a user's rules into the program of `cargo actors`.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use derive_where::derive_where;
use quorate::{multi_paxos, paxos, raft, two_phase_commit};
use quorate_checker::entry::{Family, Flags, VariantOf};

use super::program::command_line;
use super::spawn::Spawnable;
use crate::family::{ModelSize, Parameters};
use crate::multi_paxos::MultiPaxosFamily;
use crate::paxos::PaxosFamily;
use crate::raft::RaftFamily;
use crate::spawn::Spawn;
use crate::two_phase_commit::TwoPhaseCommitFamily;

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
#[derive_where(Debug)]
#[derive(Clone)]
#[must_use]
pub struct Variant {
    #[derive_where(skip)]
    rules: OwnRules,
    listed: Option<Vec<Vec<String>>>,
}

#[derive(Clone, Copy)]
enum OwnRules {
    TwoPhaseCommit(&'static dyn two_phase_commit::Rules),
    Paxos(&'static dyn paxos::Rules),
    Raft(&'static dyn raft::Rules),
    MultiPaxos(&'static dyn multi_paxos::Rules),
}

impl Variant {
    /// A variant of two-phase commit.
    pub fn two_phase_commit(rules: &'static dyn two_phase_commit::Rules) -> Self {
        Self::new(OwnRules::TwoPhaseCommit(rules))
    }

    /// A variant of single-decree Paxos.
    pub fn paxos(rules: &'static dyn paxos::Rules) -> Self {
        Self::new(OwnRules::Paxos(rules))
    }

    /// A variant of Raft.
    pub fn raft(rules: &'static dyn raft::Rules) -> Self {
        Self::new(OwnRules::Raft(rules))
    }

    /// A variant of Multi-Paxos.
    pub fn multi_paxos(rules: &'static dyn multi_paxos::Rules) -> Self {
        Self::new(OwnRules::MultiPaxos(rules))
    }

    fn new(rules: OwnRules) -> Self {
        Self {
            rules,
            listed: None,
        }
    }

    /// Replaces the protocol's default checks, for a variant that needs other sizes or has other
    /// properties. A second call adds to the first.
    ///
    /// Each item has the flags of one search of `check`, such as `"--servers 4 --terms 1"`. Its
    /// crashes lose unsynced writes, unless it has `--lost-writes none`.
    pub fn checks(mut self, checks: impl IntoIterator<Item: Into<String>>) -> Self {
        let listed = self.listed.get_or_insert_default();
        for check in checks {
            let check: String = check.into();
            let mut words = Vec::from_iter(check.split_whitespace().map(str::to_owned));
            if !Flags::of_text(&check).has("--lost-writes") {
                words.push("--lost-writes=lazy".to_owned());
            }
            listed.push(words);
        }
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
        let entry = match self.rules {
            OwnRules::TwoPhaseCommit(rules) => {
                self.offered::<TwoPhaseCommitFamily, _>("A variant of two-phase commit", rules)
            }
            OwnRules::Paxos(rules) => self.offered::<PaxosFamily, _>("A variant of Paxos", rules),
            OwnRules::Raft(rules) => self.offered::<RaftFamily, _>("A variant of Raft", rules),
            OwnRules::MultiPaxos(rules) => {
                self.offered::<MultiPaxosFamily, _>("A variant of Multi-Paxos", rules)
            }
        };
        let heading = entry.presentation().heading.unwrap_or_default();
        let about = format!("{heading}: checks it for safety and liveness");
        let line = command_line(about.leak(), vec![entry].leak(), &[]);
        line.run(arguments.into_iter().map(Into::into))
    }

    fn offered<F, S>(
        self,
        heading: &'static str,
        rules: &'static S::Rules,
    ) -> &'static dyn Spawnable
    where
        F: Family<Parameters = Parameters<S>> + Spawn + 'static,
        S: ModelSize,
    {
        let program = PathBuf::from(std::env::args_os().next().unwrap_or_default());
        Box::leak(Box::new(VariantOf::<F> {
            heading,
            program: program
                .file_stem()
                .unwrap_or_default()
                .display()
                .to_string(),
            change: Box::new(move |parameters| parameters.rules = Some(rules)),
            listed: self.listed,
        }))
    }
}
