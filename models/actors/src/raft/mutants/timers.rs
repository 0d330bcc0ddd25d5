//! Bugs in Raft's timers, which violate liveness.

use quorate::protocol::Effect;
use quorate::raft::{Message, Register, Role, StateMachine, Timer};
use quorate_actors::logs::mutants::properties::SETTLES;
use quorate_actors::logs::mutants::timers::{fix, slow_heartbeat, without_back_off};
use quorate_actors::mutants::received;

use super::{Bug, Mutants, Raft};

pub fn without_delays<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::rewriting(|before, _, mut effects| {
            let responds = effects.iter().any(|effect| match effect {
                Effect::Send { message, .. } => {
                    matches!(
                        message,
                        Message::Appended { .. } | Message::NotAppended { .. }
                    )
                }
                _ => false,
            });
            if responds && !matches!(before.role, Role::Leader(_)) {
                effects.retain(|effect| !matches!(effect, Effect::SetTimer(Timer::Election)));
            }
            effects
        })
        .named(
            "no-timer-reset",
            SETTLES,
            "a follower does not restart its election timer when it hears from the leader",
        ),
        Bug::<M>::retiming(|server, input, timers, range| {
            if matches!(
                received(input),
                Some(Message::RequestVote { .. } | Message::RequestPreVote { .. })
            ) && !matches!(server.role, Role::Leader(_))
            {
                timers.push((Timer::Election, Some(range(&Timer::Election))));
            }
        })
        .named(
            "refusal-resets-timer",
            SETTLES,
            "a server restarts its election timer when it refuses a vote",
        ),
        Bug::<M>::retiming(slow_heartbeat::<Raft<M>>).named(
            "slow-heartbeat",
            SETTLES,
            "the heartbeat is slower than the election timeout",
        ),
    ]
}

/// The bugs that only a simulation with delays reveals.
pub fn with_delays() -> Mutants<Register> {
    vec![
        Bug::<Register>::retiming(|_, _, timers, _| {
            fix::<Raft<Register>>(timers, &Timer::Election, 1)
        })
        .named(
            "fixed-timeouts",
            SETTLES,
            "election timeouts have no randomness",
        )
        .at("delays"),
        without_back_off(),
    ]
}
