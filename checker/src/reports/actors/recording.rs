//! Reports and Explorers can show only the runs of a `Model`. This module therefore wraps the runs
//! of a random simulation in a model that replays them.

use std::sync::Arc;
use std::time::Duration;

use stateright::Model;

use super::ActorView;
use super::reading::{Action, Reader, Removed, State, Text};
use crate::properties::{Condition, Property, Run};
use crate::reports::model_view::{Found, ModelView};
use crate::reports::report::RunReport;
use crate::search::actors::{Expiry, Moment};
use crate::search::model_stepper::explore_model;

#[derive(Clone, Debug)]
struct Recorded {
    title: &'static str,
    is_violation: bool,
    moments: Vec<(Option<Duration>, Action, State)>,
}

/// A model of recorded runs. Its state is the index of a run and a position in that run.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    pub names: Vec<String>,
    runs: Vec<Recorded>,
}

impl Model for Recording {
    type State = (usize, usize);
    type Action = Action;

    fn init_states(&self) -> Vec<(usize, usize)> {
        (0..self.runs.len()).map(|run| (run, 0)).collect()
    }

    fn actions(&self, &(run, at): &(usize, usize), actions: &mut Vec<Action>) {
        actions.extend(self.runs[run].moments.get(at + 1).map(|it| it.1.clone()));
    }

    fn next_state(&self, &(run, at): &(usize, usize), _: Action) -> Option<(usize, usize)> {
        Some((run, at + 1))
    }
}

impl Recording {
    fn view(&self) -> ActorView<Self> {
        let state = |all: &Self, &(run, at): &(usize, usize)| all.runs[run].moments[at].2.clone();
        // The sampler records no delivery on a broken link.
        let reader = Reader::<Self> {
            time: |all, &(run, at), _| all.runs[run].moments[at + 1].0,
            ..Reader::untimed(Box::new(state), Clone::clone)
        };
        ActorView::with_reader(self.names.clone(), reader)
    }

    /// Adds a run, and returns its report.
    pub fn add(
        &mut self,
        title: &'static str,
        is_violation: bool,
        moments: &[Moment],
    ) -> RunReport {
        let mut earlier_in_flight = 0;
        let read = |it: &Moment| {
            let mut state = State::read(&it.state);
            for (id, timer, time) in &it.timers {
                let expiry = Expiry {
                    earliest: Some(*time),
                    latest: Some(*time),
                };
                state.actors[usize::from(*id)]
                    .expiries
                    .push((Text::read(timer), expiry));
            }
            let in_flight = it.state.network.len();
            let removed = if std::mem::replace(&mut earlier_in_flight, in_flight) <= in_flight {
                Removed::Nothing
            } else if it.is_lossy {
                Removed::All
            } else {
                Removed::Duplicates
            };
            let stabilises = Action::Stabilise(Vec::new(), removed, None);
            (
                it.time,
                it.action.as_deref().map_or(stabilises, Action::read),
                state,
            )
        };
        let (moments, mut run) = (
            Vec::from_iter(moments.iter().map(read)),
            Run::<Self>::of((self.runs.len(), 0)),
        );
        run.steps
            .extend((1..moments.len()).map(|at| (moments[at].1.clone(), (self.runs.len(), at))));
        self.runs.push(Recorded {
            title,
            is_violation,
            moments,
        });
        self.view().describe(self, &run)
    }

    /// Prepares the recorded runs for the Explorer. The Explorer lists runs as examples or
    /// counterexamples of properties, so this function makes up one property for each run.
    pub fn exhibit(self) -> ModelView {
        let properties = self.runs.iter().enumerate().map(|(index, it)| {
            let last = (index, it.moments.len() - 1);
            Property::holds(
                it.title,
                match it.is_violation {
                    true => Condition::always(move |_, state| *state != last),
                    false => Condition::sometimes(move |_, state| *state == last),
                },
            )
        });
        let (properties, view) = (properties.collect(), self.view());
        ModelView::of_shared(
            Arc::new(self),
            properties,
            Vec::new(),
            view,
            |model, properties, _, it| Found {
                exhausted: false,
                stopped: Some("after these sampled runs".to_owned()),
                ..Found::of(
                    model,
                    &explore_model((model, properties, &[]), None, it.settings),
                )
            },
        )
    }
}
