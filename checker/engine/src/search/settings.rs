//! Defines the settings of a search.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::properties::{End, Progress};
use crate::tell;

/// The kind, the limits and the progress reports of a search.
///
/// ```
/// use quorate_engine::Settings;
///
/// let settings = Settings { threads: 1, fails_fast: true, ..Settings::default() };
/// ```
#[derive(Clone)]
pub struct Settings<'a> {
    /// The checker that visits the states. [`explore`](crate::explore()) ignores it.
    pub engine: Engine,
    /// The kind of search, if the engine is Quorate's.
    pub search: Search,
    /// Replaces the search by random walks, for a model that is too large. Only Quorate's engine
    /// takes walks, and [`explore`](crate::explore()) ignores this setting.
    pub walks: Option<Walks>,
    /// The seed of the first random walk. Each further walk increments the seed.
    pub first_seed: u64,
    /// The names of the properties to check, or `None` for all. The soundness checks of state-space
    /// reductions always run, because every verdict depends on them.
    pub properties: Option<&'a [&'static str]>,
    /// Once the named property has an example or a counterexample, the search finishes its current
    /// breadth-first level and stops. A liveness property is decided only after the whole search.
    pub stop_at: Option<&'a str>,
    /// If true, Quorate's engine stops when it finds an unexpected safety violation. It first
    /// finishes the current breadth-first level.
    pub fails_fast: bool,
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
    /// Whether a property can pass although `Model::within_boundary` has excluded some states from
    /// the search.
    ///
    /// If false (the default), a property is then undecided, unless the search has found an example
    /// or a counterexample.
    ///
    /// If true, the excluded states are ignored, as in Stateright. A liveness property is still
    /// undecided if a run can enter an excluded state before it reaches the goal.
    pub decides_within_boundary: bool,
    /// Called periodically, on any thread.
    pub progress: Option<&'a (dyn Fn(&Progress) + Sync)>,

    // Only Quorate's packages set the fields below. They are public so that `..Settings::default()`
    // works outside this crate.
    /// If true, [`Engine::Stateright`] also confirms liveness. This is `--confirm-liveness`.
    #[doc(hidden)]
    pub confirms_liveness: bool,
    /// If true, a fallback from subsumption to the full search is explained on standard error.
    #[doc(hidden)]
    pub explains_search: bool,
    /// When the time limit began to run, if several searches share it.
    #[doc(hidden)]
    pub started: Option<Instant>,
    /// Whether the user gave `--memory`. That flag overrides a limit set through `ModelCheck`.
    #[doc(hidden)]
    pub has_memory_flag: bool,
    /// The state limit. A search that exceeds it stops with `End::Memory`.
    #[doc(hidden)]
    pub states_max: usize,
    /// The search sets this flag when it exceeds `states_max`. The reported state count may still
    /// be below the limit, because that count omits the states visited after the network
    /// stabilises.
    #[doc(hidden)]
    pub exceeds_states_max: Option<&'a AtomicBool>,
    /// The search stops with `End::Memory` once it has generated this many states.
    #[doc(hidden)]
    pub generated_max: usize,
    /// The depth limit. States this many steps from an initial state are not expanded, and the
    /// search ends with `End::Boundary`.
    #[doc(hidden)]
    pub depth_max: usize,
    /// Whether the search stops once every property has an example or a counterexample.
    #[doc(hidden)]
    pub stops_when_decided: bool,
    /// Whether the search stops when the state space looks infinite. See `Growth`.
    #[doc(hidden)]
    pub stops_at_growth: bool,
    /// Whether to stop, given the names of the properties with an example or a counterexample.
    #[doc(hidden)]
    pub finishes: Option<Finishes<'a>>,
    /// The search assumes that an action in a given state always leads to the same successor. This
    /// flag decides what happens if the search notices otherwise: it reports a violation (true) or
    /// panics (false).
    #[doc(hidden)]
    pub names_nondeterminism: bool,
    /// Whether hashes alone identify states.
    #[doc(hidden)]
    pub trusts_hash: bool,
    /// If true, a liveness property that is undecided because of the model's boundary gets a
    /// witness if a run can continue only beyond the boundary.
    #[doc(hidden)]
    pub ends_at_boundary: bool,
    /// Receives the name of a violated safety property, and whether the property was expected to
    /// hold. One check may report a property several times.
    #[doc(hidden)]
    pub violations: Option<Violations<'a>>,
    /// Receives the name of the current search phase before each progress report.
    #[doc(hidden)]
    pub phases: Option<&'a (dyn Fn(&str) + Sync)>,
}

