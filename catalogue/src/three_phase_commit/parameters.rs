//! The parameters of a three-phase-commit model, and its named instances.

use clap::{ArgAction, Args, ValueEnum};
use quorate_system::framework::{Framework, RequestOrder};
use quorate_system::{Environment, NetworkKind, Timers};
use serde::Serialize;

use crate::atomic_commit::validate_size;
use crate::instances::Instances;

/// How an undecided participant proceeds after its coordinator has failed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum OnFailure {
    /// Run the termination protocol.
    Terminate,
    /// Decide alone, as in many textbooks: commit if committable, otherwise abort.
    DecideAlone,
}

/// The parameters of a model, each a flag on the command line.
#[derive(Args, Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Parameters {
    /// Framework that models the environment
    #[arg(long, value_enum)]
    pub framework: Framework,
    /// Number of participants
    #[arg(long, value_name = "COUNT")]
    pub participants: u16,
    /// Number of transactions
    #[arg(long, value_name = "COUNT")]
    pub transactions: u8,
    /// What an undecided participant does when its coordinator fails
    #[arg(long, value_enum)]
    pub on_failure: OnFailure,
    /// Allow the application to abort transactions
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub aborts: bool,
    /// Order of the application's requests
    #[arg(long, value_enum)]
    pub requests: RequestOrder,
    #[serde(flatten)]
    /// The environment's assumptions.
    #[command(flatten)]
    pub environment: Environment,
}

impl Default for Parameters {
    /// 2 participants, one transaction and a synchronous network. No timeout suspects a process
    /// wrongly, and each message is delivered once unless its sender crashes.
    fn default() -> Self {
        Self {
            framework: Framework::System,
            participants: 2,
            transactions: 1,
            on_failure: OnFailure::Terminate,
            aborts: false,
            requests: RequestOrder::Orderly,
            environment: Environment {
                network: NetworkKind::Bag,
                timers: Timers::Accurate,
                ..Environment::default()
            },
        }
    }
}

impl Parameters {
    /// Validates the parameters.
    ///
    /// # Errors
    ///
    /// Returns a message that names the invalid parameter and says how to fix it.
    pub fn validate(&self) -> Result<(), String> {
        validate_size(self.participants, self.transactions)?;
        self.framework.validate(&self.environment, self.requests)?;
        self.environment
            .validate(1 + usize::from(self.participants))
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
