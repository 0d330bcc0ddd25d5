//! The parameters of the model of two-phase commit. Each is a flag of the command line.

use std::sync::LazyLock;

use clap::Parser;
use quorate::two_phase_commit::Rules;
use quorate_actors::family::ModelSize;
use quorate_actors::family::words::{counted, disks};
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

impl Default for Size {
    fn default() -> Self {
        static WITHOUT_FLAGS: LazyLock<Size> = LazyLock::new(|| Size::parse_from(["model"]));
        *WITHOUT_FLAGS
    }
}

impl Size {
    pub(super) fn validate(&self) -> Result<(), String> {
        if self.later_transaction && self.restarts == 0 {
            return Err("--later-transaction needs a restart".to_owned());
        }
        Ok(())
    }
}

impl ModelSize for Size {
    type Rules = dyn Rules;

    fn in_words(&self) -> String {
        let restarts = counted(self.restarts, "restart");
        let mut words = format!("{}, {restarts} of the coordinator", self.processes());
        if self.transactions > 1 {
            words += &format!(", {} transactions", self.transactions);
        }
        if self.later_transaction {
            words += ", 1 more transaction after a restart";
        }
        if self.cooperative {
            words += ", cooperative termination";
        }
        words + disks(self.lost_writes)
    }

    fn processes(&self) -> String {
        counted(self.participants, "participant")
    }

    fn disks(&self) -> Disks {
        self.lost_writes
    }

    fn set_disks(&mut self, disks: Disks) {
        self.lost_writes = disks;
    }

    fn set_early_safety(&mut self, early_safety: bool) {
        self.early_safety = early_safety;
    }

    fn smaller(&self, _is_variant: bool) -> Vec<Self> {
        let most = match (self.transactions, self.restarts, self.cooperative) {
            (1, ..=1, false) => 5,
            (1, ..) => 4,
            _ => 2,
        };
        vec![Self {
            participants: self.participants.min(most),
            ..*self
        }]
    }
}