type Violations<'a> = &'a (dyn Fn(&'static str, bool) + Sync);
type Finishes<'a> = &'a (dyn Fn(&BTreeSet<&'static str>) -> bool + Sync);

impl Default for Settings<'_> {
    /// Checks every property with Quorate's engine. Uses all cores, 8 GiB and 64-bit fingerprints,
    /// with no time limit or progress reports.
    fn default() -> Self {
        Self {
            engine: Engine::default(),
            search: Search::default(),
            walks: None,
            first_seed: 0,
            properties: None,
            stop_at: None,
            fails_fast: false,
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            memory_max: 8 << 30,
            time_max: None,
            interrupt: None,
            fingerprint_bits: FingerprintBits::default(),
            decides_within_boundary: false,
            progress: None,
            confirms_liveness: false,
            explains_search: false,
            started: None,
            has_memory_flag: false,
            states_max: usize::MAX,
            exceeds_states_max: None,
            generated_max: usize::MAX,
            depth_max: usize::MAX,
            stops_when_decided: false,
            stops_at_growth: false,
            finishes: None,
            names_nondeterminism: false,
            trusts_hash: false,
            ends_at_boundary: false,
            violations: None,
            phases: None,
        }
    }
}

impl Debug for Settings<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Settings")
            .field("engine", &self.engine)
            .field("search", &self.search)
            .field("walks", &self.walks)
            .field("threads", &self.threads)
            .field("memory_max", &self.memory_max)
            .field("time_max", &self.time_max)
            .finish_non_exhaustive()
    }
}

#[doc(hidden)]
impl Settings<'_> {
    /// The settings of an auxiliary search. It has the same threads, memory, time and progress
    /// reports, but its time starts again, and it inherits no other reason to stop.
    #[must_use]
    pub fn auxiliary(&self) -> Self {
        Self {
            threads: self.threads,
            memory_max: self.memory_max,
            time_max: self.time_max,
            interrupt: self.interrupt,
            fingerprint_bits: self.fingerprint_bits,
            progress: self.progress,
            ..Self::default()
        }
    }

    /// Lowers the state limit to at most `states_max`.
    #[must_use]
    pub fn with_states_max(self, states_max: usize) -> Self {
        Self {
            states_max: states_max.min(self.states_max),
            exceeds_states_max: None,
            ..self
        }
    }

    #[inline]
    pub fn is_interrupted(&self) -> bool {
        self.interrupt
            .is_some_and(|flag| flag.load(Ordering::Relaxed))
    }

    pub fn interrupt_or_timeout(&self, start: Instant) -> Option<End> {
        if self.is_interrupted() {
            return Some(End::Interrupted);
        }
        let is_late = self.time_max.is_some_and(|time| start.elapsed() >= time);
        is_late.then_some(End::Time)
    }

    /// Raises `limit` in proportion to the memory budget, but never lowers it. For example, a
    /// budget of 16 GiB doubles `limit`, because the default budget is 8 GiB.
    pub fn scaled_by_memory(&self, limit: usize) -> usize {
        limit.saturating_mul((self.memory_max >> 30).max(8)) / 8
    }

    /// Reports that a safety property is violated, while the search goes on.
    pub fn announce(&self, property: &'static str, is_expected_to_hold: bool) {
        if let Some(listener) = self.violations {
            listener(property, is_expected_to_hold);
        }
    }

    /// Tells the user why the checker falls back from the subsumption search to the full search.
    pub fn decline(&self, why: &str) {
        if self.explains_search && self.search != Search::Full {
            tell!("note: using the full search instead of subsumption: {why}");
        }
    }
}

/// The checker that visits the states.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Engine {
    /// Quorate's search, which checks every kind of property
    #[default]
    Quorate,
    /// Stateright's breadth-first search of actors, with reductions; it checks invariants and
    /// witnesses, and must reach the same states as Quorate's search
    // In JSON, a report names the algorithm here, and lists the reductions in a field of their own.
    #[serde(rename = "stateright-bfs")]
    Stateright,
    /// Stateright's breadth-first search of every state; invariants and witnesses only
    StaterightBfs,
    /// Stateright's depth-first search of every state; invariants and witnesses only
    StaterightDfs,
}

/// The search algorithm for a protocol's model. If subsumption is chosen but the model does not
/// meet its soundness conditions, the checker falls back to `Full`.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
#[non_exhaustive]
pub enum Search {
    /// The search that the instance declares, or else the full search.
    #[default]
    #[cfg_attr(feature = "clap", value(skip))]
    Declared,
    /// Subsumption, except that a named instance keeps its own search.
    #[cfg_attr(feature = "clap", value(name = "auto"))]
    Automatic,
    /// Visit every state.
    Full,
    /// Skip a state if another differs from it only by having more messages.
    Subsumption,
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
    /// [`Settings::first_seed`].
    pub count: u64,
    /// The maximum number of steps in one walk, including those taken after backtracking from a
    /// dead end. A walk keeps one state in memory for each step.
    ///
    /// A walk of `quorate_checker::actors` does not backtrack, and keeps only its actions. Drops and
    /// the steps after stabilisation do not count there, unless the model is timed from its start.
    /// A walk then waits for its goals for ten times as many steps, and for at least 10,000.
    pub steps: usize,
}
