//! Measures how long a timed run waits for each liveness goal.

use std::time::Duration;

use stateright::actor::Id;

use super::clocks::Stopwatch;
use super::span::Ticks;
use super::{PartialSynchrony, PhasedAction, State, crashed, running};
use crate::search::actors::Measured;
use crate::search::actors::ages::Ages;
use crate::search::actors::model::types::{Action, CheckableActor, History};

/// The times at which a timer may fire. Before stabilisation, one end may be open.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Expiry {
    pub earliest: Option<Duration>,
    pub latest: Option<Duration>,
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    pub(in crate::search::actors) fn is_waiting(&self, state: &State<A, H>, index: usize) -> bool {
        match self.obligation_of[index] {
            Some(obligation) => state.pending[obligation],
            None => !(self.liveness[index].goal)(&running(state)),
        }
    }

    /// Updates each liveness property's waiting time after the step from `before` to `next`.
    pub(super) fn measure(&self, before: &State<A, H>, next: &mut State<A, H>) {
        if !next.is_stable || next.clocks.is_none() {
            return;
        }
        // A wait counts from the end of the faults.
        let restarts = !before.is_stable || before.actors.crashed != next.actors.crashed;
        for index in 0..self.liveness.len() {
            let was_waiting = !restarts && self.is_waiting(before, index);
            let is_waiting = self.is_waiting(next, index);
            let Some(Stopwatch { now, waits }) = next.clocks.as_mut().map(|it| &mut it.stopwatch)
            else {
                return;
            };
            let wait = &mut waits[index];
            wait.longest.take_if(|_| restarts);
            if restarts || !was_waiting && self.obligation_of[index].is_some() {
                wait.since = *now;
            }
            if was_waiting || is_waiting {
                wait.longest = wait.longest.max(Some(*now - wait.since));
            }
        }
    }

    /// Whether liveness property `index` must hold on the run that has reached `state`.
    ///
    /// A property can declare a client that keeps sending requests (`Liveness::with_client`). Such
    /// a property applies only to runs in which that client is active. Any other property applies
    /// only to runs without such a client.
    pub(in crate::search::actors) fn applies(&self, state: &State<A, H>, index: usize) -> bool {
        let liveness = &self.liveness[index];
        state.is_stable
            && state.client == liveness.client.as_ref().map(|_| liveness.name)
            && liveness.down.contains(&crashed(&state.actors))
    }

    /// Whether `property` is a [`Liveness`](super::Liveness) property that demands nothing of `state`.
    #[doc(hidden)]
    pub fn is_exempt(&self, state: &State<A, H>, property: &str) -> bool {
        let index = self.liveness.iter().position(|it| it.name == property);
        index.is_some_and(|index| !self.applies(state, index))
    }

    /// A run may wait several times for the goal of a liveness property. Returns the longest of
    /// those waits for `property`, in the run that led to `state`.
    pub(crate) fn waited(&self, state: &State<A, H>, property: &str) -> Option<Duration> {
        let index = self.liveness.iter().position(|it| it.name == property)?;
        let clocks = state.clocks.as_ref();
        let stopwatch = &clocks.filter(|_| self.applies(state, index))?.stopwatch;
        stopwatch.waits[index].longest
    }

    #[doc(hidden)]
    pub fn is_overdue(&self, state: &State<A, H>, property: &str) -> bool {
        self.overdue(state, property).is_some()
    }

    /// The wait by which the run to `state` has missed the deadline of `property`, and that deadline.
    #[doc(hidden)]
    pub fn overdue(&self, state: &State<A, H>, property: &str) -> Option<(Measured, Duration)> {
        let liveness = self.liveness.iter().find(|it| it.name == property)?;
        let deadline = liveness.deadline?;
        let measured = Measured {
            name: liveness.name,
            has_trigger: liveness.trigger.is_some(),
            time: self.waited(state, property),
        };
        (measured.time > Some(deadline)).then_some((measured, deadline))
    }

    /// When `action` occurs, measured from the start of its phase. Returns `None` for an action that
    /// carries no time.
    #[doc(hidden)]
    pub fn time_of(
        &self,
        state: &State<A, H>,
        action: &PhasedAction<Action<A>>,
    ) -> Option<Duration> {
        if let Some(ages) = state.ages() {
            let now = self.durations().duration(ages.now()?);
            return match action {
                PhasedAction::Actors(_) => Some(now),
                PhasedAction::Wait(time) => Some(now.saturating_add(*time)),
                _ => None,
            };
        }
        let (PhasedAction::Timed { after, .. } | PhasedAction::Wait(after)) = action else {
            return None;
        };
        let now = state.clocks.as_ref()?.stopwatch.now;
        Some(now.saturating_add(*after))
    }

    /// Lists each timer whose expiry is restricted. Time counts from the start of the phase.
    #[doc(hidden)]
    pub fn expiries<'a>(&self, state: &'a State<A, H>) -> Vec<(Id, &'a A::Timer, Expiry)> {
        let mut all = Vec::new();
        for (timer, set_at) in state.ages().into_iter().flat_map(Ages::starts) {
            let after = |ticks: Ticks| self.durations().duration(set_at + u64::from(ticks));
            let expiry = Expiry {
                earliest: timer.limits.least.map(after),
                latest: timer.limits.most.map(after),
            };
            all.push((timer.owner.into(), &timer.key, expiry));
        }
        if let Some(clocks) = state.clocks.as_ref().filter(|_| state.is_stable) {
            for ((id, timer), clock) in &clocks.timers {
                let [earliest, latest] = clock.left.map(|left| Some(clocks.stopwatch.now + left));
                all.push((*id, timer, Expiry { earliest, latest }));
            }
        }
        all
    }
}
