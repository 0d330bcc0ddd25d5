//! Defines `--any-restarts`, which allows any number of restarts. Do not use this flag with a
//! protocol that increments a counter on recovery, because the counter would grow without bound.

use clap::{ArgAction, Args};
use quorate::protocol::Protocol;
use quorate_system::framework::Framework;
use quorate_system::{Application, Environment, System, Timers};
use serde::Serialize;

/// The bound on restarts.
#[derive(Args, Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Restarts {
    /// Let processes crash and restart any number of times (with --crashes 1 or more)
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub any_restarts: bool,
}

impl Restarts {
    pub(crate) fn validate(
        &self,
        framework: Framework,
        environment: &Environment,
        has_liveness: bool,
    ) -> Result<(), String> {
        let needed = match () {
            () if !self.any_restarts => return Ok(()),
            () if framework != Framework::System => "--framework system",
            () if environment.crashes == 0 => "--crashes 1",
            () if !environment.recovery => "--recovery true",
            () if environment.timers != Timers::Asynchronous || environment.stabilises => {
                "--timers asynchronous without --stabilises"
            }
            () if has_liveness => "bounded terms, or bounded ballots and several proposers",
            () => return Ok(()),
        };
        Err(format!("--any-restarts needs {needed}"))
    }

    pub(crate) fn apply<P: Protocol, A: Application<P>>(&self, system: &mut System<P, A>) {
        if self.any_restarts {
            system.allow_any_restarts();
        }
    }
}
