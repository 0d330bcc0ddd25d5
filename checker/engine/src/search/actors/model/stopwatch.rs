//! Measures how long a timed run waits for each liveness goal.

use std::time::Duration;

use stateright::actor::Id;

use super::clocks::Stopwatch;
use super::{PartialSynchrony, PhasedAction, State, crashed, running};
use crate::search::actors::model::types::{Action, CheckableActor, History};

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
        let liveness = self.liveness.iter().find(|it| it.name == property);
        let deadline = liveness.and_then(|it| it.deadline);
        deadline.is_some() && self.waited(state, property) > deadline
    }

    /// When `action` occurs, measured from the moment at which the network stabilised. Returns
    /// `None` for an action that carries no time.
    #[doc(hidden)]
    pub fn time_of(
        &self,
        state: &State<A, H>,
        action: &PhasedAction<Action<A>>,
    ) -> Option<Duration> {
        let (PhasedAction::Timed { after, .. } | PhasedAction::Wait(after)) = action else {
            return None;
        };
        let now = state.clocks.as_ref()?.stopwatch.now;
        Some(now.saturating_add(*after))
    }

    /// Lists each timer with its earliest and latest expiry time. Time counts from the global
    /// stabilisation time (GST), and the list is empty before GST.
    #[doc(hidden)]
    pub fn expiries<'a>(
        &'a self,
        state: &'a State<A, H>,
    ) -> impl Iterator<Item = (Id, &'a A::Timer, [Duration; 2])> {
        let clocks = state.clocks.iter().filter(|_| state.is_stable);
        clocks.flat_map(move |clocks| {
            let at = move |left| clocks.stopwatch.now + left;
            let timers = clocks.timers.iter();
            timers.map(move |((id, timer), it)| (*id, timer, it.left.map(at)))
        })
    }
}
