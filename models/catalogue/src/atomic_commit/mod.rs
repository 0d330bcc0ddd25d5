//! The client workload and the properties that all atomic commit protocols share.
//!
//! AC1–AC4 are the conditions of Bernstein, Hadzilacos, Goodman: *Concurrency Control and Recovery
//! in Database Systems*, 1987, §7.3.

use quorate_checker::shown::Fact;

pub(crate) mod actors;
pub mod comparison;
pub mod cost;

// The comparison with TLC reads the model's history.
#[doc(hidden)]
pub use actors::History;

use crate::presentation::properties;

/// Describes the state of an atomic commit process for the Explorer.
pub trait Shown {
    /// Lists the process's progress in each transaction that it remembers.
    fn facts(&self) -> Vec<Fact>;
}

impl Shown for quorate::two_phase_commit::State {
    fn facts(&self) -> Vec<Fact> {
        quorate_actors::shown::two_phase_commit::facts(self)
    }
}

properties! {
    /// AC1, agreement: no two processes decide differently, the coordinator included.
    pub AGREEMENT = "agreement (AC1)",
        title "All processes that decide reach the same decision (AC1)";
    /// AC2, stability: no process contradicts its own decision, even after a crash.
    pub STABILITY = "stability (AC2)",
        title "A process never reverses its decision (AC2)";
    /// AC3, validity: a transaction commits only if all participants have voted Yes.
    pub VALIDITY = "validity (AC3)",
        title "A transaction commits only if all vote Yes (AC3)";
    /// AC4: if nothing fails and all vote Yes, all commit.
    pub ALL_COMMIT = "without failure all commit (AC4)",
        title "Without failures, every process eventually commits (AC4)",
        reason "An inaccurate timeout can abort a transaction although nothing has failed.";
    /// Recovery restores the durable state (Bernstein, Hadzilacos, Goodman 1987, §7.6).
    pub RECOVERY_READS_BACK = "recovery reads back what was believed durable",
        title "Recovery restores exactly the durable state";
    /// Transaction ids are unique.
    pub NAMES_ARE_UNIQUE = "a transaction's name is never reused",
        title "Transaction ids are never reused";
    /// A participant votes Yes only if it has executed its part of the transaction, and has not
    /// lost the result in a crash.
    pub PROMISE_NEEDS_WORK = "a promise is made only for work at hand",
        title "A participant votes Yes only if its work is not lost";
    pub(crate) COMMITS = "a commit",
        title "A transaction commits";
    pub(crate) ABORTS = "an abort",
        title "A transaction aborts";
}
