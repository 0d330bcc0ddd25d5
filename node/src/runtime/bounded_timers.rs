//! Keeps a protocol's clock assumptions, as rule 6 of the driver contract demands.

use std::time::Instant;

use derive_where::derive_where;
use quorate::protocol::{ClockAssumptions, Protocol};
use quorate::timing::checked_durations;

use super::{Timers, draw};

/// The time after an input has arrived, and before its step.
#[derive(Clone, Copy, Debug)]
pub struct ClockReading {
    /// The time on a clock that also runs while the machine is suspended.
    pub continuous: Instant,
    /// The time on the clock of all other timers.
    pub monotonic: Instant,
}

/// The timers that are never early or never late.
#[derive_where(Debug)]
pub(super) struct BoundedTimers<P: Protocol> {
    assumptions: ClockAssumptions<P::Timer>,
    /// The time before the current step.
    time: ClockReading,
    /// Deadlines on the continuous clock. The process's other timers have a copy of each, which
    /// wakes it up.
    never_late: Timers<P::Timer>,
}

impl<P: Protocol> BoundedTimers<P> {
    pub(super) fn new(assumptions: ClockAssumptions<P::Timer>, time: ClockReading) -> Self {
        Self {
            assumptions,
            time,
            never_late: Timers::default(),
        }
    }

    pub(super) fn covers(&self, timer: &P::Timer) -> bool {
        self.assumptions.covers(timer)
    }

    pub(super) fn before_step(&mut self, time: ClockReading) {
        self.time = time;
    }

    /// Starts a timer that the current step has set, with the durations of the protocol's model.
    /// `state` is the state after the step.
    pub(super) fn start(
        &mut self,
        protocol: &P,
        state: &P::State,
        timer: P::Timer,
        all: &mut Timers<P::Timer>,
    ) {
        let after = draw(checked_durations(protocol, state, &timer));
        if self.assumptions.is_never_late(&timer) {
            self.never_late
                .set(timer.clone(), self.time.continuous, after);
        }
        all.set(timer, self.time.monotonic, after);
    }

    pub(super) fn cancel(&mut self, timer: &P::Timer) {
        self.never_late.cancel(timer);
    }

    /// Removes and returns a timer that must fire before the next step. A timer that this step has
    /// set is never overdue.
    pub(super) fn overdue(&mut self) -> Option<P::Timer> {
        if self.never_late.next()? >= self.time.continuous {
            return None;
        }
        self.never_late.fired(self.time.continuous)
    }
}
