//! Defines `--settles`, which checks liveness under partial synchrony. Every reachable state is a
//! possible point of stabilisation. States are grouped if they differ only in their messages.

use clap::{ArgAction, Args};
use quorate::protocol::Protocol;
use quorate_checker::{Claimed, Property};
use serde::Serialize;

use super::Refinement;
use crate::framework::Framework;
use crate::system::{Application, Environment, Settling, System, settle};

/// The flag that `--liveness` prefers, in models that support it.
pub(crate) const SETTLES: &str = "--settles true";

/// The command-line flag `--settles`.
#[derive(Args, Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub(crate) struct Settles {
    /// Check liveness on an unreliable network that eventually becomes synchronous
    ///
    /// After stabilisation there are no faults or duplicates, all timers run and are accurate, and no
    /// bound applies. A tolerated minority may stay down forever. The logs and two-phase commit must
    /// serve one new client.
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub settles: bool,
}

impl Settles {
    /// Checks that the other parameters allow `--settles`. `needs` adds the model's own
    /// requirements, as pairs `(is_unmet, required_flags)`.
    pub(crate) fn validate(
        &self,
        (framework, environment): (Framework, &Environment),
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

/// The preferred sets of flags for `--liveness`, in a model that supports `--symmetry`.
pub(crate) fn symmetric_choices() -> Vec<String> {
    vec![format!("{SETTLES} --symmetry true"), SETTLES.to_owned()]
}
