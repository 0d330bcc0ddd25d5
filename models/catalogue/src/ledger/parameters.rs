//! The parameters of a ledger's model.

use clap::{ArgAction, Args, ValueEnum};
use quorate_actors::faults::{Disks, LostWrites, parse_disks};
use serde::Serialize;

use super::{AGREEMENT, AGREEMENT_ERRING, ATOMIC, ATOMIC_ERRING};
use crate::presentation::Bounds;
use crate::refusal::refuse;
use crate::replication::scenario::Timers;

/// The number of shards. Each holds one of the two accounts.
pub(crate) const SHARDS: usize = 2;
const TRANSFERS_MAX: u8 = 2;

/// The protocol that commits transfers.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Commitment {
    /// Two-phase commit.
    TwoPhaseCommit,
    /// Three-phase commit, which is atomic only if failure detection is accurate.
    ThreePhaseCommit,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Atomic commit protocol for transfers
    #[arg(long, value_enum)]
    pub commitment: Commitment,
    /// Number of transfers, all on the same two accounts
    #[arg(long, value_name = "COUNT")]
    pub transfers: u8,
    /// Add a client that reads a balance
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub reads: bool,
    /// Begin the second transfer after a restart of the coordinator
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub successive: bool,
    /// Let processes crash and restart
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub restarts: bool,
    /// Let a crash lose the writes that are not synced yet
    #[arg(long, value_name = "WHICH", value_parser = parse_disks())]
    #[serde(serialize_with = "crate::disks::serialize_disks")]
    pub lost_writes: Disks,
    /// When timers fire
    #[arg(long, value_enum)]
    pub timers: Timers,
    /// Check that every step follows the abstract protocol that `prove` proves
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub refinement: bool,
    /// Let only one shard take part in the second transfer
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub subsets: bool,
}

impl Default for Parameters {
    /// Runs one transfer with two-phase commit, on an asynchronous network with restarts.
    fn default() -> Self {
        Self {
            commitment: Commitment::TwoPhaseCommit,
            transfers: 1,
            reads: false,
            successive: false,
            restarts: true,
            lost_writes: Some(LostWrites::Lazy),
            timers: Timers::Asynchronous,
            refinement: false,
            subsets: false,
        }
    }
}

impl Parameters {
    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub(crate) fn validate(&self) -> Result<(), String> {
        if self.transfers == 0 || self.transfers > TRANSFERS_MAX {
            return Err(format!(
                "--transfers {} is out of range: use 1 to {TRANSFERS_MAX}",
                self.transfers
            ));
        }
        if self.successive && (self.transfers < 2 || !self.restarts) {
            refuse!("--successive needs --transfers 2 and --restarts true");
        }
        if self.subsets && self.transfers < 2 {
            refuse!("--subsets needs --transfers 2");
        }
        if self.refinement && self.commitment != Commitment::TwoPhaseCommit {
            let reason = "three-phase commit has no abstract protocol";
            refuse!("--refinement needs --commitment two-phase-commit: {reason}");
        }
        if self.refinement && self.timers != Timers::Asynchronous {
            refuse!("--refinement needs --timers asynchronous, which includes the other runs");
        }
        Ok(())
    }

    /// The bounds in words, for reports.
    pub(super) fn bounds(&self) -> String {
        let commitment = match self.commitment {
            Commitment::TwoPhaseCommit => "two-phase-commit",
            Commitment::ThreePhaseCommit => "three-phase-commit",
        };
        Bounds::default()
            .count(self.transfers, "transfer")
            .note(format!("{SHARDS} shards on {commitment}"))
            .when(self.restarts, "restarts")
            .when(!self.restarts, "no crash")
            .when(self.timers == Timers::Accurate, "synchrony")
            .text()
    }

    /// Whether transfers are expected to be atomic. Three-phase commit is atomic only if a running
    /// process is never suspected of having crashed.
    pub(crate) fn is_atomic(&self) -> bool {
        self.commitment == Commitment::TwoPhaseCommit || self.timers == Timers::Accurate
    }

    /// The names of the two properties of atomicity. If a violation is expected, they state its cause.
    pub(crate) fn atomicity(&self) -> [&'static str; 2] {
        match self.is_atomic() {
            true => [ATOMIC, AGREEMENT],
            false => [ATOMIC_ERRING, AGREEMENT_ERRING],
        }
    }
}
