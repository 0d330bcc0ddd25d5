//! Searches a model with durations state by state, with time as part of each state.
//!
//! If all durations are multiples of one number, so is every time that matters. The search
//! therefore lets time pass in strides of their greatest common divisor.

use stateright::Model;

use crate::properties::{End, Exploration, Parts, Run};
use crate::search::Settings;
use crate::search::actors::erased::Synchrony;
use crate::search::actors::model::span::Ticks;
use crate::search::actors::model::{PhasedAction, waits};
use crate::search::model_stepper::explore_model;
use crate::search::monitor::Monitor;
use crate::search::panics::probed;

pub(crate) fn explore_by_ticks(
    parts @ (model, properties, fairness): Parts<'_, Synchrony>,
    settings: &Settings<'_>,
) -> Exploration<Synchrony> {
    let Some(durations) = model.durations.as_ref().filter(|_| model.stabilises) else {
        return explore_model(parts, None, settings);
    };
    let monitor = Monitor::start(settings);
    // The initial state usually sets the first timers.
    probed(|| model.init_states().is_empty());
    loop {
        let stride = durations.divisor();
        let mut settings = settings.clone();
        settings.time_max = (settings.time_max).map(|it| it.saturating_sub(monitor.elapsed()));
        let strided = model.with_stride(stride);
        let found = explore_model((&strided, properties, fairness), None, &settings);
        // Otherwise the search has met a new duration, and its strides were too long.
        if durations.divisor() == stride || !matches!(found.end, End::Exhausted | End::Boundary(_))
        {
            let run = |it: &Run<Synchrony>| with_listed_waits(model, it);
            return found.map(&Clone::clone, &run, &|it| Some(it.clone()));
        }
    }
}

/// Replaces each stride by waits that `model` lists, so that the Explorer can open the run.
fn with_listed_waits(model: &Synchrony, run: &Run<Synchrony>) -> Run<Synchrony> {
    let (durations, mut own) = (model.durations(), Run::of(run.initial.clone()));
    let mut lengths = vec![0];
    for (action, next) in &run.steps {
        if let PhasedAction::Wait(stride) = action {
            let mut left = durations.ticks(*stride) as Ticks;
            while let Some(ticks) = waits(left).last() {
                let wait = PhasedAction::Wait(durations.duration(ticks.into()));
                let next = model.next_state(own.last(), wait.clone());
                own.steps
                    .push((wait, next.expect("no timer is due earlier")));
                left -= ticks;
            }
        } else {
            own.steps.push((action.clone(), next.clone()));
        }
        lengths.push(own.steps.len());
    }
    own.cycle = run.cycle.map(|begins| lengths[begins]);
    own
}
