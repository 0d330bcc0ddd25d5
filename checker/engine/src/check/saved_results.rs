//! Keeps the examples and counterexamples that a search has confirmed. A reduction may give up
//! later, and the search that replaces it may meet a limit before it finds them again.

use std::time::Duration;

use crate::properties::{Answer, Exploration, Run, Verdict};
use crate::search::actors::{Facts, Measured, Reduced};
use crate::search::erased::ErasedModel;

#[derive(Default)]
pub(super) struct Earlier {
    verdicts: Vec<Verdict<ErasedModel>>,
    /// The times of those counterexamples that miss a deadline.
    late: Vec<(Measured, Duration)>,
}

fn is_shown(verdict: &Verdict<ErasedModel>) -> bool {
    verdict.witness.is_some() && verdict.answer != Answer::Undecided
}

impl Earlier {
    pub fn keep(&mut self, found: &Exploration<ErasedModel>, facts: &Facts) {
        for verdict in found.verdicts.iter().filter(|it| is_shown(it)) {
            let name = verdict.property.name;
            if self.verdicts.iter().any(|it| it.property.name == name) {
                continue;
            }
            let run = verdict.witness.as_ref().map(|run| Run {
                initial: run.initial.clone(),
                steps: run.steps.clone(),
                cycle: run.cycle,
            });
            let property = verdict.property.clone();
            self.verdicts.push(Verdict::new(property, run, true));
            let late = facts.late.iter().filter(|it| it.0.name == name);
            self.late.extend(late.cloned());
        }
    }

    /// Adds each kept run that the last search has not found again.
    pub fn restore(self, result: &mut Reduced<ErasedModel>) {
        for earlier in self.verdicts {
            let name = earlier.property.name;
            // A timer whose duration turns out to be unsupported also discredits earlier cycles.
            let is_refused = result.facts.refused.iter().any(|it| it.name == name);
            if is_refused && earlier.property.condition.is_liveness() {
                continue;
            }
            let mut verdicts = result.exploration.verdicts.iter_mut();
            if let Some(verdict) = verdicts.find(|it| it.property.name == name)
                && !is_shown(verdict)
            {
                *verdict = earlier;
                result.facts.refused.retain(|it| it.name != name);
                let late = self.late.iter().filter(|it| it.0.name == name);
                result.facts.late.extend(late.cloned());
            }
        }
    }
}
