//! Defines `--settles`, which checks liveness under partial synchrony. The network may become
//! synchronous in any reachable state, so the check must start from all of them. To save work, it
//! groups the states that differ only in their messages.

use clap::{ArgAction, Args};
use quorate::protocol::Protocol;
use quorate_checker::{Claimed, Property};
use quorate_system::framework::Framework;
use quorate_system::{Application, Environment, Settling, System, settle};
use serde::Serialize;

use super::Refinement;

/// `--liveness` adds flags to the command line to enable a model's liveness properties. It tries
/// this flag first, if the model supports it.
pub(crate) const SETTLES: &str = "--settles true";

/// The command-line flag `--settles`.
#[derive(Args, Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Settles {
    /// Check liveness on an unreliable network that eventually becomes synchronous
    ///
    /// After stabilisation there are no faults or duplicates, all timers run and are accurate, and
    /// no bound applies. A tolerated minority may stay down forever. Replicated logs and two-phase
    /// commit must serve a client that arrives after stabilisation.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub settles: bool,
}

impl Settles {
    /// Checks that the other parameters allow `--settles`. `needs` lists the model's own
    /// requirements. In each pair, the `bool` is true if the requirement is violated, and the
    /// string names the flags that the user must pass instead.
    pub(crate) fn validate(
        &self,
        framework: Framework,
        environment: &Environment,
        refinement: &Refinement,
        needs: &[(bool, &str)],
    ) -> Result<(), String> {
        if !self.settles {
            return Ok(());
        }
        let shared = [
            (framework != Framework::System, "--framework system"),
            (refinement.refinement, "--refinement false"),
        ];
        match shared.iter().chain(needs).find(|(fails, _)| *fails) {
            Some((_, needed)) => Err(format!("--settles needs {needed}")),
            None => environment.validate_settling(),
        }
    }

    /// Replaces the liveness properties with `goals`, which must be reached once faults end.
    pub(crate) fn apply<P: Protocol, A: Application<P>>(
        &self,
        checked: &mut Claimed<System<P, A>>,
        goals: impl FnOnce() -> (Vec<Property<System<P, A>>>, Settling<P>),
    ) {
        if self.settles {
            let (goals, settling) = goals();
            (checked.properties).retain(|it| !it.condition.is_liveness());
            checked.properties.extend(goals);
            settle(checked, settling);
        }
    }
}

/// `--liveness` tries several sets of extra flags in order, until one set enables a liveness
/// property. A model that supports `--symmetry` puts the sets below at the front of its list.
pub(crate) fn symmetric_choices() -> Vec<String> {
    vec![format!("{SETTLES} --symmetry true"), SETTLES.to_owned()]
}
