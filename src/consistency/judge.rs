//! Checks a history against a consistency model.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use thiserror::Error;

use super::history::{Object, Operation};
use super::minimise::minimise;
use super::model::Consistency;
use super::procedures::find;
use super::search::Budget;
use super::specification::{Call, Specification};
use super::verdict::{Finding, Stop, Verdict};

/// The model applies only to reads and writes of registers, but the history has other operations.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
#[error("{} applies only to reads and writes of registers", .0.name())]
pub struct Inapplicable(pub Consistency);

/// Whether a history satisfies a model, or `None` if the budget runs out. This is cheaper than
/// [`judge`], because it does not minimise violations.
///
/// If the model is local (checked per object), each object gets the full `budget`. Otherwise the
/// budget covers the whole history.
///
/// # Errors
///
/// If the model does not apply to these operations.
pub fn satisfies<S: Specification>(
    consistency: Consistency,
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<Option<bool>, Inapplicable> {
    let mut holds = Some(true);
    for places in parts(consistency, operations).into_values() {
        let part: Vec<&Call<S>> = places.iter().map(|place| &operations[*place]).collect();
        match find(consistency, specification, &part, &mut { budget }) {
            Err(Stop::Inapplicable) => return Err(Inapplicable(consistency)),
            Err(Stop::Exhausted) => holds = None,
            Ok(Finding::Holds(_)) => {}
            Ok(Finding::Wrong(_)) => return Ok(Some(false)),
        }
    }
    Ok(holds)
}

/// Groups the operation indices by object if the model is local. Otherwise they form one group.
fn parts<Q, A>(
    consistency: Consistency,
    operations: &[Operation<Q, A>],
) -> BTreeMap<Option<Object>, Vec<usize>> {
    let mut parts: BTreeMap<Option<Object>, Vec<usize>> = BTreeMap::new();
    for (place, operation) in operations.iter().enumerate() {
        let object = consistency.is_local().then_some(operation.object);
        parts.entry(object).or_default().push(place);
    }
    parts
}

/// Checks a history against a model, and returns verdicts with evidence.
///
/// If the model is local (checked per object), each object has its own verdict and gets the full
/// `budget`. Otherwise there is one verdict, under the key `None`. Minimising a violation may cost
/// up to twice `budget` on top of the check itself. An empty history has no verdicts.
///
/// # Errors
///
/// If the model does not apply to these operations.
pub fn judge<S: Specification>(
    consistency: Consistency,
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<BTreeMap<Option<Object>, Verdict<S>>, Inapplicable> {
    let mut verdicts = BTreeMap::new();
    for (object, places) in parts(consistency, operations) {
        let part: Vec<&Call<S>> = places.iter().map(|place| &operations[*place]).collect();
        let verdict = match find(consistency, specification, &part, &mut { budget }) {
            Err(Stop::Inapplicable) => return Err(Inapplicable(consistency)),
            Err(Stop::Exhausted) => Verdict::Undecided,
            Ok(Finding::Holds(mut explanation)) => {
                explanation.renumber(&places);
                Verdict::Holds(explanation)
            }
            Ok(Finding::Wrong(wrong)) => {
                let violation = minimise(consistency, specification, &part, &wrong, budget);
                Verdict::Violated(violation)
            }
        };
        verdicts.insert(object, verdict);
    }
    Ok(verdicts)
}
