//! Shrinks a violation by transformations under which every correct history stays correct.
//!
//! Each transformation removes one of the following:
//!
//! * a suffix of the history
//! * some reads
//! * all operations on one register value
//! * independent parts of an object, such as keys or elements
//! * the first acquire-release rounds of a mutex

use alloc::vec::Vec;
use core::ops::Range;

use hashbrown::HashSet;

use super::super::search::Exhausted;
use super::super::specification::{Access, Call, Specification, access};
use super::super::verdict::WrongPart;
use super::IsWrong;

/// Which transformations are sound for a model. Removing a suffix or reads is always sound.
#[derive(Clone, Copy)]
pub(super) struct Allowed {
    pub values: bool,
    pub parts: bool,
    pub rounds: bool,
}

/// A history that violates a model. Every step preserves the violation, so the reduction can stop
/// whenever the budget runs out.
pub(super) struct Projection<'a, 'b, S: Specification> {
    pub specification: &'a S,
    pub operations: Vec<Call<S>>,
    pub is_wrong: &'a mut IsWrong<'b, S>,
}

/// Removes a range of items from a history, such as the third to fifth read. Returns `None` if the
/// removal is impossible, for example because the history has only two reads.
type Without<S> = fn(&S, &[Call<S>], Range<usize>) -> Option<Vec<Call<S>>>;

impl<S: Specification> Projection<'_, '_, S> {
    pub fn reduce(&mut self, part: &WrongPart, allowed: Allowed) -> Result<(), Exhausted> {
        let specification = self.specification;
        self.cut_to(part)?;
        loop {
            let before = self.operations.len();
            self.omit_ranges(without_reads)?;
            if allowed.parts {
                self.omit_ranges(S::without_parts)?;
            }
            if allowed.rounds {
                self.omit_ranges(|specification, operations, rounds| match rounds.start {
                    0 => specification.without_rounds(operations, rounds.end),
                    _ => None,
                })?;
            }
            if allowed.values {
                for value in values(specification, &self.operations) {
                    if let Some(smaller) = without_value(specification, &self.operations, &value) {
                        self.try_smaller(smaller)?;
                    }
                }
            }
            if self.operations.len() == before {
                return Ok(());
            }
        }
    }

    /// Removes ranges of items as long as the violation persists, halving the range size each pass.
    fn omit_ranges(&mut self, without: Without<S>) -> Result<(), Exhausted> {
        let mut size = self.operations.len().div_ceil(2);
        while size > 0 {
            let mut from = 0;
            while let Some(smaller) =
                without(self.specification, &self.operations, from..from + size)
            {
                if !self.try_smaller(smaller)? {
                    from += size;
                }
            }
            size /= 2;
        }
        Ok(())
    }

    /// Reduces the history to `part`, if `part` still violates the model. Truncation can remove a
    /// violation: if a failed swap loses its response, the checker may assume that the swap
    /// succeeded.
    fn cut_to(&mut self, part: &WrongPart) -> Result<(), Exhausted> {
        let smaller = part_of(self.specification, &self.operations, part);
        if (self.is_wrong)(&smaller)?.is_some() {
            self.operations = smaller;
        }
        Ok(())
    }

    /// Replaces the history with `smaller` if that is still a violation. Returns whether it did.
    fn try_smaller(&mut self, smaller: Vec<Call<S>>) -> Result<bool, Exhausted> {
        let Some(part) = (self.is_wrong)(&smaller)? else {
            return Ok(false);
        };
        self.operations = smaller;
        self.cut_to(&part)?;
        Ok(true)
    }
}

fn part_of<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    part: &WrongPart,
) -> Vec<Call<S>> {
    match part {
        WrongPart::Everything => operations.to_vec(),
        WrongPart::Operations(places) => {
            let part = places.iter().map(|place| operations[*place].clone());
            let mut part: Vec<Call<S>> = part.collect();
            if let Some(set) = specification.as_set() {
                set.project(operations, &mut part);
            }
            part
        }
        WrongPart::UntilReturn(place) => {
            let mut operations = operations.to_vec();
            let end = operations[*place].returned;
            operations.retain(|operation| end.is_none_or(|end| operation.invoked <= end));
            for operation in &mut operations {
                if end.is_some() && operation.returned > end {
                    operation.returned = None;
                    operation.response = None;
                }
            }
            // A read with an unknown outcome constrains nothing.
            operations.retain(|operation| {
                operation.returned.is_some() || !is_read(specification, operation)
            });
            operations
        }
    }
}

fn is_read<S: Specification>(specification: &S, operation: &Call<S>) -> bool {
    specification.is_read(&operation.request, operation.response.as_ref())
}

fn without_reads<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    reads: Range<usize>,
) -> Option<Vec<Call<S>>> {
    let mut number = 0;
    let mut kept = operations.to_vec();
    kept.retain(|operation| {
        let is_left_out = is_read(specification, operation) && {
            number += 1;
            reads.contains(&(number - 1))
        };
        !is_left_out
    });
    (kept.len() < operations.len()).then_some(kept)
}

/// The distinct values written.
fn values<S: Specification>(specification: &S, operations: &[Call<S>]) -> Vec<S::Value> {
    let mut seen = HashSet::new();
    let written =
        operations
            .iter()
            .filter_map(|operation| match access(specification, operation)? {
                Access::Write(value) | Access::Swap { new: value, .. } => Some(value),
                Access::Read(_) | Access::Unread | Access::FailedSwap { .. } => None,
            });
    written
        .filter(|value| seen.insert(*value))
        .cloned()
        .collect()
}

/// Removes the operations that read or write `value`. A swap that expects `value` becomes a plain
/// write. Returns `None` if any swap failed, because `value` may have caused that failure.
fn without_value<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    value: &S::Value,
) -> Option<Vec<Call<S>>> {
    let mut kept = Vec::with_capacity(operations.len());
    for operation in operations {
        match access(specification, operation)? {
            Access::FailedSwap { .. } => return None,
            Access::Write(other) | Access::Read(other) if other == value => {}
            Access::Swap { new, .. } if new == value => {}
            Access::Swap { expected, new } if expected == value => {
                let (request, response) = specification.as_register()?.write(new);
                kept.push(Call::<S> {
                    request,
                    response: operation.response.as_ref().map(|_| response),
                    ..operation.clone()
                });
            }
            Access::Write(_) | Access::Read(_) | Access::Swap { .. } | Access::Unread => {
                kept.push(operation.clone());
            }
        }
    }
    Some(kept)
}
