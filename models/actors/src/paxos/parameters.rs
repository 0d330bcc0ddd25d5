//! The flags of the model of Paxos.

use clap::Parser;
use quorate_actors::faults::{Disks, parse_disks};
use quorate_actors::settings::PaxosSettings;
use serde::Serialize;

use super::QuorumSizes;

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
    /// Learners
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=9))]
    #[serde(skip_serializing_if = "is_one")]
    pub learners: u8,
    /// The sizes of the quorums of phase 1 and phase 2, such as 3,2 [default: majorities]
    #[arg(long, value_name = "ONE,TWO")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorums: Option<QuorumSizes>,
    /// Maximum number of ballots per proposer before stabilisation
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    pub ballots: u8,
    /// Let the client also read at each learner, and send each proposer a second value
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub more_requests: bool,
    /// Let the learners ask for the chosen value even before stabilisation
    #[arg(long)]
    pub early_timers: bool,
    /// Let a crash lose the writes that are not synced yet [default: lazy; if that is too slow,
    /// `check` uses none, and then lazy at a smaller size]
    #[arg(long, value_name = "WHICH", num_args = 0..=1, default_missing_value = "all")]
    #[arg(default_value = "none", value_parser = parse_disks(), hide_default_value = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_writes: Disks,
    /// Skip the safety checks after stabilisation
    #[arg(skip)]
    pub early_safety: bool,
    /// The nodes' settings
    #[command(flatten)]
    #[serde(flatten)]
    pub settings: PaxosSettings,
}

fn is_one(number: &u8) -> bool {
    *number == 1
}
