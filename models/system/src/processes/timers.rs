//! Checks that a step's effects set and cancel timers in agreement with `Protocol::timers`.

use quorate::protocol::{Effect, Input, Protocol};

/// A process's running timers. Like a real node, this type follows `SetTimer` and `CancelTimer`.
pub(crate) struct TimersRunning<P: Protocol>(Vec<P::Timer>);

impl<P: Protocol> TimersRunning<P> {
    /// The timers of a process in `state`. A process that has not started has none.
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
