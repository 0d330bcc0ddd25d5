//! How stale the reads of a history are: the least member of a family of models that it satisfies.

use core::num::NonZeroU32;

use super::history::{Moment, Operation};
use super::judge::{Inapplicable, satisfies};
use super::model::Consistency;
use super::search::Budget;
use super::specification::{Call, Specification};

/// How stale the reads of a history are.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Least<T> {
    /// The least member of the family that holds.
    Is(T),
    /// None holds: something was read that was not written, or not yet.
    None,
    /// The budget was too small for a member.
    Undecided,
}

/// The least Δ, in the unit of the history's moments, for which a history is [`Consistency::DeltaAtomic`]. The budget is for each
/// object and each Δ that is tried.
///
/// # Errors
///
/// If the model is not about such operations.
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

/// The least k for which a history is [`Consistency::KAtomic`]. The budget is for each object and each k that is tried.
///
/// # Errors
///
/// If the model is not about such operations.
pub fn least_k<S: Specification>(
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<Least<u64>, Inapplicable> {
    // With all values that are ever written, and the first one, no read is too old.
    let most = u32::try_from(operations.len() + 1).unwrap_or(u32::MAX);
    least(1, most.into(), |k| {
        let k = u32::try_from(k).ok().and_then(NonZeroU32::new);
        let consistency = Consistency::KAtomic(k.expect("from 1 to the most"));
        satisfies(consistency, specification, operations, budget)
    })
}

/// The least number from `from` to `to` for which a condition holds. If the condition holds for a number, it must hold for all
/// above.
fn least(
    from: u64,
    to: u64,
    holds: impl Fn(u64) -> Result<Option<bool>, Inapplicable>,
) -> Result<Least<u64>, Inapplicable> {
    // Small ones first: a large one may be much harder to decide, and is seldom needed.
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
