//! Tracks the duration of each timer, and the time that the timer has left.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use stateright::actor::Id;

use crate::search::actors::ages::Ages;
use crate::search::actors::model::span::{Span, Ticks};

/// The settings of a model whose timers have durations.
#[derive(Clone)]
pub struct Durations {
    pub resolution: Duration,
    pub orders_links: bool,
    /// Whether the checker has chosen durations, and not the user.
    pub is_inferred: bool,
    seen: Arc<Seen>,
}

/// What the timers that have been set so far have shown.
#[derive(Default)]
struct Seen {
    /// The first error about a timer that cannot be modelled, such as one with zero duration.
    refusal: OnceLock<String>,
    /// The first error about a bounded timer whose maximum duration cannot be modelled.
    refused_bound: OnceLock<String>,
    has_zero: AtomicBool,
    divisor: AtomicU64,
}

fn greatest_common_divisor(one: u64, other: u64) -> u64 {
    match other {
        0 => one,
        _ => greatest_common_divisor(other, one % other),
    }
}

impl Durations {
    pub fn new(resolution: Duration, orders_links: bool) -> Self {
        Self {
            resolution,
            orders_links,
            is_inferred: false,
            seen: Arc::default(),
        }
    }

    /// Settings with a resolution of 1 ms, or with a finer one if a timer of `probe` needs that.
    /// The resolution of `probe` is 1 ns.
    pub(crate) fn inferred_from(probe: &Self) -> Self {
        let nanoseconds = greatest_common_divisor(1_000_000, probe.divisor());
        Self {
            is_inferred: true,
            ..Self::new(Duration::from_nanos(nanoseconds), false)
        }
    }

    /// The greatest common divisor of all durations so far, in ticks. It is 0 if there are none.
    pub(crate) fn divisor(&self) -> u64 {
        self.seen.divisor.load(Ordering::Relaxed)
    }

    /// Whether timers have been set, and all without a duration, as with `model_timeout()`.
    pub(crate) fn has_only_zeros(&self) -> bool {
        self.seen.has_zero.load(Ordering::Relaxed) && self.divisor() == 0
    }

    /// The [refusal](Self::refusal), with the way around it.
    pub(crate) fn advice(&self) -> Option<String> {
        let why = self.refusal()?;
        Some(match self.is_inferred {
            true => format!("{why} `ModelCheck::timers_take_turns` ignores all durations."),
            false => why.clone(),
        })
    }

    pub(crate) fn refusal(&self) -> Option<&String> {
        self.seen.refusal.get()
    }

    pub(crate) fn refuse(&self, why: impl FnOnce() -> String) {
        self.seen.refusal.get_or_init(why);
    }

    /// Converts a duration to ticks, rounding down.
    pub(crate) fn ticks(&self, duration: Duration) -> u64 {
        u64::try_from(duration.as_nanos() / self.resolution.as_nanos()).unwrap_or(u64::MAX)
    }

    pub(crate) fn duration(&self, ticks: u64) -> Duration {
        let [high, low] = [ticks >> 32, ticks].map(|it| self.resolution.saturating_mul(it as u32));
        let high = high.saturating_mul(1 << 16).saturating_mul(1 << 16);
        high.saturating_add(low)
    }

    /// The clock of a timer that has just been set.
    pub(crate) fn clock(&self, span: Span) -> Clock {
        let left = [span.least, span.most].map(|it| self.duration(it.into()));
        Clock { span, left }
    }

