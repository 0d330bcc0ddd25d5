//! Defines the search options that are part of the released API.

use std::fmt::{self, Debug};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crate::properties::{End, Progress};

/// The threads, limits and progress reports of a search.
#[derive(Clone)]
pub struct Options<'a> {
    /// Worker threads, at least 1.
    pub threads: usize,
    /// The search stops when the resident memory of the process has grown by this many bytes. On
    /// Linux, it also stops if the process, its container or the machine is almost out of memory.
    pub memory_max: usize,
    /// How long the search may take.
    pub time_max: Option<Duration>,
    /// The search stops when this flag becomes true.
    pub interrupt: Option<&'a AtomicBool>,
    /// The width of a state's fingerprint.
    pub fingerprint_bits: FingerprintBits,
    /// Once the named property has an example or a counterexample, the search finishes its current
    /// breadth-first level and stops. A liveness property is decided only after the whole search.
    pub stop_at: Option<&'a str>,
    /// Replaces the search by random walks, for a model that is too large. The
    /// `check` module uses this option; [`explore`](crate::explore()) ignores it.
    pub walks: Option<Walks>,
    /// Called periodically, on any thread.
    pub progress: Option<&'a (dyn Fn(&Progress) + Sync)>,
}

impl Options<'_> {
    #[doc(hidden)]
    #[inline]
    pub fn is_interrupted(&self) -> bool {
        self.interrupt
            .is_some_and(|flag| flag.load(Ordering::Relaxed))
    }

    #[doc(hidden)]
    pub fn interrupt_or_timeout(&self, start: Instant) -> Option<End> {
        if self.is_interrupted() {
            return Some(End::Interrupted);
        }
        let is_late = self.time_max.is_some_and(|time| start.elapsed() >= time);
        is_late.then_some(End::Time)
    }
}

impl Default for Options<'_> {
    /// Uses all cores, 8 GiB and 64-bit fingerprints, with no time limit or progress reports.
    fn default() -> Self {
        Self {
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            memory_max: 8 << 30,
            time_max: None,
            interrupt: None,
            fingerprint_bits: FingerprintBits::default(),
            stop_at: None,
            walks: None,
            progress: None,
        }
    }
}

impl Debug for Options<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("threads", &self.threads)
            .field("memory_max", &self.memory_max)
            .field("time_max", &self.time_max)
            .field("fingerprint_bits", &self.fingerprint_bits)
            .field("stop_at", &self.stop_at)
            .field("walks", &self.walks)
            .finish_non_exhaustive()
    }
}

/// The width of a state's fingerprint. The search treats states with equal fingerprints as equal.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum FingerprintBits {
    /// Enough for millions of states.
    #[default]
    Bits64,
    /// For billions of states, or to make a collision even less likely in a smaller search. With 64
    /// bits, the probability of a collision reaches one in a million at about six million states.
    Bits128,
}

impl FingerprintBits {
    /// The number of bits.
    pub fn number(self) -> u32 {
        match self {
            Self::Bits64 => 64,
            Self::Bits128 => 128,
        }
    }
}

/// Random walks, in place of a search.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Walks {
    /// The number of walks. Their seeds count up from
    /// [`Settings::first_seed`](crate::Settings::first_seed).
    pub count: u64,
    /// The maximum number of steps in one walk, including those taken after backtracking from a
    /// dead end. A walk keeps one state in memory for each step.
    ///
    /// A walk of `quorate_checker::actors` does not backtrack, and keeps only its actions. Drops and
    /// the steps after stabilisation do not count there, unless the model is timed from its start.
    /// A walk then waits for its goals for ten times as many steps, and for at least 10,000.
    pub steps: usize,
}
