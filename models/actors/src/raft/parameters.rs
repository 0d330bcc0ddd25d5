//! The flags of the model of Raft.

use clap::Parser;
use quorate_actors::faults::Faults;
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
