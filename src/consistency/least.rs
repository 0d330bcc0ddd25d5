//! Measures staleness: the smallest Δ or k for which a history is Δ-atomic or k-atomic.

use core::num::NonZeroU32;

use super::history::{Moment, Operation};
use super::judge::{Inapplicable, satisfies};
use super::model::Consistency;
use super::search::Budget;
use super::specification::{Call, Specification};

/// How stale the reads of a history are.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Least<T> {
    /// The smallest Δ or k for which the model holds.
    Is(T),
    /// No Δ or k is large enough, for example because a read returned a value that nobody wrote.
    None,
    /// One of the checks ran out of budget.
    Undecided,
}

/// Finds the smallest Δ for which a history is [`Consistency::DeltaAtomic`], in the unit of the
/// history's timestamps. Each check of one object with one Δ gets the full `budget`.
///
/// # Errors
///
/// If the model does not apply to these operations.
pub fn least_delta<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<Least<Moment>, Inapplicable> {
    let moments = |operation: &Operation<_, _>| operation.returned.unwrap_or(operation.invoked);
    let latest = operations.iter().map(moments).max().unwrap_or(0);
    least(0, latest + 1, |delta| {
        let consistency = Consistency::DeltaAtomic(delta);
        satisfies(consistency, specification, operations, budget)
    })
}

/// Finds the smallest k for which a history is [`Consistency::KAtomic`]. Each check of one object
/// with one k gets the full `budget`.
///
/// # Errors
///
/// If the model does not apply to these operations.
pub fn least_k<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<Least<u64>, Inapplicable> {
    // With k = `most`, a read may already return any earlier write or the initial value.
    let most = u32::try_from(operations.len() + 1).unwrap_or(u32::MAX);
    least(1, most.into(), |k| {
        let k = u32::try_from(k).ok().and_then(NonZeroU32::new);
        let consistency = Consistency::KAtomic(k.expect("from 1 to the most"));
        satisfies(consistency, specification, operations, budget)
    })
}

/// The smallest number in `from..=to` that satisfies `holds`, which must be monotonic.
fn least(
    from: u64,
    to: u64,
    holds: impl Fn(u64) -> Result<Option<bool>, Inapplicable>,
) -> Result<Least<u64>, Inapplicable> {
    // Search upwards in doubling steps, because a large Δ or k is rare and can be slow to check.
    let (mut low, mut step) = (from, 1);
    let mut high = loop {
        let tried = from.saturating_add(step - 1).min(to);
        match holds(tried)? {
            None => return Ok(Least::Undecided),
            Some(true) => break tried,
            Some(false) if tried == to => return Ok(Least::None),
            Some(false) => low = tried + 1,
        }
        step = step.saturating_mul(2);
    };
    while low < high {
        let middle = low + (high - low) / 2;
        match holds(middle)? {
            None => return Ok(Least::Undecided),
            Some(true) => high = middle,
            Some(false) => low = middle + 1,
        }
    }
    Ok(Least::Is(high))
}
