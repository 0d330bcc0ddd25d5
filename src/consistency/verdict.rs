//! Verdicts on a history, each with its reason.

use alloc::vec::Vec;

use derive_where::derive_where;

use super::search::Exhausted;
use super::specification::{Call, Specification};

/// Whether a history satisfies a consistency model.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Verdict<S: Specification> {
    /// It does.
    Holds(Explanation),
    /// It does not.
    Violated(Violation<S>),
    /// The budget was too small.
    Undecided,
}

/// Why a history satisfies a model. Operations are named by their places in the history; those whose outcome is unknown are
/// missing if they need not have taken effect.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Explanation {
    /// Orders of operations: one of all, or one for each session, as the model has it; of writes alone, where the model orders
    /// nothing else.
    pub orders: Vec<Vec<usize>>,
    /// Each read with the write that it has its value from, `None` where that is the initial value: of models that are about
    /// registers.
    pub reads_from: Vec<(usize, Option<usize>)>,
}

impl Explanation {
    /// One order.
    pub(super) fn of_order(order: Vec<usize>) -> Self {
        Self {
            orders: alloc::vec![order],
            reads_from: Vec::new(),
        }
    }

    /// Names each operation by this number in place of its own.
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

/// The outcome of judging a history.
pub(super) enum Finding {
    Holds(Explanation),
    Wrong(WrongPart),
}

/// A part of a wrong history from which the rest may be cut.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum WrongPart {
    /// The operations at these places.
    Operations(Vec<usize>),
    /// All events until the operation at this place returned. A swap that failed later may succeed in it: judge it again.
    UntilReturn(usize),
    /// All operations.
    Everything,
}

/// Why there is no finding.
pub(super) enum Stop {
    Exhausted,
    Inapplicable,
}

impl From<Exhausted> for Stop {
    fn from(_: Exhausted) -> Self {
        Self::Exhausted
    }
}
