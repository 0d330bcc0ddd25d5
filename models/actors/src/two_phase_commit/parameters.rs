//! The flags of the model of two-phase commit.

use clap::Parser;
use quorate_actors::faults::{Disks, parse_disks};
use quorate_actors::settings::CommitSettings;
use serde::Serialize;

/// The size of the model.
#[derive(Clone, Copy, Debug, Parser, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Participants, besides the coordinator
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..=16))]
    pub participants: u8,
    /// Restarts of the coordinator
    #[arg(long, default_value_t = 1)]
    pub restarts: u8,
    /// Transactions, which may overlap
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=3))]
    pub transactions: u8,
    /// Let the coordinator begin one more transaction after its first restart
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub later_transaction: bool,
    /// Let a participant in doubt ask its peers too
    #[arg(long)]
    pub cooperative: bool,
    /// Let a crash lose the writes that are not synced yet [default: lazy; if that is too slow,
    /// `check` uses none, and then lazy at a smaller size]
    #[arg(long, value_name = "WHICH", num_args = 0..=1, default_missing_value = "all")]
    #[arg(default_value = "none", value_parser = parse_disks(), hide_default_value = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_writes: Disks,
    /// Check safety only before stabilisation
    #[arg(skip)]
    pub early_safety: bool,
    /// The nodes' settings
    #[command(flatten)]
    #[serde(flatten)]
    pub settings: CommitSettings,
}
