//! Reduces a history that violates a model to a small violation.
//!
//! A subhistory may violate the model only because it lacks the write that a read saw, so it is not
//! enough to check the subhistory. Its violation must imply that of the whole history. Two stages
//! ensure that:
//!
//! 1. [`projection`] applies transformations under which every correct history stays correct.
//! 2. If values repeat, many writes remain. [`optional`] omits them for linearizability of any
//!    object, and [`sources`] for the other models of registers.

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

/// One check may use `1 / ATTEMPTS` of the remaining budget, so a hard check does not end a stage.
const ATTEMPTS: u64 = 4;

/// Checks a history. The result is `None` if it is correct, or too hard to decide.
type IsWrong<'a, S> = dyn FnMut(&[Call<S>]) -> Result<Option<WrongPart>, Exhausted> + 'a;

/// Each stage has its own budget, and keeps its progress if the budget runs out.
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
    // These models do not require another session's swap to succeed, so it has no single source.
    let has_loose_swaps = matches!(
        consistency,
        Pram | Causal | CausalConvergence | CausalMemory
    ) && Registers::new(specification, operations).is_none();
    // A safe register's read is unconstrained if it overlaps a write of any value.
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

/// Whether the marked operations violate the model, whichever others are added.
type Suffices<'a> = dyn FnMut(&[bool]) -> Result<bool, Exhausted> + 'a;

/// Unmarks as many of the `candidates` as possible, and prefers to keep late ones. The marked
/// operations must suffice at first, and they do after each step.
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
    // A violation is usually near the end, so try short suffixes first.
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
