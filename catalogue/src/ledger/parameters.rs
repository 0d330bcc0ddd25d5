//! The parameters of a ledger's model, and its named instances.

use clap::{ArgAction, Args, ValueEnum};
use quorate_system::framework::Framework;
use quorate_system::{Environment, Timers};
use serde::Serialize;

use crate::instances::Instances;
use crate::refinable::{Refinement, Settles};
use crate::refusal::refuse;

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
    #[serde(flatten)]
    /// The environment's assumptions.
    #[command(flatten)]
    pub environment: Environment,
    #[serde(flatten)]
    #[command(flatten)]
    pub refinement: Refinement,
    #[serde(flatten)]
    #[command(flatten)]
    pub settles: Settles,
    /// Let only one shard take part in the second transfer
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub subsets: bool,
}

impl Default for Parameters {
    /// Runs one transfer with two-phase commit, on an asynchronous network without crashes.
    fn default() -> Self {
        Self {
            commitment: Commitment::TwoPhaseCommit,
            transfers: 1,
            reads: false,
            environment: Environment::default(),
            refinement: Refinement::default(),
            settles: Settles::default(),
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
        self.environment.validate(1 + SHARDS)?;
        if self.subsets && self.transfers < 2 {
            refuse!("--subsets needs --transfers 2");
        }
        if self.refinement.refinement && self.commitment != Commitment::TwoPhaseCommit {
            let reason = "three-phase commit has no abstract protocol";
            refuse!("--refinement needs --commitment two-phase-commit: {reason}");
        }
        self.settles
            .validate(Framework::System, &self.environment, &self.refinement, &[])
    }

    /// Whether transfers are expected to be atomic. Three-phase commit is atomic only if a running
    /// process is never suspected of having crashed.
    pub(crate) fn is_atomic(&self) -> bool {
        let Environment {
            timers, partitions, ..
        } = self.environment;
        let errs = match timers {
            Timers::Asynchronous => true,
            Timers::Accurate => partitions > 0,
            Timers::CampaignsAsynchronous | Timers::Never => false,
        };
        self.commitment == Commitment::TwoPhaseCommit || !errs
    }

    /// Whether a failure, a timeout or a conflict can abort a transfer.
    pub(crate) fn may_abort(&self) -> bool {
        let Environment {
            timers, crashes, ..
        } = self.environment;
        self.transfers > 1 || crashes > 0 || timers == Timers::Asynchronous
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
