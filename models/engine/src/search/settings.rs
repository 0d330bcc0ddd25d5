//! Defines the settings of a search.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use stateright::Model;

use super::Options;
use super::identities::Comparison;
use crate::properties::Exploration;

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
    /// Like subsumption, but also merge states that differ only in their messages. An exact search
    /// confirms each violation.
    Merging,
}

/// All settings of a search, including its [`Options`].
///
/// `Options` cannot gain fields, because programs construct it with struct literals. New options
/// therefore go in `Settings`, each with a default.
///
/// ```
/// use quorate_engine::{Options, Settings};
///
/// let mut settings = Settings::from(Options { threads: 1, ..Options::default() });
/// settings.caches_properties = false;
/// ```
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Settings<'a> {
    /// Threads, limits and progress reports.
    pub options: Options<'a>,
    /// If true (the default), a property that declares which parts of a state it reads is evaluated
    /// only once for each distinct value of those parts. If false, it is evaluated on every state.
    pub caches_properties: bool,
    /// The names of the properties to check, or `None` (the default) for all. The soundness checks
    /// of state-space reductions always run, because every verdict depends on them.
    pub properties: Option<&'a [&'static str]>,
    /// If true, the search stops early when it finds an unexpected safety violation. It first
    /// finishes the current breadth-first level. The default is false.
    ///
    /// This setting applies only to Quorate's own search engine.
    pub fails_fast: bool,
    /// The seed of the first random walk (default 0). Each further walk increments the seed.
    pub first_seed: u64,
    /// When the time limit began to run, if several searches share it.
    #[doc(hidden)]
    pub started: Option<std::time::Instant>,
    /// Receives the number of random walks taken. If a violation ends the simulation, walks are
    /// counted up to and including the one that found the violation.
    pub walks_taken: Option<&'a AtomicU64>,
    /// Receives the number of distinct states visited while checking a mutant.
    pub mutant_states: Option<&'a AtomicUsize>,
    /// Whether a property can pass although `Model::within_boundary` has excluded some states from
    /// the search.
    ///
    /// If false (the default), a property is then undecided, unless the search has found an example
    /// or a counterexample.
    ///
    /// If true, the excluded states are ignored, as in Stateright. A liveness property is still
    /// undecided if a run can enter an excluded state before it reaches the goal.
    pub decides_within_boundary: bool,
    /// The kind of search.
    pub search: Search,
    /// If true, Stateright's breadth-first search uses reductions, and is compared with our own
    /// search. This is `--engine stateright`.
    #[doc(hidden)]
    pub confirms: bool,
    /// If true, [`Self::confirms`] extends to liveness. This is `--confirm-liveness`.
    #[doc(hidden)]
    pub confirms_liveness: bool,
    /// If true, a fallback from subsumption to the full search is explained on standard error.
    #[doc(hidden)]
    pub explains_search: bool,
    /// The state limit. A search that exceeds it stops with `End::Memory`.
    #[doc(hidden)]
    pub states_max: usize,
    /// The search sets this flag when it exceeds `states_max`. The reported state count may still
    /// be below the limit, because that count omits the states visited after the network
    /// stabilises.
    #[doc(hidden)]
    pub exceeds_states_max: Option<&'a AtomicBool>,
    /// The depth limit. States this many steps from an initial state are not expanded, and the
    /// search ends with `End::Boundary`.
    #[doc(hidden)]
    pub depth_max: usize,
    /// Whether the search stops once every property has an example or a counterexample.
    #[doc(hidden)]
    pub stops_when_decided: bool,
    /// Whether the search stops when the state space looks infinite. See `Growth`.
    pub(crate) stops_at_growth: bool,
    /// The search assumes that an action in a given state always leads to the same successor. This
    /// flag decides what happens if the search notices otherwise: it reports a violation (true) or
    /// panics (false).
    pub(crate) names_nondeterminism: bool,
    #[doc(hidden)]
    pub comparison: Comparison,
    /// Set if [`Comparison::Sampled`] finds a collision, or cannot replay a run. The search's result
    /// is then worthless.
    pub(crate) doubts_hash: Option<&'a AtomicBool>,
    /// The search stops with `End::Memory` once it has generated this many states.
    pub(crate) generated_max: usize,
    /// Whether to stop, given the names of the properties with an example or a counterexample.
    pub(crate) finishes: Option<Listener<Finishes<'a>>>,
    /// If true, a liveness property that is undecided because of the model's boundary gets a
    /// witness if a run can continue only beyond the boundary.
    pub(crate) ends_at_boundary: bool,
    /// Controls how random walks treat an action for which `Model::next_state` returns `None`. If
    /// true, the action is a stuttering step, and step properties are checked on it.
    pub(crate) judges_stuttering: bool,
    /// Whether the user gave `--memory`. That flag overrides a limit set through `ModelCheck`.
    #[doc(hidden)]
    pub has_memory_flag: bool,
    /// Receives the name of a violated safety property, and whether the property was expected to
    /// hold. One check may report a property several times.
    #[doc(hidden)]
    pub violations: Option<Listener<Violations<'a>>>,
    /// Receives the name of the current search phase before each progress report.
    pub(crate) phases: Option<Listener<Phases<'a>>>,
}

