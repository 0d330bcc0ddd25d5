//! Gives each step of a search's run a time, and replays the run with exact ages.

use std::collections::BTreeMap;

use stateright::Model;

use super::Demand;
use crate::properties::Run;
use crate::properties::validate::steps;
use crate::search::actors::erased::Synchrony;
use crate::search::actors::model::PhasedAction;
use crate::search::actors::model::step::actor_of;

const NO_TIMES: &str = "the model is not deterministic, because a run has no consistent times";

/// The moment `later` is at least `ticks` after the moment `earlier`. Moment 0 is the start of the
/// run, and moment `n` is that of its `n`th step.
struct Gap {
    earlier: usize,
    later: usize,
    ticks: i64,
}

/// What the bounded timers demand of the times of `run`.
fn gaps(model: &Synchrony, run: &Run<Synchrony>) -> Vec<Gap> {
    let mut gaps = Vec::new();
    let mut last_set = BTreeMap::new();
    for (moment, (from, action, to)) in (1..).zip(steps(run)) {
        gaps.push(Gap {
            earlier: moment - 1,
            later: moment,
            ticks: 0,
        });
        let Some(ages) = from.ages() else {
            continue;
        };
        let set_in = |index: usize| {
            let timer = &ages.timers()[index];
            let known = last_set.get(&(timer.owner, timer.key.clone()));
            known.copied().unwrap_or(0)
        };
        let cause = Synchrony::cause_of(action, to);
        for demand in cause.iter().flat_map(|it| ages.demands(it)) {
            gaps.push(match demand {
                Demand::AtLeast { timer, ticks } => Gap {
                    earlier: set_in(timer),
                    later: moment,
                    ticks: ticks.into(),
                },
                Demand::AtMost { timer, ticks } => Gap {
                    earlier: moment,
                    later: set_in(timer),
                    ticks: -i64::from(ticks),
                },
            });
        }
        if let PhasedAction::Actors(action) = action
            && let Some(id) = actor_of(action)
        {
            for timer in model.timers_set_by(&from.actors, id, action).into_keys() {
                last_set.insert((id.into(), timer), moment);
            }
        }
    }
    gaps
}

/// The earliest time of each moment, by Bellman and Ford's algorithm.
fn earliest_times(gaps: &[Gap], moments: usize) -> Option<Vec<i64>> {
    let mut times = vec![0; moments];
    for _ in 0..=moments {
        let mut is_settled = true;
        for gap in gaps {
            let least = times[gap.earlier] + gap.ticks;
            if times[gap.later] < least {
                times[gap.later] = least;
                is_settled = false;
            }
        }
        if is_settled {
            return Some(times);
        }
    }
    None
}

/// Postpones the steps of one time to the next such time wherever the gaps allow, which saves a wait.
fn with_fewer_waits(mut times: Vec<i64>, gaps: &[Gap]) -> Vec<i64> {
    for moment in (1..times.len()).rev() {
        let own = times[moment - 1];
        let next = times[moment];
        if own == 0 || own == next {
            continue;
        }
        let joined = Vec::from_iter(times.iter().map(|it| if *it == own { next } else { *it }));
        let is_kept = |gap: &Gap| joined[gap.later] >= joined[gap.earlier] + gap.ticks;
        if gaps.iter().all(is_kept) {
            times = joined;
        }
    }
    times
}

fn replayed(model: &Synchrony, run: &Run<Synchrony>) -> Option<Run<Synchrony>> {
    let gaps = gaps(model, run);
    let times = with_fewer_waits(earliest_times(&gaps, run.steps.len() + 1)?, &gaps);
    let exact = model.with_exact_ages();
    let mut own = Run::<Synchrony>::of(exact.init_states().pop()?);
    let mut lengths = vec![0];
    for ((action, _), [before, now]) in run.steps.iter().zip(times.array_windows()) {
        let mut left = (now - before) as u64;
        while left > 0 {
            let offered = own.last().ages()?.offered_waits();
            let ticks = offered.into_iter().rfind(|it| *it <= left)?;
            let wait = PhasedAction::Wait(model.durations().duration(ticks));
            let next = exact.next_state(own.last(), wait.clone())?;
            own.steps.push((wait, next));
            left -= ticks;
        }
        let next = exact.next_state(own.last(), action.clone())?;
        own.steps.push((action.clone(), next));
        lengths.push(own.steps.len());
    }
    own.cycle = run.cycle.map(|begins| lengths[begins]);
    Some(own)
}

/// The steps of `run`, at times that the bounded timers allow, with the waits between them.
///
/// # Panics
///
/// If the model lacks such a run.
pub fn with_times(model: &Synchrony, run: &Run<Synchrony>) -> Run<Synchrony> {
    replayed(model, run).expect(NO_TIMES)
}
