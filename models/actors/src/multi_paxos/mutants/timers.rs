//! Bugs in the timers of Multi-Paxos.

use quorate::multi_paxos::{Message, Role, State};
use quorate::protocol::{Effect, Input};
use quorate::raft::Register;
use quorate::replicated_log::{StateMachine, Timer};
use quorate_actors::logs::mutants::properties::SETTLES;
use quorate_actors::logs::mutants::timers::{fix, slow_heartbeat, without_back_off};
use quorate_actors::mutants::received;

use super::super::assertions as asserted;
use super::{Bug, Effects, MultiPaxos, Mutants};

pub fn without_delays<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::retiming(|server, input, timers, _| {
            if matches!(received(input), Some(Message::Accept { .. }))
                && !matches!(server.role, Role::Leader(_))
            {
                timers.retain(|(timer, _)| *timer != Timer::Election);
            }
        })
        .named(
            "no-timer-reset",
            SETTLES,
            "a follower does not restart its election timer when it hears from the leader",
        ),
        Bug::<M>::retiming(|server, input, timers, range| {
            if matches!(
                received(input),
                Some(
                    Message::Prepare { .. }
                        | Message::PrepareHolding { .. }
                        | Message::RequestPreVote { .. }
                        | Message::RequestPreVoteHolding { .. }
                )
            ) && !matches!(server.role, Role::Leader(_))
            {
                timers.push((Timer::Election, Some(range(&Timer::Election))));
            }
        })
        .named(
            "refusal-resets-timer",
            SETTLES,
            "a server restarts its election timer when it refuses a ballot or a pre-vote",
        )
        .deployed(),
        Bug::<M>::retiming(slow_heartbeat::<MultiPaxos<M>>).named(
            "slow-heartbeat",
            SETTLES,
            "the heartbeat is slower than the election timeout",
        ),
        Bug::<M>::rewriting(rejection_restarts_timer)
            .named(
                "rejection-restarts-timer",
                asserted::RESTARTS_TIMER,
                "a rejected message postpones the receiver's campaign",
            )
            .at("lost-commits"),
    ]
}

/// The bugs that only a simulation with delays reveals.
pub fn with_delays() -> Mutants<Register> {
    vec![
        Bug::<Register>::retiming(|_, input, timers, _| {
            let is_pre_vote = |it: &_| matches!(it, Message::PreVote { .. });
            if matches!(input, Input::Timeout(Timer::Election))
                || matches!(input, Input::Receive { message, .. } if is_pre_vote(message))
            {
                fix::<MultiPaxos<Register>>(timers, &Timer::Election, 6);
            }
        })
        .named(
            "impatient-candidate",
            SETTLES,
            "a candidate gives up its ballot after a sixth of its timeout",
        )
        .at("delays"),
        without_back_off(),
    ]
}

fn rejection_restarts_timer<M: StateMachine>(
    _: &State<M>,
    now: &State<M>,
    mut all: Effects<M>,
) -> Effects<M> {
    let is_rejection = |it: &_| {
        matches!(
            it,
            Effect::Send {
                message: Message::Rejected { .. },
                ..
            }
        )
    };
    if all.iter().any(is_rejection) && !matches!(now.role, Role::Leader(_)) {
        all.push(Effect::SetTimer(Timer::Election));
    }
    all
}
