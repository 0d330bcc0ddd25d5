//! The parameters of the model of Raft. Each is a flag of the command line.

use std::sync::LazyLock;

use clap::Parser;
use quorate::raft::Rules;
use quorate_actors::family::words::counted;
use quorate_actors::faults::Faults;
use quorate_actors::logs::{Bounds, LogSize};
use quorate_actors::service::Scenario;
use quorate_actors::settings::LogSettings;
use serde::Serialize;

/// The size of the model.
#[derive(Clone, Copy, Debug, Parser, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Number of servers
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub servers: u8,
    /// Maximum number of terms before faults stop
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..))]
    pub terms: u8,
    /// Number of distinct client commands
    #[arg(long, default_value_t = 1)]
    pub commands: u8,
    /// Maximum length of a log; only safety is checked
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entries: Option<u8>,
    /// Check safety for any number of terms
    #[arg(long, requires = "entries", conflicts_with = "terms")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub any_terms: bool,
    /// Let leaders also send heartbeats before stabilisation
    #[arg(long)]
    pub early_timers: bool,
    /// Send one entry in each message
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub single_entries: bool,
    /// Write the commit index to disk at each commit
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stored_commits: bool,
    /// Check only safety, one term at a time, which scales to far larger models
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub rounds: bool,
    /// Skip the safety checks after stabilisation
    #[arg(skip)]
    pub early_safety: bool,
    /// The nodes' settings
    #[command(flatten)]
    #[serde(flatten)]
    pub settings: LogSettings,
    /// Further faults
    #[command(flatten)]
    #[serde(flatten)]
    pub faults: Faults,
}

impl Default for Size {
    fn default() -> Self {
        static WITHOUT_FLAGS: LazyLock<Size> = LazyLock::new(|| Size::parse_from(["model"]));
        *WITHOUT_FLAGS
    }
}

impl LogSize for Size {
    type Rules = dyn Rules;

    fn bounds(&self) -> Bounds {
        Bounds {
            servers: self.servers,
            round: "term",
            rounds: self.terms,
            is_any: self.any_terms,
            by_rounds: self.rounds,
            commands: self.commands,
            is_one_slot: false,
            early_timers: self.early_timers,
            early_safety: self.early_safety,
            settings: self.settings,
            faults: self.faults,
        }
    }

    fn set_bounds(&mut self, bounds: Bounds) {
        self.servers = bounds.servers;
        self.terms = bounds.rounds;
        self.any_terms = bounds.is_any;
        self.rounds = bounds.by_rounds;
        self.commands = bounds.commands;
        self.early_timers = bounds.early_timers;
        self.early_safety = bounds.early_safety;
        self.settings = bounds.settings;
        self.faults = bounds.faults;
    }

    fn in_words(&self) -> String {
        let bounds = self.bounds();
        let mut words = bounds.servers_and_rounds();
        if let Some(entries) = self.entries {
            words += &format!(", logs of length {entries}");
        }
        words += &format!(", {}", counted(self.commands, "command"));
        if self.early_timers {
            words += ", heartbeats during faults";
        }
        if self.single_entries {
            words += ", 1 entry per message";
        }
        words += &bounds.options();
        if self.stored_commits {
            words += ", each commit written to disk";
        }
        words + &bounds.faults()
    }

    fn shorten_logs(&self, smaller: &mut Bounds) {
        smaller.rounds = 2;
        smaller.commands = 0;
    }

    fn apply_to(&self, scenario: &mut Scenario) {
        scenario.single_entries |= self.single_entries;
        scenario.stored_commits = self.stored_commits;
    }
}
