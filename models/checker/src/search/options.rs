//! The released options of a search.

use std::fmt::{self, Debug};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::properties::Progress;

/// How to explore.
#[derive(Clone)]
pub struct Options<'a> {
    /// Worker threads, at least 1.
    pub threads: usize,
    /// The search stops when the resident memory of the process has grown by so many bytes.
    /// On Linux, it also stops near a limit of the process, its container or the machine.
    pub memory_max: usize,
    /// How long the search may take.
    pub time_max: Option<Duration>,
    /// Stops the search when it becomes true.
    pub interrupt: Option<&'a AtomicBool>,
    /// How many bits states are known by.
    pub fingerprint_bits: FingerprintBits,
    /// Stop at the end of the level on which the property of this name gets its witness. One about fair
    /// runs is decided at the end.
    pub stop_at: Option<&'a str>,
    /// Random walks in place of a search, for a model that is too large. The functions of [`check`](crate::check) take them; [`explore`](crate::explore()) always searches.
    pub walks: Option<Walks>,
    /// Called now and then, from another thread.
    pub progress: Option<&'a (dyn Fn(&Progress) + Sync)>,
}

impl Default for Options<'_> {
    /// As many threads as the machine has, 8 GiB, 64-bit fingerprints, to the end, silently.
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

/// How many bits a state is known by. Two states with equal ones are taken for one.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum FingerprintBits {
    /// 64: right for millions of states.
    #[default]
    Bits64,
    /// 128: for billions, or where a chance of one in a million is too much.
    Bits128,
}

impl FingerprintBits {
    /// The number.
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
    /// Their number. Their seeds count up from [`Settings::first_seed`](crate::Settings::first_seed).
    pub count: u64,
    /// The most steps of a walk, in all its branches. It keeps as many states in memory.
    pub steps: usize,
}
