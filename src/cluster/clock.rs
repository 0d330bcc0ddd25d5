//! The time in a cluster whose protocol has clock assumptions. Time passes only as far as the
//! never-early timers demand.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::time::Duration;

use crate::protocol::{ClockAssumptions, ProcessId, Protocol};
use crate::timing::{Durations, checked_durations};

pub struct Clock<P: Protocol> {
    assumptions: ClockAssumptions<P::Timer>,
    now: Duration,
    /// The earliest and the latest expiry of each running timer that the assumptions cover.
    deadlines: BTreeMap<(ProcessId, P::Timer), Durations>,
    /// Those of the timers that the current step has set.
    set: Vec<P::Timer>,
}

impl<P: Protocol> Clock<P> {
    pub fn new(assumptions: ClockAssumptions<P::Timer>) -> Self {
        Self {
            assumptions,
            now: Duration::ZERO,
            deadlines: BTreeMap::new(),
            set: Vec::new(),
        }
    }

    pub fn note_set(&mut self, timer: P::Timer) {
        if self.assumptions.covers(&timer) {
            self.set.push(timer);
        }
    }

    /// Starts the timers that a step has set, and forgets those that have ended. `state` is the
    /// state after the step.
    pub fn start_timers(&mut self, protocol: &P, process: ProcessId, state: &P::State) {
        for timer in self.set.drain(..) {
            let (least, most) = checked_durations(protocol, state, &timer).into_inner();
            let deadlines = self.now.saturating_add(least)..=self.now.saturating_add(most);
            self.deadlines.insert((process, timer), deadlines);
        }
        let running = protocol.timers(state);
        self.deadlines
            .retain(|(owner, timer), _| *owner != process || running.contains(timer));
    }

    pub fn deadlines(&self, process: ProcessId, timer: &P::Timer) -> Option<Durations> {
        self.deadlines.get(&(process, timer.clone())).cloned()
    }

    /// Lets time pass until `timer` may fire.
    pub fn wait_for(&mut self, process: ProcessId, timer: &P::Timer) {
        if self.assumptions.is_never_early(timer)
            && let Some(deadlines) = self.deadlines(process, timer)
        {
            self.now = self.now.max(*deadlines.start());
        }
    }

    /// The timers that `process` must fire before any other step.
    pub fn overdue(&self, process: ProcessId) -> Vec<P::Timer> {
        let mut overdue = Vec::new();
        for ((owner, timer), deadlines) in &self.deadlines {
            let is_late = *deadlines.end() < self.now && self.assumptions.is_never_late(timer);
            if *owner == process && is_late {
                overdue.push(timer.clone());
            }
        }
        overdue
    }
}
