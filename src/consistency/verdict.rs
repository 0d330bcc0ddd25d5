//! Verdicts on a history, with their evidence.

use alloc::vec::Vec;

use derive_where::derive_where;

use super::search::Exhausted;
use super::specification::{Call, Specification};

/// Whether a history satisfies a consistency model.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Verdict<S: Specification> {
    /// The history satisfies the model.
    Holds(Explanation),
    /// The history violates the model.
    Violated(Violation<S>),
    /// The budget was too small.
    Undecided,
}

/// Evidence that a history satisfies a model. Operations are identified by their indices in the
/// history. Those with an unknown outcome may be omitted.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Explanation {
    /// One shared order or one order per session, depending on the model. Some models order only
    /// the writes.
    pub orders: Vec<Vec<usize>>,
    /// Pairs of a read and the write that it reads from, where `None` stands for the initial value.
    /// Only procedures that are specific to registers fill in this list.
    pub reads_from: Vec<(usize, Option<usize>)>,
}

impl Explanation {
    pub(super) fn of_order(order: Vec<usize>) -> Self {
        Self {
            orders: alloc::vec![order],
            reads_from: Vec::new(),
        }
    }

    /// Replaces each operation index `i` with `numbers[i]`.
    pub(super) fn renumber(&mut self, numbers: &[usize]) {
        let orders = self.orders.iter_mut().flatten();
        let reads = self.reads_from.iter_mut();
        let reads = reads.flat_map(|(read, write)| [Some(read), write.as_mut()]);
        for place in orders.chain(reads.flatten()) {
            *place = numbers[*place];
        }
    }
}

/// A part of a history that violates the model, and still does if any of the omitted operations are
/// added. It is therefore a reason why the whole history violates the model. A mutex's violation
/// may also omit the first acquires together with as many releases, which cancel out.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub struct Violation<S: Specification> {
    /// Its operations. An operation that returned after the violation has an unknown outcome here.
    /// A swap from an omitted value becomes a write. The reads of a set, and the operations of a
    /// multi-register, exclude the elements and keys that are omitted.
    pub operations: Vec<Call<S>>,
}

/// The result of a decision procedure, before any violation is minimised.
pub(super) enum Finding {
    Holds(Explanation),
    Wrong(WrongPart),
}

/// The part of a history that contains a violation.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum WrongPart {
    /// The operations with these indices.
    Operations(Vec<usize>),
    /// The prefix that ends with this operation's response. The prefix must be checked again,
    /// because a swap that failed later has an unknown outcome in it and may succeed.
    UntilReturn(usize),
    /// All operations.
    Everything,
}

/// Why a decision procedure stopped without a result.
pub(super) enum Stop {
    Exhausted,
    Inapplicable,
}

impl From<Exhausted> for Stop {
    fn from(_: Exhausted) -> Self {
        Self::Exhausted
    }
}
