//! The two environments that a protocol's processes can be placed in, and in what order the application above
//! them asks.

use clap::ValueEnum;
use quorate::protocol::ProcessSet;
use serde::Serialize;

use crate::{Environment, Timers};

/// The most permutations of interchangeable processes: those of 7. Each part of a state is kept under each of them.
const PERMUTATIONS_MAX: usize = 5040;

/// The framework that provides the environment of the processes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Framework {
    /// Quorate's own.
    System,
    /// Stateright's `ActorModel`, with its duplicating network.
    ActorModel,
}

/// In what order the application makes its requests.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum RequestOrder {
    /// As it should: what makes sense, when it does. It repeats what may have got lost.
    Orderly,
    /// Any request at any time.
    Any,
}

impl Framework {
    /// Why these assumptions cannot be expressed in it, if they cannot.
    ///
    /// # Errors
    ///
    /// A sentence that says what can be, and what to do.
    pub fn validate(
        &self,
        environment: &Environment,
        requests: RequestOrder,
    ) -> Result<(), String> {
        if *self == Self::ActorModel {
            let expressible = Environment::default();
            if *environment != expressible {
                return Err(
                    "Stateright's ActorModel expresses only a set network without drops, crashes or \
                     partitions, an atomic disk and asynchronous timers: leave these at their \
                     defaults, or choose --framework system"
                        .into(),
                );
            }
            if requests != RequestOrder::Any {
                return Err(
                    "in Stateright's ActorModel actors do not see each other's outputs: choose \
                     --requests any"
                        .into(),
                );
            }
        }
        Ok(())
    }

    /// Refuses symmetry reduction where it is not right, or where there are too many ways to exchange these sets of processes.
    ///
    /// # Errors
    ///
    /// A sentence that says what to do.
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
                "there are {ways} ways to exchange interchangeable processes, and symmetry takes at most {PERMUTATIONS_MAX}: give fewer \
                 processes, or leave symmetry off"
            ));
        }
        if *self == Self::ActorModel {
            return Err(
                "Stateright's ActorModel takes no states for one: choose --framework system, or leave symmetry off"
                    .into(),
            );
        }
        if environment.stabilises || environment.timers == Timers::Accurate {
            return Err(
                "accurate timers let processes campaign in the order of their ids, and are for claims about fair runs, which symmetry \
                 leaves out: choose --timers asynchronous without stabilises, or leave symmetry off"
                    .into(),
            );
        }
        Ok(())
    }
}
