//! The parameters of a two-phase-commit model, and its named instances.

use clap::{ArgAction, Args};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_system::Environment;
use quorate_system::framework::{Framework, RequestOrder};
use serde::Serialize;

use crate::atomic_commit::validate_size;
use crate::instances::Instances;
use crate::refinable::{Refinement, Settles};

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
    /// Use cooperative termination: participants in doubt ask their peers
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub cooperative: bool,
    /// Allow the application to abort transactions
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub aborts: bool,
    /// Order of the application's requests
    #[arg(long, value_enum)]
    pub requests: RequestOrder,
    /// Use symmetry reduction over participants (liveness checks then need --settles)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub symmetry: bool,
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
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            framework: Framework::System,
            participants: 3,
            transactions: 1,
            cooperative: false,
            aborts: true,
            requests: RequestOrder::Orderly,
            symmetry: false,
            environment: Environment::default(),
            refinement: Refinement::default(),
            settles: Settles::default(),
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
        if self.symmetry {
            self.framework
                .validate_symmetry(&self.environment, &self.interchangeable())?;
        }
        self.environment
            .validate(1 + usize::from(self.participants))?;
        self.settles
            .validate(self.framework, &self.environment, &self.refinement, &[])
    }

    /// The sets of participants that symmetry reduction may permute. More than seven participants
    /// have too many permutations to try, so they are split into sets of at most four.
    pub fn interchangeable(&self) -> Vec<ProcessSet> {
        let all: Vec<ProcessId> = (1..=self.participants).map(ProcessId).collect();
        let groups = all.chunks(if all.len() > 7 { 4 } else { 7 });
        groups
            .map(|group| group.iter().copied().collect())
            .collect()
    }
}

/// The named instances.
pub static INSTANCES: Instances<Parameters> = Instances::of(include_str!("instances.txt"));
