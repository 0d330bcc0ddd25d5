//! Shrinks a violation on registers by omitting writes. This works for any consistency model.
//!
//! An operation observes at most one write, its *source*. Omitting a source could create a spurious
//! violation. This module therefore tries every way to add back at most one source per kept
//! operation. It omits writes only if all the resulting histories violate the model.
//!
//! This test is sound because a correct history stays correct without its unobserved writes. If the
//! whole history were correct, one of the resulting histories would be correct too.

use alloc::vec;
use alloc::vec::Vec;

use super::super::search::Exhausted;
use super::super::specification::{Access, Call, Specification, access};
use super::{IsWrong, omit};

/// The maximum number of source combinations to check in one attempt to omit writes.
const CHOICES_MAX: usize = 1 << 16;

/// This stage is skipped if the history has more than this many (write, other operation) pairs.
const PAIRS_MAX: usize = 1 << 22;

/// Returns whether to keep each operation. The following operations are kept:
///
/// * the operations that the violation needs
/// * one possible source for each read or swap
/// * if `keeps_overlapping` is set, every write that overlaps a read
pub(super) fn needed<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    keeps_overlapping: bool,
    is_wrong: &mut IsWrong<'_, S>,
) -> Vec<bool> {
    let mut kept = vec![true; operations.len()];
    let accesses = operations.iter().map(|call| access(specification, call));
    let Some(accesses) = accesses.collect::<Option<Vec<_>>>() else {
        return kept;
    };
    let (mut writes, observers): (Vec<usize>, Vec<usize>) =
        (0..operations.len()).partition(|at| matches!(accesses[*at], Access::Write(_)));
    if writes.len().saturating_mul(observers.len()) > PAIRS_MAX {
        return kept;
    }
    let may_observe = |observer: usize, write: usize| {
        operations[observer].object == operations[write].object
            && match (accesses[observer], accesses[write]) {
                (
                    Access::Read(seen) | Access::Swap { expected: seen, .. },
                    Access::Write(value) | Access::Swap { new: value, .. },
                ) => seen == value,
                (Access::FailedSwap { expected }, Access::Write(value)) => expected != value,
                _ => false,
            }
    };
    let sources = observers.iter().map(|observer| {
        let latest_first = writes.iter().rev().copied();
        Vec::from_iter(latest_first.filter(|write| may_observe(*observer, *write)))
    });
    let sources: Vec<Vec<usize>> = sources.collect();
    if keeps_overlapping {
        writes.retain(|write| {
            let write = &operations[*write];
            let mut reads = observers.iter().map(|read| &operations[*read]);
            reads.all(|read| read.precedes(write) || write.precedes(read))
        });
    }

    let mut is_wrong = |chosen: &[usize]| {
        let chosen = Vec::from_iter(chosen.iter().map(|at| operations[*at].clone()));
        Ok(is_wrong(&chosen)?.is_some())
    };
    let mut suffices = |kept: &[bool]| is_wrong_with_any_sources(kept, &sources, &mut is_wrong);
    omit(&mut kept, writes, &mut suffices).ok();

    for (observer, sources) in observers.iter().zip(&sources) {
        let is_past = |write: &&usize| !operations[*observer].precedes(&operations[**write]);
        let is_shown = (0..kept.len()).any(|at| kept[at] && may_observe(*observer, at));
        if let Some(source) = sources.iter().find(is_past).or(sources.first()) {
            kept[*source] |= !is_shown;
        }
    }
    kept
}

/// Whether the kept operations still violate the model when sources are added back. `sources` lists
/// the possible sources of each read or swap. The check tries every combination that takes at most
/// one write from each list.
fn is_wrong_with_any_sources(
    kept: &[bool],
    sources: &[Vec<usize>],
    is_wrong: &mut dyn FnMut(&[usize]) -> Result<bool, Exhausted>,
) -> Result<bool, Exhausted> {
    let omitted =
        |writes: &Vec<usize>| Vec::from_iter(writes.iter().copied().filter(|at| !kept[*at]));
    let sources: Vec<Vec<usize>> = sources.iter().map(omitted).collect();
    // The `+ 1` counts the choice of adding back no write for an operation.
    let choices = (sources.iter()).fold(1, |product: usize, writes| {
        product.saturating_mul(writes.len() + 1)
    });
    let kept: Vec<usize> = (0..kept.len()).filter(|at| kept[*at]).collect();
    if choices > CHOICES_MAX {
        return Ok(false);
    }
    for mut choice in 0..choices {
        let mut chosen = kept.clone();
        for writes in &sources {
            chosen.extend(writes.get(choice % (writes.len() + 1)));
            choice /= writes.len() + 1;
        }
        chosen.sort_unstable();
        chosen.dedup();
        if !is_wrong(&chosen)? {
            return Ok(false);
        }
    }
    Ok(true)
}
