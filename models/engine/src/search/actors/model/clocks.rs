//! Tracks the duration of each timer, and the time that the timer has left.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use stateright::actor::Id;

use crate::search::actors::model::span::{Span, Ticks};

/// The settings of a model whose timers have durations.
#[derive(Clone)]
pub struct Durations {
    pub resolution: Duration,
    pub orders_links: bool,
    /// The first error about a timer that cannot be modelled, such as one with zero duration.
    refusal: Arc<OnceLock<String>>,
}

impl Durations {
    pub fn new(resolution: Duration, orders_links: bool) -> Self {
        Self {
            resolution,
            orders_links,
            refusal: Arc::default(),
        }
    }

    pub fn refusal(&self) -> Option<&String> {
        self.refusal.get()
    }

    pub fn refuse(&self, why: impl FnOnce() -> String) {
        self.refusal.get_or_init(why);
    }

    /// Converts a duration to ticks, rounding down.
    pub fn ticks(&self, duration: Duration) -> u64 {
        u64::try_from(duration.as_nanos() / self.resolution.as_nanos()).unwrap_or(u64::MAX)
    }

    pub fn duration(&self, ticks: u64) -> Duration {
        let nanoseconds = self.resolution.as_nanos().saturating_mul(ticks.into());
        let (seconds, rest) = (nanoseconds / 1_000_000_000, nanoseconds % 1_000_000_000);
        u64::try_from(seconds).map_or(Duration::MAX, |it| Duration::new(it, rest as u32))
    }

    /// Converts a timer's range of durations to ticks. An empty range means exactly `range.start`,
    /// as in `stateright::actor::spawn`.
    ///
    /// An unsupported duration is recorded as an error in `refusal`. It is then rounded to a
    /// supported one, so that the step can still be taken.
    pub fn span(&self, range: &Range<Duration>, timer: impl Fn() -> String) -> Span {
        let resolution = self.resolution;
        let [least, most] = [range.start, range.end.max(range.start)].map(|duration| {
            let ticks = self.ticks(duration).clamp(1, Ticks::MAX.into());
            if duration.is_zero() {
                self.refuse(|| {
                    format!(
                        "{} has no positive least duration, so time could stand still.",
                        timer()
                    )
                });
            } else if self.duration(ticks) != duration {
                self.refuse(|| {
                    format!(
                        "{} lasts {duration:?}, which is not 1 to 2³² − 1 times the resolution of \
                         {resolution:?}: see `ModelCheck::resolution`.",
                        timer()
                    )
                });
            }
            ticks as Ticks
        });
        Span { least, most }
    }
}

/// A pending timer.
#[derive(Clone, Copy, Debug, Hash, PartialEq)]
pub struct Clock {
    /// The minimum and maximum duration with which the timer was set.
    pub span: Span,
    /// The time until the timer fires. It starts to count down when the network becomes stable.
    pub left: Span,
}

impl Clock {
    pub fn new(span: Span) -> Self {
        Self { span, left: span }
    }
}

/// A liveness property may need client requests to make progress (`Liveness::with_client`). This
/// client sends those requests at regular intervals, once the network is stable.
#[derive(Clone, Copy, Debug, Hash, PartialEq)]
pub struct Client {
    /// The index of the liveness property whose requests this client sends.
    pub property: usize,
    /// Each time `clock` expires, the client sends a list of requests, one per step. Bit `i` is set
    /// once request `i` has been sent. The mask returns to 0 when the whole list has been sent.
    pub sent: u64,
    pub clock: Clock,
}

/// The timing part of a state. It exists only if the model's timers have durations.
#[derive(Clone, Debug, Hash, PartialEq)]
pub struct Clocks<T> {
    pub timers: BTreeMap<(Id, T), Clock>,
    pub client: Option<Client>,
    pub stopwatch: Stopwatch,
}

/// Measures the ticks since the network became stable.
///
/// The stopwatch does not affect the model's behaviour. States are compared and hashed without it,
/// because time only grows, so a run could otherwise never revisit a state.
#[derive(Clone, Debug, Default)]
pub struct Stopwatch {
    pub now: u64,
    /// For each liveness property, how long the run has waited for that property's goal.
    pub waits: Vec<Wait>,
}

/// How long a run has waited for the goal of a liveness property, such as "a leader is elected".
#[derive(Clone, Copy, Debug, Default)]
pub struct Wait {
    /// When the wait began: the time of the trigger for a leads-to property, and otherwise 0.
    pub since: u64,
    /// The longest time, in ticks, that the run has waited for the property's goal to become true.
    /// `None` if the run has never had to wait.
    pub longest: Option<u64>,
}

impl PartialEq for Stopwatch {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Hash for Stopwatch {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<T> Clocks<T> {
    fn all(&mut self) -> impl Iterator<Item = &mut Clock> {
        let client = self.client.iter_mut().map(|it| &mut it.clock);
        self.timers.values_mut().chain(client)
    }

    /// An upper bound on the number of ticks until the next timeout.
    pub fn soonest(&self) -> Option<Ticks> {
        let client = self.client.iter().map(|it| &it.clock);
        let clocks = self.timers.values().chain(client);
        clocks.map(|it| it.left.most).min()
    }

    pub fn stabilise(&mut self, has_fresh_timers: bool) {
        let fresh = if has_fresh_timers {
            self.timers.len()
        } else {
            0
        };
        self.all()
            .skip(fresh)
            .for_each(|it| it.left = it.span.begun());
    }

    pub fn pass(&mut self, ticks: Ticks) {
        self.all().for_each(|it| it.left = it.left.after(ticks));
        self.stopwatch.now += u64::from(ticks);
    }
}
