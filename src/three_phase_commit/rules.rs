//! The rules of three-phase commit, with their sources.
//!
//! The default methods are the published protocol. Mutants override them to show that the model
//! checker detects the resulting bugs.

use super::{Decision, Standing, Vote};
use auto_impl::auto_impl;

/// What a newly elected coordinator does once every operational process has reported its state.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Termination {
    /// Decide immediately.
    Decide(Decision),
    /// Make all operational processes committable, and commit afterwards.
    PreCommit,
}

/// The rules of three-phase commit, as pure functions. Section numbers refer to Bernstein,
/// Hadzilacos, Goodman 1987.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// The epoch that a starting coordinator uses, where `recovered` is the last epoch on its disk.
    /// The epoch increases every time, so that transaction ids are never reused after a crash.
    fn epoch(&self, recovered: u64) -> u64 {
        recovered + 1
    }

    /// A participant's response to Prepare, if any (§7.5, step 2). It votes Yes if it still holds
    /// the transaction's work, and repeats that vote while it is uncertain or committable.
    fn vote(&self, standing: Standing) -> Option<Vote> {
        match standing {
            Standing::Working | Standing::Uncertain | Standing::Committable => Some(Vote::Yes),
            Standing::Unknown | Standing::Aborted => Some(Vote::No),
            Standing::Recovering | Standing::Committed => None,
        }
    }

    /// Whether the coordinator begins the second phase. Every participant must have voted Yes
    /// (§7.5, step 3).
    fn pre_commits(&self, yes: usize, participants: usize) -> bool {
        yes == participants
    }

    /// The coordinator's decision if voting times out or a participant fails during voting. It
    /// aborts, which is safe because no process can have committed (§7.5, timeout action of step
    /// 3).
    fn deadline(&self, yes: usize, participants: usize) -> Decision {
        let _ = (yes, participants);
        Decision::Abort
    }

    /// Whether a coordinator commits. The coordinator waits until all other operational processes
    /// have acknowledged PreCommit. It does not wait for failed processes (§7.5, step 5, and TR4).
    fn commits(&self, acknowledged: usize, operational: usize) -> bool {
        acknowledged == operational
    }

    /// An undecided participant's unilateral decision when its coordinator fails. The default is
    /// `None`: it runs the termination protocol (§7.5, timeout actions of steps 4 and 6).
    fn coordinator_failed(&self, standing: Standing) -> Option<Decision> {
        let _ = standing;
        None
    }

    /// Whether a process obeys a coordinator's request. The process obeys unless it considers the
    /// sender to have failed (`has_failed`).
    ///
    /// Coordinators take over in order of their ids. For example, a process that follows
    /// coordinator 2 treats 0 and 1 as failed (§7.5, the termination protocol).
    fn follows(&self, has_failed: bool) -> bool {
        !has_failed
    }

    /// The termination rules, given the number of processes that reported each state (§7.5):
    ///
    /// - TR1: if a process has aborted, abort.
    /// - TR2: if a process has committed, commit.
    /// - TR3: if all processes are uncertain, abort.
    /// - TR4: if a process is committable and none has committed, repeat the second phase.
    fn terminates(&self, aborted: usize, committed: usize, committable: usize) -> Termination {
        match (aborted, committed, committable) {
            (1.., _, _) => Termination::Decide(Decision::Abort),
            (0, 1.., _) => Termination::Decide(Decision::Commit),
            (0, 0, 0) => Termination::Decide(Decision::Abort),
            (0, 0, 1..) => Termination::PreCommit,
        }
    }

    /// The outcome that a process reports when asked, or `None` if it is undecided (§7.5,
    /// recovery). A process that has not voted aborts first, and then reports the abort.
    fn answer(&self, standing: Standing) -> Option<Decision> {
        match standing {
            Standing::Committed => Some(Decision::Commit),
            Standing::Unknown | Standing::Working | Standing::Aborted => Some(Decision::Abort),
            Standing::Uncertain | Standing::Committable | Standing::Recovering => None,
        }
    }

    /// The unilateral decision of a process that restarts without knowing the outcome. The default
    /// is `None`, because the others may have decided either way (§7.5, recovery).
    fn recovering(&self) -> Option<Decision> {
        None
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Published;

impl Rules for Published {}
