//! The values of the flags that shape a search and its output.

use std::num::{NonZeroU16, NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use clap::ArgMatches;

use super::flags::{is_set, value, values};
use super::interrupt;
use super::program::Format;
use crate::reports::summaries::UsageError;
use crate::search::memory_limit::MemoryLimit;
use crate::search::{Engine, FingerprintBits, Search, Settings};

/// The default of `--memory`, in MiB.
const MEMORY: u64 = 8192;

/// The most checks that run at a time. Each needs its own memory.
const LANES_MAX: usize = 4;

/// Under `ulimit -v`, each thread gets this many bytes of address space. The allocator reserves a
/// quarter of it for the thread at once.
const ADDRESSES_OF_THREAD: usize = 256 << 20;

#[derive(Clone, Debug)]
pub struct Options {
    pub format: Format,
    pub verbose: bool,
    pub lists: bool,
    pub is_deep: bool,
    pub svg: Option<PathBuf>,
    pub worst_run: bool,
    pub engine: Engine,
    pub confirms_liveness: bool,
    pub only_safety: bool,
    pub adds_liveness: bool,
    /// The values of `--property`.
    pub properties: Vec<String>,
    pub limits: Limits,
}

/// The options that a run of several checks passes on to each of them.
#[derive(Clone, Debug)]
pub struct Limits {
    pub threads: usize,
    pub time: Option<NonZeroU64>,
    memory: Option<NonZeroU64>,
    states: Option<NonZeroUsize>,
    fingerprint_bits: FingerprintBits,
    search: Search,
    pub fails_fast: bool,
    /// Stops the search in place of Ctrl-C.
    pub stop: Option<Arc<AtomicBool>>,
}

/// The number of threads to start if the user has asked for `wanted`.
pub fn threads(wanted: Option<NonZeroU16>) -> usize {
    let wanted = wanted.map_or(Settings::default().threads, |it| it.get().into());
    match MemoryLimit::of_address_space() {
        Some(bytes) => wanted.min(bytes / ADDRESSES_OF_THREAD).max(1),
        None => wanted,
    }
}

impl Options {
    pub fn of(matches: &ArgMatches) -> Self {
        let fingerprint_bits = match value::<String>(matches, "fingerprint") {
            Some(bits) if bits == "128" => FingerprintBits::Bits128,
            _ => FingerprintBits::Bits64,
        };
        Self {
            format: value(matches, "format").copied().unwrap_or_default(),
            verbose: is_set(matches, "verbose"),
            lists: is_set(matches, "list"),
            is_deep: is_set(matches, "deep"),
            svg: value(matches, "svg").cloned(),
            worst_run: is_set(matches, "worst-run"),
            engine: value(matches, "engine").copied().unwrap_or_default(),
            confirms_liveness: is_set(matches, "confirm-liveness"),
            only_safety: is_set(matches, "safety"),
            adds_liveness: is_set(matches, "liveness"),
            properties: values(matches, "property"),
            limits: Limits {
                threads: threads(value(matches, "threads").copied()),
                time: value(matches, "time").copied(),
                memory: value(matches, "memory").copied(),
                states: value(matches, "stop-at-states").copied(),
                fingerprint_bits,
                search: *value(matches, "search").unwrap_or(&Search::Automatic),
                fails_fast: is_set(matches, "fail-fast"),
                stop: None,
            },
        }
    }

    /// Refuses flags of `check` that contradict each other.
    pub fn refuse_conflicts(&self) -> Result<(), UsageError> {
        let (is_json, is_own) = (self.format == Format::Json, self.has_own_engine());
        let why = if is_json && (self.verbose || self.lists) {
            "--verbose and --list print text: omit --format"
        } else if self.lists && self.svg.is_some() {
            "--list runs no check: omit --svg"
        } else if self.worst_run && (is_json || !is_own) {
            "--worst-run needs the default --format and --engine"
        } else if self.confirms_liveness && self.engine != Engine::Stateright {
            "--confirm-liveness needs --engine stateright"
        } else if self.confirms_liveness && self.only_safety {
            "--confirm-liveness checks liveness: omit --safety"
        } else if self.adds_liveness && self.only_safety {
            "--safety excludes --liveness"
        } else if self.adds_liveness && !is_own {
            "--liveness needs the default engine: omit --engine"
        } else if self.limits.states.is_some() && !is_own {
            "--stop-at-states needs the default engine: omit --engine"
        } else if self.limits.search == Search::Subsumption && !is_own {
            "--search needs the default engine: omit --engine"
        } else {
            return Ok(());
        };
        Err(UsageError(why.to_owned()))
    }

    pub fn has_own_engine(&self) -> bool {
        self.engine == Engine::Quorate
    }

    pub fn selects_properties(&self) -> bool {
        self.only_safety || !self.properties.is_empty()
    }

    /// Whether the flags change the search or ask for detail, so that a summary would not do.
    pub fn needs_reports(&self) -> bool {
        self.selects_properties()
            || self.worst_run
            || self.adds_liveness
            || !self.has_own_engine()
            || self.limits.search != Search::Automatic
    }

    /// The same flags for a search with lost writes, which Stateright's engines cannot do.
    pub fn for_lost_writes(&self) -> Self {
        Self {
            engine: Engine::Quorate,
            confirms_liveness: false,
            only_safety: self.only_safety || !(self.has_own_engine() || self.confirms_liveness),
            worst_run: false,
            ..self.clone()
        }
    }
}

impl Limits {
    pub fn settings(&self) -> Settings<'_> {
        Settings {
            interrupt: Some(self.stop.as_deref().unwrap_or(&interrupt::FLAG)),
            ..self.uninterrupted()
        }
    }

    /// The settings of a command that Ctrl-C ends at once.
    pub fn uninterrupted(&self) -> Settings<'static> {
        let mebibytes = self.memory.map_or(MEMORY, NonZeroU64::get);
        Settings {
            threads: self.threads,
            time_max: self.time.map(|it| Duration::from_secs(it.get())),
            memory_max: usize::try_from(mebibytes.saturating_mul(1 << 20)).unwrap_or(usize::MAX),
            has_memory_flag: self.memory.is_some(),
            states_max: self.states.map_or(usize::MAX, NonZeroUsize::get),
            fingerprint_bits: self.fingerprint_bits,
            search: self.search,
            explains_search: self.search != Search::Automatic,
            fails_fast: self.fails_fast,
            ..Settings::default()
        }
    }

    /// How many of `count` checks run at a time. A limit on time or memory assumes that a search has
    /// the whole machine.
    pub fn lanes(&self, count: usize) -> usize {
        if self.time.is_some() || self.memory.is_some() {
            1
        } else {
            self.threads.min(count).clamp(1, LANES_MAX)
        }
    }

    /// The limits of a check that a run with the limits `all` performs.
    pub fn within(&self, all: &Self) -> Self {
        let mut limits = all.clone();
        if self.search != Search::Automatic {
            limits.search = self.search;
        }
        limits
    }

    /// The limits of one of `lanes` searches that run at a time.
    pub fn shared_by(&self, lanes: usize) -> Self {
        Self {
            threads: self.threads.div_ceil(lanes),
            ..self.clone()
        }
    }
}
