//! A protocol describes its timers twice: its steps emit `SetTimer` and `CancelTimer`, and
//! `Protocol::timers` lists the timers that run in a state. This module checks that the two agree.

use quorate::protocol::{Effect, Input, Protocol};

/// The timers that a real node would have running, given the `SetTimer` and `CancelTimer` effects.
pub(crate) struct TimersRunning<P: Protocol>(Vec<P::Timer>);

impl<P: Protocol> TimersRunning<P> {
    /// `state` is `None` if the process has not started.
    pub(crate) fn of(protocol: &P, state: Option<&P::State>) -> Self {
        Self(state.map_or_else(Vec::new, |state| protocol.timers(state)))
    }

    /// Updates the running timers for a step that ends in `state`.
    ///
    /// # Panics
    ///
    /// If the updated timers differ from `protocol.timers(state)`.
    pub(crate) fn assert_after(
        &mut self,
        protocol: &P,
        input: &Input<P>,
        state: &P::State,
        effects: &[Effect<P>],
    ) {
        let Self(running) = self;
        if let Input::Timeout(fired) = input {
            running.retain(|timer| timer != fired);
        }
        for effect in effects {
            match effect {
                Effect::SetTimer(timer) | Effect::CancelTimer(timer) => {
                    running.retain(|other| other != timer);
                }
                _ => {}
            }
            if let Effect::SetTimer(timer) = effect {
                running.push(timer.clone());
            }
        }
        let read_off = protocol.timers(state);
        // `running` has no duplicates, so this tests set equality.
        assert!(
            running.len() == read_off.len() && running.iter().all(|timer| read_off.contains(timer)),
            "the running timers are {running:?}, but `Protocol::timers` of {state:?} is {read_off:?}"
        );
    }
}
