//! Holds the search options that a user sets through the builder or through flags.

use std::sync::Arc;
use std::time::Duration;

use clap::{ArgAction, Args};
use quorate_engine::check::{ErasedCheck, LATE_SAFETY, Strategy};
use serde::Serialize;

use crate::properties::Strength;
use crate::reports::actors::OwnViews;
use crate::reports::report::StrayMessage;
use crate::search::actors::erased::Split;
use crate::search::{FingerprintBits, Settings};

#[derive(Args, Clone, Copy, Default, Serialize)]
pub struct SearchFlags {
    /// Check only the runs of at most this many steps
    #[arg(long, value_name = "STEPS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub depth: Option<usize>,
    /// Use the symmetry that the program declares
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub symmetry: Option<bool>,
    /// Stop once every property has an example or a counterexample
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_early: Option<bool>,
    /// Tell states apart only by their hashes, which saves memory but may merge states
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust_hash: Option<bool>,
    /// Print the slowest run of each liveness property that holds (needs timer durations)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1, default_missing_value = "true")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worst_run: Option<bool>,
    /// Check only safety, in the rounds that the program declares
    #[arg(long, value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1, default_missing_value = "true")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rounds: Option<bool>,
}

impl SearchFlags {
    pub fn or(self, defaults: Self) -> Self {
        Self {
            depth: self.depth.or(defaults.depth),
            symmetry: self.symmetry.or(defaults.symmetry),
            stop_early: self.stop_early.or(defaults.stop_early),
            trust_hash: self.trust_hash.or(defaults.trust_hash),
            rounds: self.rounds.or(defaults.rounds),
            worst_run: self.worst_run.or(defaults.worst_run),
        }
    }
}

