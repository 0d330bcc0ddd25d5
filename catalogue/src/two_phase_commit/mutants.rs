//! Versions of two-phase commit with deliberate bugs, which the checker must detect.

use std::sync::LazyLock;

use quorate::two_phase_commit::{Published, Rules, TwoPhaseCommit};
use quorate_system::mutant::Mutated;

use super::liveness::{COMMIT_FORGOTTEN, IN_DOUBT_DECIDES};
use super::parameters::Parameters;
use super::properties::NO_ABORT_WITHOUT_CAUSE;
use super::protocol;
use crate::atomic_commit::{AGREEMENT, NAMES_ARE_UNIQUE, PROMISE_NEEDS_WORK, STABILITY, VALIDITY};
use crate::mutant;

/// The protocol type that all mutants share. A mutant either overrides a method of `Rules`, or
/// injects its bug through the `Mutated` wrapper.
pub type MutatedTwoPhaseCommit = Mutated<TwoPhaseCommit<&'static dyn Rules>>;

/// The correct protocol. It has the same type as its mutants, so generic code is compiled once.
pub fn unmutated(parameters: &Parameters) -> MutatedTwoPhaseCommit {
    Mutated::of(protocol(parameters, &Published as &dyn Rules))
}

/// A mutant of two-phase commit.
pub type Mutant = mutant::Mutant<&'static dyn Rules, TwoPhaseCommit<&'static dyn Rules>>;

impl Mutant {
    /// Builds the protocol with this mutant's bug.
    pub fn protocol(&self, parameters: &Parameters) -> MutatedTwoPhaseCommit {
        self.bug
            .put_into(|wrong| protocol(parameters, wrong.unwrap_or(&Published)))
    }
}

/// Each mutant of the actor model, with the property that it violates here, and its instance.
#[rustfmt::skip]
const ROWS: &[(&str, &str, &str)] = &[
    ("coordinator-keeps-no-log", AGREEMENT, "small"),
    ("commit-sent-before-logged", AGREEMENT, "small-buffered"),
    ("forgets-before-all-acknowledge", AGREEMENT, "no-crash"),
    ("own-abort-not-forced", AGREEMENT, "small-buffered"),
    ("forgets-what-it-retired", STABILITY, "successive"),
    ("retires-before-its-peers", AGREEMENT, "cooperative-retiring"),
    ("aborts-in-doubt", AGREEMENT, "no-crash"),
    ("in-doubt-commits", VALIDITY, "no-crash"),
    ("any-yes-commits", VALIDITY, "no-crash"),
    ("majority-commits", VALIDITY, "no-crash-3"),
    ("missing-vote-is-yes", VALIDITY, "no-crash"),
    ("yes-after-abort", AGREEMENT, "no-crash"),
    ("prepared-peers-decide", AGREEMENT, "lone-participant"),
    ("reuses-ids", NAMES_ARE_UNIQUE, "successive-crash"),
    ("epoch-not-forced", NAMES_ARE_UNIQUE, "successive-crash"),
    ("yes-without-work", PROMISE_NEEDS_WORK, "small"),
    ("no-with-work", NO_ABORT_WITHOUT_CAUSE, "failure-free"),
    ("abort-while-voting", AGREEMENT, "no-crash"),
    ("presumed-commit", AGREEMENT, "no-crash"),
    ("uncertain-peer-commits", VALIDITY, "cooperative-3"),
    ("uncertain-peer-aborts", AGREEMENT, "cooperative-2"),
    ("promise-not-forced", AGREEMENT, "small-buffered"),
    ("commit-not-forced", STABILITY, "small-buffered"),
    ("promise-forgotten", AGREEMENT, "small"),
    ("outcome-forgotten", AGREEMENT, "small"),
    ("never-resends", COMMIT_FORGOTTEN, "lossy"),
    ("no-inquiry", IN_DOUBT_DECIDES, "lossy"),
];

/// All mutants.
pub static MUTANTS: LazyLock<Vec<Mutant>> =
    LazyLock::new(|| mutant::shared(&quorate_actors::mutants::two_phase_commit(), ROWS));
