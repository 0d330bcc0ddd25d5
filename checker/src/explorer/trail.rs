//! Replays runs incrementally for the Explorer.
//!
//! HTTP requests identify a run by its actions, and a run can have thousands of them. Consecutive
//! requests usually differ only in the last few actions, so the common prefix is not replayed
//! again.

use std::sync::Mutex;

use crate::properties::Run;
use crate::reports::address::{NoSuchRun, RunNumbers, decode_step};
use crate::reports::model_view::ModelView;
use crate::search::distinct::lock;
use crate::search::erased::ErasedModel;

/// Caches the most recently replayed run of one model.
#[derive(Default)]
pub struct Trail(Mutex<Option<(RunNumbers, Run<ErasedModel>)>>);

impl Trail {
    /// Replays the run whose action indices are `numbers`, and returns it without its first `from`
    /// steps. If the run is shorter than that, returns only its last state. Ignores
    /// `numbers.cycle`.
    pub fn follow(
        &self,
        exhibit: &ModelView,
        numbers: &RunNumbers,
        from: usize,
    ) -> Result<Run<ErasedModel>, NoSuchRun> {
        let mut latest = lock(&self.0);
        latest.take_if(|(known, _)| known.initial != numbers.initial);
        let (known, run) = match &mut *latest {
            Some(latest) => latest,
            None => {
                let start = RunNumbers {
                    initial: numbers.initial,
                    ..RunNumbers::default()
                };
                let run = start.follow(&exhibit.claimed.model)?;
                latest.insert((start, run))
            }
        };
        for (step, &number) in numbers.actions.iter().enumerate() {
            if known.actions.get(step) != Some(&number) {
                known.actions.truncate(step);
                run.steps.truncate(step);
                let taken = decode_step(&exhibit.claimed.model, run.last(), number);
                run.steps
                    .push(taken.ok_or(NoSuchRun::Step(step + 1, number))?);
                known.actions.push(number);
            }
        }
        let end = numbers.actions.len();
        let from = from.min(end);
        let first = run.states().nth(from).expect("the run is long enough");
        Ok(Run {
            steps: run.steps[from..end].to_vec(),
            ..Run::of(first.clone())
        })
    }
}
