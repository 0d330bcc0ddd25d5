//! Removes the faults that a violation does not need.

use crate::outcome::{Outcome, Violation};
use crate::plan::Plan;

/// A plan that still has the violation, and loses it if any one further fault is removed. `run` is
/// usually [`run`](crate::run).
pub fn shrink(mut plan: Plan, violation: Violation, run: impl Fn(&Plan) -> Outcome) -> Plan {
    let mut size = plan.faults.len();
    while size > 0 {
        let numbers = Vec::from_iter(plan.faults.keys().copied());
        // Later faults first, because their removal does not change the earlier part of the run.
        for removed in numbers.rchunks(size) {
            let mut smaller = plan.clone();
            smaller.faults.retain(|number, _| !removed.contains(number));
            if run(&smaller).violations.contains_key(&violation) {
                plan = smaller;
            }
        }
        if size > 1 || plan.faults.len() == numbers.len() {
            size /= 2;
        }
    }
    plan
}