    /// Converts a timer's range of durations to ticks. An empty range means exactly `range.start`,
    /// as in `stateright::actor::spawn`.
    ///
    /// An unsupported duration is recorded as an error in `refusal`. It is then rounded to a
    /// supported one, so that the step can still be taken.
    pub(crate) fn span(&self, range: &Range<Duration>, timer: impl Fn() -> String) -> Span {
        let resolution = self.resolution;
        let [least, most] = [range.start, range.end.max(range.start)].map(|duration| {
            let ticks = self.ticks(duration).clamp(1, Ticks::MAX.into());
            let divide = |known: u64| {
                let divisor = greatest_common_divisor(known, self.ticks(duration));
                (divisor != known).then_some(divisor)
            };
            _ = (self.seen.divisor).try_update(Ordering::Relaxed, Ordering::Relaxed, divide);
            if duration.is_zero() {
                self.seen.has_zero.store(true, Ordering::Relaxed);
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

    /// Like [`Self::span`], but adds the fraction `drift` at both ends, and rounds outwards.
    pub(crate) fn widened_span(
        &self,
        range: &Range<Duration>,
        drift: f64,
        timer: impl Fn() -> String,
    ) -> Span {
        const WHOLE: u128 = 1_000_000_000;
        let parts = (drift * WHOLE as f64).round() as u128;
        let tick = self.resolution.as_nanos() * WHOLE;
        let longest = range.end.max(range.start);
        let least = range.start.as_nanos() * (WHOLE - parts) / tick;
        let most = (longest.as_nanos() * (WHOLE + parts)).div_ceil(tick);
        if !(1..=Ticks::MAX.into()).contains(&most) {
            self.seen.refused_bound.get_or_init(|| {
                format!(
                    "{} must obey its duration, but that is {longest:?}. It must be 1 to 2³² − 1 \
                     times the resolution of {:?}.",
                    timer(),
                    self.resolution
                )
            });
        }
        let [least, most] = [least, most].map(|it| Ticks::try_from(it).unwrap_or(Ticks::MAX));
        let rounded = self.duration(least.into())..self.duration(most.into());
        Span {
            least,
            ..self.span(&rounded, timer)
        }
    }

    /// Why the ages of the bounded timers are unknown, if they are.
    pub(crate) fn refused_bound(&self) -> Option<&String> {
        self.seen.refused_bound.get()
    }
}

/// A pending timer.
#[derive(Clone, Copy, Debug, Hash, PartialEq)]
pub struct Clock {
    /// The minimum and maximum duration with which the timer was set.
    pub span: Span,
    /// The least and the most time until the timer fires. They count down after stabilisation.
    pub left: [Duration; 2],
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
    /// Set before stabilisation, if some timers are never early or never late.
    pub ages: Option<Ages<T>>,
    pub client: Option<Client>,
    pub stopwatch: Stopwatch,
}

/// Measures the time since the network became stable.
///
/// The stopwatch does not affect the model's behaviour. States are compared and hashed without it,
/// because time only grows, so a run could otherwise never revisit a state.
#[derive(Clone, Debug, Default)]
pub struct Stopwatch {
    pub now: Duration,
    /// For each liveness property, how long the run has waited for that property's goal.
    pub waits: Vec<Wait>,
}

/// How long a run has waited for the goal of a liveness property, such as "a leader is elected".
#[derive(Clone, Copy, Debug, Default)]
pub struct Wait {
    /// When the wait began: at the latest trigger or crash, or else at 0.
    pub since: Duration,
    /// The longest time that the run has waited for the property's goal to become true.
    /// `None` if the run has never had to wait.
    pub longest: Option<Duration>,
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

    /// An upper bound on the time until the next timeout.
    pub fn soonest(&self) -> Option<Duration> {
        let client = self.client.iter().map(|it| &it.clock);
        let clocks = self.timers.values().chain(client);
        clocks.map(|it| it.left[1]).min()
    }

    /// Starts the time, for this many liveness properties.
    pub fn stabilise(&mut self, has_fresh_timers: bool, properties: usize) {
        self.ages = None;
        self.stopwatch.waits = vec![Wait::default(); properties];
        (self.all().filter(|_| !has_fresh_timers)).for_each(|it| it.left[0] = Duration::ZERO);
    }

    /// Lets `time` pass. Fails if a timer must fire earlier.
    pub fn pass(&mut self, time: Duration) -> Option<()> {
        self.stopwatch.now += time;
        for Clock { left, .. } in self.all() {
            *left = [left[0].saturating_sub(time), left[1].checked_sub(time)?];
        }
        Some(())
    }
}
