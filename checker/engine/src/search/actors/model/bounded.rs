//! Applies the declarations that some timers are never early or never late.

use std::fmt::Debug;
use std::ops::Range;
use std::time::Duration;

use derive_where::derive_where;
use stateright::actor::{ActorModelAction, Id};

use super::clocks::Clocks;
use super::span::Span;
use super::step::actor_of;
use super::types::{Action, CheckableActor, History};
use super::{Mark, OnValue, PartialSynchrony, Phased, PhasedAction, SetTimers, State};
use crate::search::actors::ages::{Ages, BoundedTimer, Cause, Limits};

/// What a model assumes about its timers before stabilisation.
#[derive_where(Clone, Default)]
pub struct TimerBounds<T> {
    pub never_early: Vec<OnValue<T>>,
    pub never_late: Vec<OnValue<T>>,
    /// The fraction of its duration by which such a timer may be off.
    pub drift: f64,
}

impl<T> TimerBounds<T> {
    pub fn is_empty(&self) -> bool {
        self.never_early.is_empty() && self.never_late.is_empty()
    }
}

impl<S, T> Phased<S, T> {
    /// The ages of the bounded timers, until stabilisation.
    pub(in crate::search::actors) fn ages(&self) -> Option<&Ages<T>> {
        self.clocks.as_ref()?.ages.as_ref()
    }

    pub(in crate::search::actors) fn with_ages(&self, ages: Option<Ages<T>>) -> Self
    where
        Self: Clone,
    {
        let mut state = self.clone();
        if let Some(clocks) = &mut state.clocks {
            clocks.ages = ages;
        }
        state
    }
}

/// A loss has no cause, because no actor takes part in it.
fn cause<M, T, R>(action: &ActorModelAction<M, T, R>) -> Option<Cause<'_, T>> {
    let actor = actor_of(action)?.into();
    Some(match action {
        ActorModelAction::Timeout(_, timer) => Cause::Timeout(actor, timer),
        ActorModelAction::Crash(_) | ActorModelAction::Recover(_) => Cause::Fault,
        _ => Cause::Input(actor),
    })
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    /// Whether the model is timed from its start, and its safety is checked with delays and faults.
    /// Each timer is then never early and never late, and no actor pauses.
    #[doc(hidden)]
    pub fn is_timed_with_faults(&self) -> bool {
        self.is_timed_from_start && !self.assumes_no_transient_faults
    }

    /// Whether time restricts the steps before stabilisation.
    #[doc(hidden)]
    pub fn has_ages(&self) -> bool {
        self.is_timed_with_faults() || !self.is_timed_from_start && !self.timer_bounds.is_empty()
    }

    pub(in crate::search::actors) fn has_pauses(&self) -> bool {
        !self.is_timed_from_start
    }

    /// The variant in which time passes in steps of its own.
    pub(in crate::search::actors) fn with_exact_ages(&self) -> Self {
        Self {
            has_symbolic_ages: false,
            ..self.clone()
        }
    }

    pub(super) fn is_never_early(&self, timer: &A::Timer) -> bool {
        self.is_timed_with_faults() || self.timer_bounds.never_early.iter().any(|it| it(timer))
    }

    pub(super) fn is_never_late(&self, timer: &A::Timer) -> bool {
        self.is_timed_with_faults() || self.timer_bounds.never_late.iter().any(|it| it(timer))
    }

    /// The durations of a timer in ticks. Drift and rounding widen those of a bounded timer.
    pub(super) fn span_of(&self, timer: &A::Timer, range: &Range<Duration>) -> Span {
        let name = || timer_name(timer);
        if self.is_never_early(timer) || self.is_never_late(timer) {
            self.durations()
                .widened_span(range, self.timer_bounds.drift, name)
        } else {
            self.durations().span(range, name)
        }
    }

    /// The limits of a timer that was set with `span`, if it is bounded.
    pub(in crate::search::actors) fn limits(&self, timer: &A::Timer, span: Span) -> Option<Limits> {
        let limits = Limits {
            least: self.is_never_early(timer).then_some(span.least),
            most: self.is_never_late(timer).then_some(span.most),
        };
        if limits.least.is_none() && limits.most.is_none() {
            return None;
        }
        self.tally.note_timer(Mark::Pending, timer);
        Some(limits)
    }

    fn bounded_timers(&self, clocks: &Clocks<A::Timer>) -> Vec<BoundedTimer<A::Timer>> {
        let mut all = Vec::new();
        for ((owner, timer), clock) in &clocks.timers {
            if let Some(limits) = self.limits(timer, clock.span) {
                all.push(BoundedTimer {
                    owner: usize::from(*owner),
                    key: timer.clone(),
                    limits,
                });
            }
        }
        all
    }

    /// The ages of the timers that the actors set when they start.
    pub(super) fn first_ages(&self, clocks: &Clocks<A::Timer>) -> Option<Ages<A::Timer>> {
        self.has_ages().then(|| {
            let timers = self.bounded_timers(clocks);
            Ages::new(timers, self.has_pauses(), self.has_symbolic_ages)
        })
    }

    /// The cause of a step that leads to `next`, if time can restrict that step.
    pub(in crate::search::actors) fn cause_of<'a>(
        action: &'a PhasedAction<Action<A>>,
        next: &State<A, H>,
    ) -> Option<Cause<'a, A::Timer>> {
        match action {
            PhasedAction::Actors(action) => cause(action),
            PhasedAction::Stabilise { .. } if next.actors.network.len() > 0 => {
                Some(Cause::Stabilisation)
            }
            _ => None,
        }
    }

    /// Whether the bounded timers let `action` occur in `state`.
    pub(in crate::search::actors) fn is_in_time(state: &State<A, H>, action: &Action<A>) -> bool {
        match (state.ages(), cause(action)) {
            (Some(ages), Some(cause)) => ages.allows(&cause),
            _ => true,
        }
    }

    /// Updates the ages for a step of the actor `id` that [is in time](Self::is_in_time). `clocks`
    /// already has the timers after the step, and `set` has those that the step has set.
    pub(super) fn note_ages(
        &self,
        clocks: &mut Clocks<A::Timer>,
        (id, action): (Id, &Action<A>),
        set: &SetTimers<A::Timer>,
    ) {
        let (Some(ages), Some(cause)) = (&clocks.ages, cause(action)) else {
            return;
        };
        let mut running = self.bounded_timers(clocks);
        running.retain(|it| it.owner == usize::from(id));
        let next = ages.after(&cause, id.into(), running, |it| set.contains_key(it));
        clocks.ages = Some(next.expect("the step is in time"));
    }

    /// The actions that let time pass before stabilisation.
    pub(super) fn early_waits(&self, state: &State<A, H>) -> Vec<PhasedAction<Action<A>>> {
        let offered = state.ages().map_or_default(Ages::offered_waits);
        let wait = |ticks| PhasedAction::Wait(self.durations().duration(ticks));
        offered.into_iter().map(wait).collect()
    }
}

fn timer_name(timer: &impl Debug) -> String {
    format!("The timer {timer:?}")
}
