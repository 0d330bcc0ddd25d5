//! A history that was read from a file. The `FileHistory` trait hides the type of the objects, such
//! as registers or queues.

mod clock;
mod guess;
mod initial;
mod pairing;
mod reading;
mod typed;

use clap::ValueEnum;
use quorate::consistency::{Budget, Consistency, Inapplicable, Least};
use serde::Serialize;

pub use self::reading::{read, read_live};
pub use crate::context::ObjectKind;
pub(crate) use crate::context::{Hints, WithoutNilReads};
use crate::datum::Datum;
use crate::workloads::{Summary, Workload};

/// The reason for a verdict that a tie leaves undecided.
pub(crate) const DEPENDS_ON_TIES: &str = "the verdict depends on events with the same time";

/// The meaning of a compare-and-swap that failed.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, ValueEnum)]
pub enum FailedCas {
    /// It had no effect and implies nothing about the value (as in Jepsen)
    #[default]
    NotDone,
    /// It found a value other than the expected one
    FoundAnother,
}

/// How a file is read.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Reading {
    /// The type of object. `None` infers it from the operations.
    pub object: Option<ObjectKind>,
    /// The initial value of every object, or `None` for the default. To give registers different
    /// initial values, pass a map from keys to values.
    pub initial: Option<Datum>,
    /// The meaning of a compare-and-swap that failed.
    pub failed_cas: FailedCas,
    /// If `true`, each event's value is read as a `[key value]` pair, whose key names the object.
    /// If `false`, the reader infers from the file whether the values are such pairs.
    pub is_keyed: bool,
    /// Disables the interpretation of two-element values as `[key value]` (`--no-keys`).
    pub has_no_keys: bool,
    /// Orders the events by line, and not by time (`--ignore-times`).
    pub ignores_times: bool,
    /// Leaves out the reads that returned nil (`--ignore-nil-reads`).
    pub ignores_nil_reads: bool,
    /// If a file is sorted by time, events with equal times are normally ordered by line. This
    /// option treats such events as concurrent instead.
    pub overlaps_ties: bool,
}

/// A history that was read from a file.
pub trait FileHistory {
    /// The name of the object's type, such as "register".
    fn object_kind(&self) -> &'static str;

    /// The number of operations, excluding those that failed.
    fn operations(&self) -> usize;

    /// The number of client sessions. Each process in the file is one session.
    fn sessions(&self) -> usize;

    /// Checks the history against a consistency model. If the model can be checked for each object
    /// separately, as linearizability can, the result has one judgement per object. Otherwise it
    /// has a single judgement for the whole history.
    ///
    /// Linearizability implies every other model and is usually cheaper to check, so this method
    /// tries it first, with a `budget` of its own.
    ///
    /// # Errors
    ///
    /// If the model does not apply to these operations.
    fn judge(
        &self,
        consistency: Consistency,
        budget: Budget,
    ) -> Result<Vec<Judgement>, Inapplicable>;

    /// Runs the model's own check, and returns only the verdict, or `None` if it is undecided.
    ///
    /// # Errors
    ///
    /// If `consistency` is not defined for the operations in this history.
    fn satisfies(
        &self,
        consistency: Consistency,
        budget: Budget,
    ) -> Result<Option<bool>, Inapplicable>;

    /// The limit that ends a check of `consistency` if the check reaches no verdict, as a clause
    /// that can follow "because".
    fn limit(&self, consistency: Consistency, budget: Budget) -> String;

    /// Whether every event has a time in whole nanoseconds, which Δ-atomicity requires.
    fn has_times(&self) -> bool;

    /// The smallest Δ, in nanoseconds, for which the history is Δ-atomic:
    /// [`quorate::consistency::least_delta`].
    ///
    /// # Errors
    ///
    /// If Δ-atomicity is not defined for the operations in this history.
    fn least_delta(&self, budget: Budget) -> Result<Least<u64>, Inapplicable>;

    /// The smallest k for which the history is k-atomic: [`quorate::consistency::least_k`].
    ///
    /// # Errors
    ///
    /// If k-atomicity is not defined for the operations in this history.
    fn least_k(&self, budget: Budget) -> Result<Least<u64>, Inapplicable>;

