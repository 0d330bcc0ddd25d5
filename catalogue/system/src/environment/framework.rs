//! Defines the options that select the modelling framework and the order of requests.

use clap::ValueEnum;
use quorate::protocol::ProcessSet;
use serde::Serialize;

use super::{Disk, Environment, Timers};

/// The maximum number of process permutations in a symmetry reduction (7 factorial). The limit
/// exists because the search stores a permuted copy of every interned value for each permutation.
const PERMUTATIONS_MAX: usize = 5040;

/// The framework that models the network, timers and crashes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Framework {
    /// Quorate's own environment, which is faster and has buffered disks.
    System,
    /// Stateright's `ActorModel`.
    ActorModel,
}

/// The order in which the model's clients submit their requests.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum RequestOrder {
    /// Requests in the intended order, with retries.
    Orderly,
    /// Any request at any time.
    Any,
}

impl Framework {
    /// Checks that this framework supports the environment.
    ///
    /// # Errors
    ///
    /// Returns a message that suggests supported options.
    pub fn validate(&self, environment: &Environment, _: RequestOrder) -> Result<(), String> {
        match (self, environment.disk) {
            (Self::ActorModel, Disk::Buffered) => Err(
                "Stateright's ActorModel has no buffered disk, because an actor saves and sends in \
                 one step: use --disk atomic, or --framework system"
                    .into(),
            ),
            _ => Ok(()),
        }
    }

    /// Rejects symmetry reduction if it is unsound here, or would need too many permutations.
    ///
    /// # Errors
    ///
    /// Returns a message that suggests a fix.
    pub fn validate_symmetry(
        &self,
        environment: &Environment,
        interchangeable: &[ProcessSet],
    ) -> Result<(), String> {
        let ways = (interchangeable.iter())
            .flat_map(|alike| 1..=alike.len())
            .fold(1_usize, usize::saturating_mul);
        if ways > PERMUTATIONS_MAX {
            return Err(format!(
                "--symmetry supports at most {PERMUTATIONS_MAX} permutations of processes, but this \
                 instance has {ways}: use fewer processes, or omit --symmetry"
            ));
        }
        if *self == Self::ActorModel {
            return Err(
                "--symmetry does not work with Stateright's ActorModel: use --framework system, or \
                 omit --symmetry"
                    .into(),
            );
        }
        if environment.stabilises || environment.timers == Timers::Accurate {
            return Err(
                "--symmetry does not work with accurate timers, because they make processes \
                 campaign in id order: use --timers asynchronous without --stabilises, or omit \
                 --symmetry"
                    .into(),
            );
        }
        Ok(())
    }
}
