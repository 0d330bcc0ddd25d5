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

/// The model is about registers that are read and written, and nothing else.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
#[error("{} applies only to reads and writes of registers", .0.name())]
pub struct Inapplicable(pub Consistency);

/// Whether a history satisfies a model, without a reason, which costs more than the answer; `None` if the budget, for each
/// object or for all, was too small.
///
/// # Errors
///
/// If the model is not about such operations.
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

/// The places of the operations that are judged together: of each object, or of all.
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

/// Judges a history by a model: each object, with this budget for each, if the model is local;
/// otherwise all objects together, under `None`. Minimising a violation may take twice the budget
/// in addition. A history without operations has no verdicts.
///
/// # Errors
///
/// If the model is not about such operations.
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
