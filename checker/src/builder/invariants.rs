//! A search can stop at a violation of liveness before it has decided the invariants. This module
//! evaluates them along that counterexample, because a violation of safety is the graver finding.

use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate_engine::check::{Checked, ErasedCheck};

use crate::properties::validate::steps;
use crate::properties::{Answer, Condition, Run};
use crate::search::erased::ErasedModel;

/// Refutes each undecided safety property that an unexpected counterexample to liveness violates.
pub fn check_along_counterexamples(check: &ErasedCheck, checked: &mut Checked) {
    let mut runs = Vec::new();
    for verdict in &checked.found.verdicts {
        if verdict.property.expected
            && verdict.property.condition.is_liveness()
            && let Some(run) = verdict.counterexample()
        {
            runs.push(first_steps(run, run.steps.len()));
        }
    }
    for verdict in &mut checked.found.verdicts {
        let name = verdict.property.name;
        let is_refused = checked.facts.refused.iter().any(|it| it.name == name);
        // The checker's own properties have no declared kind.
        if verdict.answer != Answer::Undecided || is_refused || check.declared_kind(name).is_none()
        {
            continue;
        }
        for run in &runs {
            let find = || violation(&check.claimed.model, &verdict.property.condition, run);
            // A predicate that panics stays undecided, so that the counterexample is not lost.
            if let Ok(Some(length)) = catch_unwind(AssertUnwindSafe(find)) {
                verdict.answer = Answer::Fails;
                verdict.witness = Some(first_steps(run, length));
                break;
            }
        }
    }
}

/// The number of steps after which `run` has violated a safety condition.
fn violation(
    model: &ErasedModel,
    condition: &Condition<ErasedModel>,
    run: &Run<ErasedModel>,
) -> Option<usize> {
    match condition {
        Condition::Always(holds) => run.states().position(|state| !holds(model, state)),
        Condition::EveryStep(holds) => {
            let step = steps(run).position(|(from, action, to)| !holds(model, from, action, to))?;
            Some(step + 1)
        }
        _ => None,
    }
}

fn first_steps(run: &Run<ErasedModel>, count: usize) -> Run<ErasedModel> {
    Run {
        initial: run.initial.clone(),
        steps: run.steps[..count].to_vec(),
        cycle: None,
    }
}
