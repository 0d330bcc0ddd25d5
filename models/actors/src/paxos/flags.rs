//! The flags of the model of Paxos.

use clap::Parser;
use quorate_actors::settings::PaxosSettings;
use serde::Serialize;

/// The size of the model.
#[derive(Clone, Copy, Debug, Parser, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Competing proposers
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..=26))]
    pub proposers: u8,
    /// Acceptors
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub acceptors: u8,
    /// Maximum number of ballots per proposer before stabilisation
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    pub ballots: u8,
    /// Let the learner ask for the chosen value even before stabilisation
    #[arg(long)]
    pub early_timers: bool,
    /// Skip the safety checks after stabilisation
    #[arg(skip)]
    pub early_safety: bool,
    /// The nodes' settings
    #[command(flatten)]
    #[serde(flatten)]
    pub settings: PaxosSettings,
}