    /// What was assumed while the file was read.
    fn assumptions(&self) -> &Assumptions;

    /// Lets the reader and the command add to the assumptions.
    fn assumptions_mut(&mut self) -> &mut Assumptions;

    /// Like [`FileHistory::judge`], but calls `report` with each judgement as soon as it is known.
    /// For a violation, `report` also receives hints about what would make the history pass, such
    /// as a different initial value.
    fn judge_each(
        &self,
        consistency: Consistency,
        budget: Budget,
        report: &mut dyn FnMut(Judgement, Hints),
    ) -> Result<(), Inapplicable>;

    /// Looks for other assumptions, such as another initial value, under which the whole history
    /// would satisfy `consistency`. Call this only after a violation.
    fn hints(&self, consistency: Consistency, budget: Budget) -> Hints;

    /// Whether any operation is known to have taken effect.
    fn has_results(&self) -> bool;

    /// Runs the Jepsen-style checker for `workload` on each key.
    fn check_workload(&self, workload: Workload) -> Result<Vec<Summary>, String>;
}

/// Whether a model depends on real time. The other models depend only on session order.
pub(crate) fn uses_real_time(consistency: Consistency) -> bool {
    matches!(
        consistency,
        Consistency::Linearizable
            | Consistency::Regular(_)
            | Consistency::Safe(_)
            | Consistency::DeltaAtomic(_)
            | Consistency::KAtomic(_)
    )
}

/// A verdict on one object of a history, or on all objects.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Judgement {
    /// The name of the object, or `None` if the verdict covers all objects.
    pub object: Option<String>,
    /// The number of operations that were checked.
    pub operations: usize,
    /// The result.
    pub finding: Finding,
}

/// The result of checking a history against a consistency model.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Finding {
    /// The history satisfies the model.
    Holds(Reason),
    /// The history violates the consistency model. The listed operations are a counterexample: see
    /// [`quorate::consistency::Violation`].
    Violated(Vec<ToldOperation>),
    /// The check reached no verdict, usually because of [`FileHistory::limit`].
    Undecided,
}

/// Evidence that a history satisfies a consistency model. This type mirrors
/// [`quorate::consistency::Explanation`], but identifies each operation by the line number of its
/// invocation.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Reason {
    /// The name of the stronger model that was checked instead, if there is one. `orders` then has
    /// the evidence for that model.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub implied_by: Option<&'static str>,
    /// Orderings of the operations that explain the observed results. Depending on the consistency
    /// model, there is one ordering for the whole history or one per session.
    pub orders: Vec<Vec<u64>>,
    /// Pairs of a read and the write that it observed, both given as line numbers. The write is
    /// `None` if the read observed the initial value.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reads_from: Vec<(u64, Option<u64>)>,
}

/// An operation, formatted for a report.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct ToldOperation {
    /// The client process that invoked the operation.
    pub process: String,
    /// The invocation's position among all invocations and responses in the report, counted from 1.
    pub invoked: u64,
    /// The response's position, counted like `invoked`, or `None` if the outcome is unknown.
    pub returned: Option<u64>,
    /// The request, and what is known of the response.
    #[serde(rename = "operation")]
    pub text: String,
}

/// What the checker assumed while reading a file, for display in the report. A field is `None` if
/// no assumption was needed, for example because the user gave the value with a flag.
#[derive(Debug, Default, Serialize)]
pub struct Assumptions {
    pub format: String,
    pub object: Option<&'static str>,
    pub keys: Option<&'static str>,
    /// The assumed initial value, in EDN.
    pub initial: Option<String>,
    /// Whether sorting by time changed the order of the events.
    pub reordered: bool,
    /// Further remarks for the report, for example that a key of `--initial` matches no register.
    pub notes: Vec<String>,
    /// Whether the file has any event. A fault injected by Jepsen's nemesis counts as an event.
    #[serde(skip)]
    pub has_events: bool,
    /// Whether events with equal timestamps were treated as concurrent. Otherwise they keep their
    /// order in the file.
    #[serde(skip)]
    pub overlaps_ties: bool,
}
