//! The client workload and the properties that all atomic commit protocols share.
//!
//! AC1–AC4 are the conditions of Bernstein, Hadzilacos, Goodman: *Concurrency Control and Recovery
//! in Database Systems*, 1987, §7.3.

use quorate::atomic_commit::{Output, Request};
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::shown::Fact;
use quorate_system::PROCESSES_MAX;
use serde_json::Value;

pub(crate) mod actors;
pub mod application;
pub(crate) mod cases;
pub mod comparison;
pub mod cost;

// The comparison with TLC reads the model's history.
#[doc(hidden)]
pub use actors::History;

use crate::presentation::{Bounds, Play, REQUESTS, Sizes, properties};
use application::View;

/// An atomic commit protocol, or a mutant of one.
pub trait AnyAtomicCommit: Protocol<Request = Request, Output = Output, State: Shown> {}
impl<P: Protocol<Request = Request, Output = Output, State: Shown>> AnyAtomicCommit for P {}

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

/// Validates `--participants` and `--transactions`.
pub(crate) fn validate_size(participants: u16, transactions: u8) -> Result<(), String> {
    if participants == 0 {
        return Err("--participants must be at least 1".into());
    }
    if participants >= PROCESSES_MAX {
        return Err(format!(
            "--participants {participants} is too large: the maximum is {}",
            PROCESSES_MAX - 1
        ));
    }
    if transactions == 0 {
        return Err("--transactions must be at least 1".into());
    }
    Ok(())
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

/// No transaction is reported as committed by one process and as aborted by another.
pub fn agreement(view: &View) -> bool {
    view.transactions.values().all(|told| {
        told.committed
            .iter()
            .all(|p| told.aborted.iter().all(|q| p == q))
    })
}

/// No process has output both outcomes for the same transaction.
pub fn stability(view: &View) -> bool {
    let told = view.transactions.values();
    told.map(|told| told.committed.both(told.aborted))
        .all(|both| both.is_empty())
}

/// If a process has committed a transaction, all participants have voted Yes.
pub fn validity(view: &View, participants: u16) -> bool {
    view.transactions.values().all(|told| {
        told.committed.is_empty()
            || (1..=participants).all(|p| told.prepared.contains(ProcessId(p)))
    })
}

/// Some process has committed a transaction.
pub(crate) fn commits(view: &View) -> bool {
    view.transactions.values().any(|t| !t.committed.is_empty())
}

/// Some process has aborted a transaction.
pub(crate) fn aborts(view: &View) -> bool {
    view.transactions.values().any(|t| !t.aborted.is_empty())
}

/// The bounds of an instance of two-phase or three-phase commit.
pub(crate) fn bounds(parameters: &Value) -> Bounds {
    let sizes = Sizes::of(parameters).main("participants", "participant");
    // Show the number of transactions in the summary line only if there are several.
    match parameters["transactions"] == 1 {
        true => sizes.other("transactions", "transaction").bounds(),
        false => sizes.main("transactions", "transaction").bounds(),
    }
}

/// The settings of two-phase and three-phase commit for free play (the Explorer with relaxed
/// bounds).
pub(crate) fn play(parameters: &Value) -> Play {
    Play {
        processes: Play::sum(parameters, &["participants"]).saturating_add(1),
        fixed: format!("--transactions {REQUESTS}"),
        defaults: String::new(),
        limits: format!("The application begins {REQUESTS} transactions."),
    }
}
