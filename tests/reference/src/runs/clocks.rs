//! Time before stabilisation, from the rustdoc of `never_early`, `never_late`, `clock_drift` and
//! `timed_from_start`.

use super::{Duty, Step};
use crate::world::{Clock, Event, World};

/// The timers that obey their durations before stabilisation.
#[derive(Clone, Debug, Default)]
pub struct TimerBounds {
    /// These timers fire only after their minimum duration.
    pub never_early: Vec<u8>,
    /// After the maximum duration of such a timer, its actor only fires such timers, or crashes.
    pub never_late: Vec<u8>,
    /// How far each duration may be off, in percent.
    pub drift: u8,
    /// Whether time can pass the maximum duration of a timer that is never late.
    pub has_pauses: bool,
}

impl TimerBounds {
    /// The age at which a timer may fire.
    fn least(&self, timer: u8, clock: Clock) -> u8 {
        if !self.never_early.contains(&timer) {
            return 0;
        }
        (u32::from(clock.range.0) * u32::from(100 - self.drift) / 100) as u8
    }

    /// The age beyond which a timer is overdue.
    fn most(&self, timer: u8, clock: Clock) -> Option<u8> {
        let most = (u32::from(clock.range.1) * u32::from(100 + self.drift)).div_ceil(100);
        self.never_late.contains(&timer).then_some(most as u8)
    }

    pub(super) fn covers(&self, timer: u8) -> bool {
        self.never_early.contains(&timer) || self.never_late.contains(&timer)
    }

    fn has_overdue_timer(&self, world: &World, actor: usize) -> bool {
        let mut timers = (0..).zip(world.locals[actor].timers);
        timers.any(|(timer, clock)| {
            clock.is_some_and(|it| self.most(timer, it).is_some_and(|most| it.age > most))
        })
    }

    /// Whether no timer is overdue, so that every actor can receive a message.
    pub(super) fn is_on_time(&self, world: &World) -> bool {
        (0..world.locals.len()).all(|actor| !self.has_overdue_timer(world, actor))
    }

    pub(super) fn allows(&self, world: &World, event: Event) -> bool {
        match event {
            Event::Deliver(envelope) => !self.has_overdue_timer(world, envelope.dst.into()),
            Event::Choose(actor, _) => !self.has_overdue_timer(world, actor),
            Event::Timeout(actor, timer) => {
                let clock = world.locals[actor].timers[usize::from(timer)];
                clock.is_some_and(|it| it.age >= self.least(timer, it))
                    && (self.never_late.contains(&timer) || !self.has_overdue_timer(world, actor))
            }
            _ => true,
        }
    }

    /// One millisecond passes. An age stops growing once it is beyond all of its timer's limits.
    pub(super) fn tick(&self, world: &World) -> Option<Step> {
        let mut next = world.clone();
        for local in &mut next.locals {
            for (timer, clock) in (0..).zip(&mut local.timers) {
                let Some(clock) = clock else {
                    continue;
                };
                let last = match self.most(timer, *clock) {
                    Some(most) => most + 1,
                    None => self.least(timer, *clock),
                };
                clock.age = last.min(clock.age + 1);
            }
        }
        let can_pass = self.has_pauses || self.is_on_time(&next);
        can_pass.then(|| Step::new(Event::Tick, Duty::None, next))
    }
}
