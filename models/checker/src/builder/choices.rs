//! Holds the search options that a user sets through the builder or through flags.

use std::time::Duration;

use clap::{ArgAction, Args};
use serde::Serialize;

use crate::search::Settings;
use crate::search::identities::Comparison;

#[derive(Args, Clone, Copy, Default, Serialize)]
pub struct Flags {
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

impl Flags {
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

#[derive(Clone, Default)]
pub struct Choices {
    pub name: Option<&'static str>,
    pub actor_names: Vec<String>,
    /// Whether the full search stores states compactly, as that of `actors` does.
    pub interns: bool,
    /// Whether the user gave the `ActorModel` a `representative` function for symmetry reduction.
    /// Partial synchrony adds state, such as clocks, which that function cannot permute. The check
    /// therefore ignores the function.
    pub had_representative: bool,
    pub flags: Flags,
    pub time_max: Option<Duration>,
    /// The memory limit in bytes.
    pub memory_max: Option<usize>,
    pub states_max: Option<usize>,
    pub threads_max: Option<usize>,
}

impl Choices {
    /// Returns a copy of `settings` with these choices applied. If `settings` already has a limit
    /// on time, memory or states from the command line, that limit is kept.
    pub fn applied_to<'a>(&self, settings: &Settings<'a>) -> Settings<'a> {
        let (mut settings, defaults) = (settings.clone(), Settings::default());
        let options = &mut settings.options;
        options.time_max = options.time_max.or(self.time_max);
        options.threads = options
            .threads
            .min(self.threads_max.unwrap_or(usize::MAX).max(1));
        if !settings.has_memory_flag && options.memory_max == defaults.options.memory_max {
            options.memory_max = self.memory_max.unwrap_or(options.memory_max);
        }
        if settings.states_max == defaults.states_max {
            settings.states_max = self.states_max.unwrap_or(settings.states_max);
        }
        if self.flags.trust_hash == Some(true) {
            settings.comparison = Comparison::Never;
        }
        settings.depth_max = self.flags.depth.unwrap_or(usize::MAX);
        settings.stops_when_decided = self.flags.stop_early == Some(true);
        settings
    }
}
