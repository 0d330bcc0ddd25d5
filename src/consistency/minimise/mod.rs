//! Shrinks a history that violates a consistency model to a small counterexample.
//!
//! Removing operations can create a spurious violation, for example by removing the write that a
//! read saw. A smaller history is therefore accepted only if its violation implies that the whole
//! history violates the model too. Minimisation has two stages, which both follow this rule:
//!
//! 1. The [`projection`] module applies transformations that keep every correct history correct.
//!    This stage leaves many writes if values repeat.
//! 2. A second module removes more operations. [`optional`] handles linearizability and
//!    Δ-atomicity, on any object. [`sources`] handles the other models, on registers only.

mod optional;
mod projection;
mod sources;

use alloc::vec::Vec;

use self::projection::{Allowed, Projection};
use super::model::Consistency::{
    self, Causal, CausalConvergence, CausalMemory, DeltaAtomic, Linearizable, Pram, Safe,
    Sequential,
};
use super::procedures::find;
use super::registers::Registers;
use super::search::{Budget, Exhausted};
use super::specification::{Call, Specification};
use super::staleness::with_earlier_reads;
use super::verdict::{Finding, Violation, WrongPart};

/// Each check may use `1 / ATTEMPTS` of the remaining budget, so that no single check exhausts it.
const ATTEMPTS: u64 = 4;

/// Returns the violating part of a history, or `None` if the history is correct or undecided.
type IsWrong<'a, S> = dyn FnMut(&[Call<S>]) -> Result<Option<WrongPart>, Exhausted> + 'a;

/// Shrinks a violation in two stages: `projection`, then either `optional` or `sources`. Each stage
/// gets the full `budget`, and keeps its progress if the budget runs out.
pub(super) fn minimise<S: Specification>(
    consistency: Consistency,
    specification: &S,
    operations: &[&Call<S>],
    part: &WrongPart,
    budget: Budget,
) -> Violation<S> {
    let checker = |mut left: Budget| {
        move |operations: &[Call<S>]| {
            left.spend_all(operations.len())?;
            let operations: Vec<&Call<S>> = operations.iter().collect();
            let find = |budget: &mut _| find(consistency, specification, &operations, budget);
            Ok(match left.attempt(ATTEMPTS, find) {
                Some(Finding::Wrong(wrong)) => Some(wrong),
                _ => None,
            })
        }
    };
    // Removing writes is sound only if each operation observes at most one write. Under these
    // models, a swap can observe several: it may succeed in one session's view and fail in
    // another's.
    let has_loose_swaps = matches!(
        consistency,
        Pram | Causal | CausalConvergence | CausalMemory
    ) && Registers::new(specification, operations).is_none();
    // A safe register may return anything during a write, so removing any write that overlaps a
    // read could create a spurious violation.
    let is_safe = matches!(consistency, Safe(_));
    let allowed = Allowed {
        values: !has_loose_swaps && !is_safe,
        parts: matches!(consistency, Linearizable | Sequential | DeltaAtomic(_)),
        rounds: matches!(consistency, Linearizable | DeltaAtomic(_)),
    };
    let mut projection = Projection {
        specification,
        operations: operations.iter().copied().cloned().collect(),
        is_wrong: &mut checker(budget),
    };
    projection.reduce(part, allowed).ok();
    let mut operations = projection.operations;

    let needed = match consistency {
        Linearizable => optional::needed(specification, &operations, budget),
        DeltaAtomic(delta) => {
            let earlier = with_earlier_reads(specification, &Vec::from_iter(&operations), delta);
            optional::needed(specification, &earlier, budget)
        }
        _ if has_loose_swaps => return Violation { operations },
        _ => sources::needed(specification, &operations, is_safe, &mut checker(budget)),
    };
    let mut needed = needed.into_iter();
    operations.retain(|_| needed.next() == Some(true));
    Violation { operations }
}

/// Tests whether the operations marked `true` violate the model, even if any subset of the other
/// operations is added back.
type Suffices<'a> = dyn FnMut(&[bool]) -> Result<bool, Exhausted> + 'a;

/// Sets `kept[i]` to `false` for as many indices in `candidates` as possible, trying early ones
/// first. `suffices(kept)` must hold on entry, and still holds on return, even after an error.
fn omit(
    kept: &mut [bool],
    mut candidates: Vec<usize>,
    suffices: &mut Suffices<'_>,
) -> Result<(), Exhausted> {
    let mut try_without = |omitted: &[usize]| {
        omitted.iter().for_each(|at| kept[*at] = false);
        let result = suffices(kept);
        if result != Ok(true) {
            omitted.iter().for_each(|at| kept[*at] = true);
        }
        result
    };
    // A violation is usually near the end, so first try to keep only the last few candidates.
    let mut suffix = 0;
    while suffix < candidates.len() {
        let start = candidates.len() - suffix;
        if try_without(&candidates[..start])? {
            candidates.drain(..start);
            break;
        }
        suffix = 2 * suffix + 1;
    }
    let mut size = candidates.len().div_ceil(2);
    while size > 0 {
        let mut from = 0;
        while from < candidates.len() {
            let range = from..candidates.len().min(from + size);
            match try_without(&candidates[range.clone()])? {
                true => drop(candidates.drain(range)),
                false => from += size,
            }
        }
        size /= 2;
    }
    Ok(())
}