/// Describes a whole counterexample. It receives each state of the run.
pub type RunDescription = Arc<dyn Fn(&[Split<'_>]) -> Vec<String> + Send + Sync>;

#[derive(Clone, Default)]
pub struct Choices {
    pub name: Option<&'static str>,
    pub actor_names: Vec<String>,
    pub views: OwnViews,
    /// Each describes the counterexamples of the property of that name.
    pub run_descriptions: Vec<(&'static str, RunDescription)>,
    /// Whether the full search stores states compactly, as that of `actors` does.
    pub interns: bool,
    /// Whether the user gave the `ActorModel` a `representative` function for symmetry reduction.
    /// Partial synchrony adds state, such as clocks, which that function cannot permute. The check
    /// therefore ignores the function.
    pub had_representative: bool,
    /// The properties that the user has deselected on purpose.
    pub deselected: Vec<&'static str>,
    /// The invariants that no run can violate before stabilisation.
    pub trivial: Vec<&'static str>,
    /// Whether the search stops at the first unexpected violation.
    pub fails_fast: bool,
    pub has_fairness: bool,
    pub flags: SearchFlags,
    pub time_max: Option<Duration>,
    /// The memory limit in bytes.
    pub memory_max: Option<usize>,
    pub states_max: Option<usize>,
    pub threads_max: Option<usize>,
}

impl Choices {
    /// # Panics
    ///
    /// If the model lacks a deselected property.
    pub fn deselect(&self, check: &mut ErasedCheck) {
        check.note_stray_descriptions();
        let properties = &mut check.claimed.properties;
        for name in &self.deselected {
            let is_known = *name == LATE_SAFETY || properties.iter().any(|it| it.name == *name);
            assert!(is_known, "there is no property {name:?} to skip");
        }
        properties.retain(|it| !self.deselected.contains(&it.name));
    }

    /// The stray messages that `check` has met, except those to an id that the user has named.
    pub fn stray_messages(&self, check: &ErasedCheck) -> Vec<StrayMessage> {
        let mut messages = check.stray_messages();
        messages.retain(|it| it.to >= self.actor_names.len());
        messages
    }

    /// The options that are set, but that `method` does not use. `None` stands for a sample.
    /// `declarations.md` has the whole table.
    pub fn unused(
        &self,
        check: &ErasedCheck,
        method: Option<Strategy>,
        settings: &Settings<'_>,
    ) -> Vec<&'static str> {
        let (is_own, is_full) = (
            method.is_some_and(Strategy::is_own_search),
            matches!(method, Some(Strategy::Full)),
        );
        let has_depth =
            is_full || matches!(method, Some(Strategy::Timed)) && !check.is_timed_from_start();
        let is_walk = matches!(method, Some(Strategy::Walks(_)));
        let is_only_timed = check.is_timed_from_start() && matches!(method, Some(Strategy::Timed));
        let lacks_early_steps =
            check.is_timed_from_start() && (!check.has_ages() || is_walk || method.is_none());
        let strength = check.phases().map(|_| check.default_strength);
        let all = [
            (
                "symmetry",
                check.has_representative && !is_full || self.had_representative && method.is_none(),
            ),
            ("the depth bound", self.flags.depth.is_some() && !has_depth),
            (
                "the limit on states",
                settings.states_max != usize::MAX && (!is_own || is_only_timed),
            ),
            (
                "rounds",
                self.flags.rounds == Some(true) && !matches!(method, Some(Strategy::Rounds)),
            ),
            (
                "--fingerprint",
                settings.fingerprint_bits == FingerprintBits::Bits128 && !is_full,
            ),
            (
                "`trust_hash`",
                self.flags.trust_hash == Some(true) && !can_trust_hash(check, method),
            ),
            (
                "--trust-hash false",
                self.flags.trust_hash == Some(false)
                    && matches!(method, Some(Strategy::Stateright)),
            ),
            (
                "added fairness",
                self.has_fairness && (method.is_none() || is_walk),
            ),
            ("--worst-run", self.flags.worst_run == Some(true) && is_walk),
            (
                "`with_strong_fairness`",
                strength == Some(Some(Strength::Strong)),
            ),
            ("`without_default_fairness`", strength == Some(None)),
            (
                "bounds or postponed timers",
                lacks_early_steps
                    && (check.phases()).is_some_and(|it| it.bounds.len() + it.postponed.len() > 0),
            ),
            (
                "`clock_drift`, which needs timers that are never early or never late",
                check.phases().is_some_and(|it| {
                    let bounds = &it.timer_bounds;
                    bounds.drift > 0.0 && bounds.is_empty() && !it.is_timed_with_faults()
                }),
            ),
            (
                "the model's losses, duplicates and restarts, which timed runs lack",
                method.is_none_or(|it| matches!(it, Strategy::Walks(_)))
                    && (check.phases()).is_some_and(|it| !it.omitted_faults().is_empty()),
            ),
            (
                "`assume_no_transient_faults`, which needs `timed_from_start`",
                (check.phases())
                    .is_some_and(|it| it.assumes_no_transient_faults && !it.is_timed_from_start),
            ),
            (
                "broken links or deaf actors",
                check.phases().is_some_and(|it| !it.broken_links.is_empty())
                    && !settings.confirms_liveness
                    && method.is_some_and(|it| !it.stabilises() || matches!(it, Strategy::Rounds)),
            ),
            (
                "a host",
                method.is_some() && check.phases().is_some_and(|it| it.host.is_some()),
            ),
        ];
        all.iter().filter(|it| it.1).map(|it| it.0).collect()
    }

    /// Returns a copy of `settings` with these choices applied. If `settings` already has a limit
    /// on time, memory or states from the command line, that limit is kept.
    pub fn applied_to<'a>(&self, settings: &Settings<'a>) -> Settings<'a> {
        let (mut settings, defaults) = (settings.clone(), Settings::default());
        settings.time_max = settings.time_max.or(self.time_max);
        if let Some(threads_max) = self.threads_max {
            settings.threads = settings.threads.min(threads_max.max(1));
        }
        if !settings.has_memory_flag && settings.memory_max == defaults.memory_max {
            settings.memory_max = self.memory_max.unwrap_or(settings.memory_max);
        }
        if settings.states_max == defaults.states_max {
            settings.states_max = self.states_max.unwrap_or(settings.states_max);
        }
        if self.flags.trust_hash == Some(true) {
            settings.trusts_hash = true;
        }
        settings.fails_fast |= self.fails_fast;
        settings.depth_max = self.flags.depth.unwrap_or(usize::MAX);
        settings.stops_when_decided = self.flags.stop_early == Some(true);
        settings
    }
}

/// Whether `method` can tell states apart only by their hashes, as Stateright's searches do.
fn can_trust_hash(check: &ErasedCheck, method: Option<Strategy>) -> bool {
    match method {
        // Only the `ActorModel`'s own liveness properties then need the full search.
        Some(Strategy::Timed) if check.is_timed_from_start() => {
            let mut all = check.claimed.properties.iter();
            all.any(|it| it.condition.is_liveness() && check.declared_kind(it.name).is_some())
        }
        // A walk of actors keeps no visited states.
        Some(Strategy::Walks(_)) => check.actors.is_none(),
        Some(Strategy::Full | Strategy::Timed | Strategy::Stateright) => true,
        Some(Strategy::Rounds | Strategy::Subsumption) | None => false,
    }
}
