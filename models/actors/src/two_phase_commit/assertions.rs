//! What each step of two-phase commit implies.

use quorate::protocol::Effect;
use quorate::two_phase_commit::{COORDINATOR, Message};
use quorate_actors::assertions::Assertions;

use super::TwoPhaseCommit;

/// The assertions on each step.
pub fn assertions() -> Assertions<TwoPhaseCommit> {
    Assertions::<TwoPhaseCommit>::new().assert(
        "a Prepare retires only finished transactions",
        |step| {
            let prepares = |it: &Effect<_>| {
                matches!(
                    it,
                    Effect::Send {
                        message: Message::Prepare { .. },
                        ..
                    }
                )
            };
            step.process == COORDINATOR || !step.effects.iter().any(prepares)
        },
    )
}
