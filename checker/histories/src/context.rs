//! Metadata of a history: its object type, its source lines, and possible causes of a violation.

use clap::ValueEnum;
use serde::Serialize;

use crate::datum::Datum;

/// The type of the objects in a history.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum ObjectKind {
    /// read, write, cas
    Register,
    /// txn (atomic reads and writes of several registers)
    MultiRegister,
    /// get, put, append, delete, cas
    Map,
    /// read, add
    Counter,
    /// read, add, remove
    Set,
    /// enqueue, dequeue
    Queue,
    /// acquire, release
    Mutex,
}

/// An operation's metadata from the file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin {
    /// The line of the invocation.
    pub line: u32,
    /// Whether the operation has Jepsen's mark `:final? true`.
    pub is_final: bool,
    /// Whether the same process later tried to read the object, and got no result.
    pub precedes_failed_read: bool,
}

/// Possible harmless explanations of a violation, such as a wrong guess at the initial value.
#[derive(Clone, Debug, Default)]
pub struct Hints {
    /// An initial value that removes the violation, guessed from the first reads. Always `None` if
    /// the user gave the initial value.
    pub initial: Option<Datum>,
    /// Whether the violation disappears if events with equal times are treated as concurrent.
    pub depends_on_ties: bool,
    /// The verdict with `--ignore-nil-reads`, if the violation depends on a read of nil.
    pub without_nil_reads: Option<WithoutNilReads>,
}

/// The verdict that an inconsistent history would get with `--ignore-nil-reads`, which ignores the
/// reads that returned nil.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum WithoutNilReads {
    Holds,
    /// The history is inconsistent even without the reads that returned nil.
    Violated,
    Undecided,
}
