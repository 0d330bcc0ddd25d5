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
    /// The check used up its budget before it reached a verdict.
    Undecided,
}

/// Evidence that a history satisfies a model. Operations are identified by their indices in the
/// history. Those with an unknown outcome may be omitted.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Explanation {
    /// Orderings of the operations: one for the whole history or one per session, depending on the
    /// model. Some models order only the writes.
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

/// A counterexample: a subhistory that shows why the whole history violates the model. The
/// violation remains if any of the omitted operations are added back.
///
/// A counterexample for a mutex may also omit the first n acquires and the first n releases, which
/// cancel out.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub struct Violation<S: Specification> {
    /// The operations, with these simplifications:
    ///
    /// * An operation that returned after the violation has an unknown outcome.
    /// * A compare-and-swap becomes a plain write if the write of its expected value is omitted.
    /// * A read of a set does not list omitted elements.
    /// * A multi-register operation does not list omitted keys.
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
    /// The prefix that ends with this operation's response. The caller must check that the prefix
    /// alone is a violation. If a swap fails after the prefix ends, its outcome is unknown within
    /// the prefix, and treating it as successful may make the prefix correct.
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