type Violations<'a> = &'a (dyn Fn(&'static str, bool) + Sync);
type Finishes<'a> = &'a (dyn Fn(&BTreeSet<&'static str>) -> bool + Sync);
type Phases<'a> = &'a (dyn Fn(&str) + Sync);

#[derive(Clone, Copy)]
pub struct Listener<F>(pub F);

impl<F> Debug for Listener<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Listener")
    }
}

impl<'a> Settings<'a> {
    /// Registers a callback that receives the name of the search phase before each progress report.
    #[doc(hidden)]
    pub fn report_phases(&mut self, to: Phases<'a>) {
        self.phases = Some(Listener(to));
    }

    /// Raises `limit` in proportion to the memory budget, but never lowers it. For example, a
    /// budget of 16 GiB doubles `limit`, because the default budget is 8 GiB.
    #[doc(hidden)]
    pub fn scaled_by_memory(&self, limit: usize) -> usize {
        limit.saturating_mul((self.options.memory_max >> 30).max(8)) / 8
    }

    /// Lowers the state limit to at most `states_max`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_states_max(self, states_max: usize) -> Self {
        let states_max = states_max.min(self.states_max);
        Self {
            states_max,
            exceeds_states_max: None,
            ..self
        }
    }

    /// Makes the search stop early if the state space looks infinite. `Growth` has the heuristic.
    #[doc(hidden)]
    #[must_use]
    pub fn stopping_at_growth(mut self) -> Self {
        self.stops_at_growth = true;
        self
    }

    /// Makes random walks treat an action as a stuttering step if `Model::next_state` returns
    /// `None`, and check step properties on that step. By default, such an action is disabled.
    #[doc(hidden)]
    #[must_use]
    pub fn with_stuttering(mut self) -> Self {
        self.judges_stuttering = true;
        self
    }

    /// Reports that a safety property is violated, while the search goes on.
    #[doc(hidden)]
    pub fn announce(&self, property: &'static str, is_expected_to_hold: bool) {
        if let Some(Listener(listener)) = self.violations {
            listener(property, is_expected_to_hold);
        }
    }

    /// Tells the user why the checker falls back from the subsumption search to the full search.
    #[doc(hidden)]
    pub fn decline(&self, why: &str) {
        if self.explains_search && self.search != Search::Full {
            eprintln!("note: using the full search instead of subsumption: {why}");
        }
    }

    /// Stores the state count of `exploration` in [`mutant_states`](Self::mutant_states).
    #[doc(hidden)]
    pub fn counted<M: Model>(&self, exploration: Exploration<M>) -> Exploration<M> {
        if let Some(states) = self.mutant_states {
            states.store(exploration.progress.unique, Ordering::Relaxed);
        }
        exploration
    }
}

impl<'a> From<Options<'a>> for Settings<'a> {
    /// Uses `options`, and gives every other setting its default.
    fn from(options: Options<'a>) -> Self {
        Self {
            options,
            caches_properties: true,
            properties: None,
            fails_fast: false,
            first_seed: 0,
            started: None,
            walks_taken: None,
            mutant_states: None,
            decides_within_boundary: false,
            search: Search::default(),
            confirms: false,
            confirms_liveness: false,
            explains_search: false,
            states_max: usize::MAX,
            exceeds_states_max: None,
            depth_max: usize::MAX,
            stops_when_decided: false,
            stops_at_growth: false,
            names_nondeterminism: false,
            comparison: Comparison::WhileMemoryLasts,
            doubts_hash: None,
            generated_max: usize::MAX,
            finishes: None,
            ends_at_boundary: false,
            judges_stuttering: false,
            has_memory_flag: false,
            violations: None,
            phases: None,
        }
    }
}

impl Default for Settings<'_> {
    fn default() -> Self {
        Options::default().into()
    }
}
