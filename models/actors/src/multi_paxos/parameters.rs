//! The flags of the model of Multi-Paxos.

use clap::Parser;
use quorate_actors::faults::Faults;
use quorate_actors::settings::LogSettings;
use serde::Serialize;

/// The size of the model.
#[derive(Clone, Copy, Debug, Parser, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Servers
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub servers: u8,
    /// Highest ballot before stabilisation; ballots are assigned round-robin
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    pub ballots: u8,
    /// Number of distinct client commands
    #[arg(long, default_value_t = 2)]
    pub commands: u8,
    /// Send all commands but the first to server 2 in one request
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub one_batch: bool,
    /// Maximum length of a log; only safety is checked
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slots: Option<u8>,
    /// Check safety for any number of ballots
    #[arg(long, requires = "slots", conflicts_with = "ballots")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub any_ballots: bool,
    /// Let leaders also send heartbeats before stabilisation
    #[arg(long)]
    pub early_timers: bool,
    /// Check only safety, one ballot at a time, which scales to far larger models
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub rounds: bool,
    /// Check safety only before stabilisation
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
