//! What a protocol's safety assumes about its timers.

use alloc::sync::Arc;
use core::fmt::{self, Debug};
use core::panic::RefUnwindSafe;

use derive_where::derive_where;

type Selector<T> = Arc<dyn Fn(&T) -> bool + RefUnwindSafe + Send + Sync>;

/// The timers on which a protocol's safety depends, as with a lease. `T` is the timer type.
///
/// A protocol returns this from [`Protocol::clock_assumptions`](super::Protocol::clock_assumptions).
/// Its model assumes exactly this, and its driver must [ensure it](crate#the-driver-contract). All
/// other timers may fire at any moment.
///
/// ```
/// use quorate::protocol::ClockAssumptions;
///
/// #[derive(PartialEq)]
/// enum Timer { Lease, Promise, Resend }
///
/// let assumptions = ClockAssumptions::with_drift(0.05)
///     .never_early(|timer| *timer == Timer::Promise)
///     .never_late(|timer| *timer == Timer::Lease);
/// assert!(assumptions.is_never_late(&Timer::Lease));
/// assert!(!assumptions.covers(&Timer::Resend));
/// ```
#[derive_where(Clone)]
#[must_use]
pub struct ClockAssumptions<T> {
    drift: f64,
    never_early: Selector<T>,
    never_late: Selector<T>,
}

impl<T: 'static> ClockAssumptions<T> {
    /// Assumes that clocks are off by at most this fraction of the time that they measure. With
    /// 0.05, a timer of 300 ms lasts from 285 to 315 ms.
    ///
    /// # Panics
    ///
    /// Unless `fraction` is at least 0 and less than 1.
    #[track_caller]
    pub fn with_drift(fraction: f64) -> Self {
        assert!(
            (0.0..1.0).contains(&fraction),
            "the drift must be at least 0 and less than 1, but is {fraction}"
        );
        Self {
            drift: fraction,
            never_early: Arc::new(|_| false),
            never_late: Arc::new(|_| false),
        }
    }

    /// Assumes that the selected timers fire only after their minimum duration. Calls are
    /// cumulative.
    pub fn never_early(
        mut self,
        is_selected: impl Fn(&T) -> bool + RefUnwindSafe + Send + Sync + 'static,
    ) -> Self {
        let earlier = self.never_early;
        self.never_early = Arc::new(move |timer| earlier(timer) || is_selected(timer));
        self
    }

    /// Assumes that a selected timer whose maximum duration has passed fires before its process
    /// handles any other input. The process may still pause for any time. Calls are cumulative.
    pub fn never_late(
        mut self,
        is_selected: impl Fn(&T) -> bool + RefUnwindSafe + Send + Sync + 'static,
    ) -> Self {
        let earlier = self.never_late;
        self.never_late = Arc::new(move |timer| earlier(timer) || is_selected(timer));
        self
    }

    /// The same assumptions for a protocol that wraps this one. `inner` returns the timer that a
    /// timer of the wrapper stands for, if any.
    pub fn wrapped<U: 'static>(self, inner: fn(&U) -> Option<T>) -> ClockAssumptions<U> {
        ClockAssumptions::with_drift(self.drift)
            .never_early(move |timer| inner(timer).is_some_and(|it| (self.never_early)(&it)))
            .never_late(move |timer| inner(timer).is_some_and(|it| (self.never_late)(&it)))
    }
}

impl<T> ClockAssumptions<T> {
    /// The fraction of its duration by which a timer may be off.
    pub fn drift(&self) -> f64 {
        self.drift
    }

    /// See [`Self::never_early`].
    pub fn is_never_early(&self, timer: &T) -> bool {
        (self.never_early)(timer)
    }

    /// See [`Self::never_late`].
    pub fn is_never_late(&self, timer: &T) -> bool {
        (self.never_late)(timer)
    }

    /// Whether `timer` is never early or never late.
    pub fn covers(&self, timer: &T) -> bool {
        self.is_never_early(timer) || self.is_never_late(timer)
    }
}

impl<T> Debug for ClockAssumptions<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClockAssumptions")
            .field("drift", &self.drift)
            .finish_non_exhaustive()
    }
}
