//! Linearizability: each operation takes effect at one moment between its invocation and its return
//! (Herlihy, Wing: *Linearizability: A Correctness Condition for Concurrent Objects*, TOPLAS 12(3),
//! 1990).
//!
//! Linearizability is local (their theorem 1): a history is linearizable if and only if each
//! object's subhistory is. Objects are therefore checked separately.
//!
//! Two cases need no search: the `zones` module checks registers with unique values, and the `sets`
//! module checks grow-only sets. All other histories need a backtracking search.

use alloc::vec::Vec;

use hashbrown::HashMap;

use super::history::Moment;
use super::search::{self, Budget, Exhausted, Found};
use super::specification::{Access, Call, Specification, access};
use super::verdict::{Explanation, Finding, WrongPart};
use super::zones::{self, Zones};

/// Checks the operations of one object.
pub(super) fn find<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Finding, Exhausted> {
    let without_search = match specification.as_set() {
        Some(set) => set.linearize(operations),
        None => zones::zones(specification, operations).map(|zones| match zones {
            Zones::Order(order) => Ok(order),
            Zones::Contradiction(places) => Err(places),
        }),
    };
    match without_search {
        Some(Ok(order)) => return Ok(Finding::Holds(Explanation::of_order(order))),
        Some(Err(places)) => return Ok(Finding::Wrong(WrongPart::Operations(places))),
        None => {}
    }
    let seen = seen(specification, operations);
    let searched: Vec<&Call<S>> = seen.iter().map(|place| operations[*place]).collect();
    Ok(match search::search(specification, &searched, budget)? {
        Found::Order(order) => {
            let mut explanation = Explanation::of_order(order);
            explanation.renumber(&seen);
            Finding::Holds(explanation)
        }
        Found::Stuck(place) => Finding::Wrong(WrongPart::UntilReturn(seen[place])),
    })
}

/// The indices of the operations that the search must consider.
///
/// For a register, an operation with an unknown outcome is handled according to its kind:
///
/// * A read is omitted.
/// * A swap is kept.
/// * A write is kept only if a response may depend on it. That requires one of three events after
///   the write's invocation: a read returns its value, a swap expects its value, or any swap fails.
pub(super) fn seen<S: Specification>(specification: &S, operations: &[&Call<S>]) -> Vec<usize> {
    let all = || (0..operations.len()).collect();
    if specification.as_register().is_none() {
        return all();
    }
    // `last_seen` holds the last time that a read returned each value or a swap expected it.
    // `last_failed` is the last time that any swap failed.
    let mut last_seen: HashMap<&S::Value, Moment> = HashMap::new();
    let mut last_failed: Option<Moment> = None;
    for call in operations {
        let returned = call.returned.unwrap_or(Moment::MAX);
        match access(specification, call) {
            Some(
                Access::Read(value)
                | Access::Swap {
                    expected: value, ..
                },
            ) => {
                let last = last_seen.entry(value).or_insert(returned);
                *last = returned.max(*last);
            }
            Some(Access::FailedSwap { .. }) => last_failed = last_failed.max(Some(returned)),
            Some(Access::Write(_) | Access::Unread) => {}
            // Any other kind of operation may have observed any write, so omit nothing.
            None => return all(),
        }
    }
    let is_seen = |place: &usize| match access(specification, operations[*place]) {
        Some(Access::Write(value)) if operations[*place].returned.is_none() => {
            let last = last_seen.get(value).copied().max(last_failed);
            last.is_some_and(|last| last >= operations[*place].invoked)
        }
        Some(Access::Unread) => false,
        _ => true,
    };
    (0..operations.len()).filter(is_seen).collect()
}
