//! Follows runs incrementally. A run of free play has thousands of steps, and each request names a
//! run that differs from the previous request's run only at the end.

use std::sync::Mutex;

use crate::properties::Run;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::exhibit::Exhibit;
use crate::search::distinct::lock;
use crate::search::erased::ErasedModel;

/// The latest run that was followed in one model, with its numbers.
#[derive(Default)]
pub struct Trail(Mutex<Option<(RunNumbers, Run<ErasedModel>)>>);

impl Trail {
    /// The part of a run that begins after `from` steps, or its last state if the run is shorter.
    /// A cycle is ignored.
    pub fn follow(
        &self,
        exhibit: &Exhibit,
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
                let taken = exhibit.successors(run.last()).nth(number);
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
