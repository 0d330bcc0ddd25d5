//! Mutants with liveness bugs. To find these bugs, a model must track timer durations or deadlines,
//! or check that the servers still apply a newly submitted command.

use std::time::Duration;

use quorate::protocol::{Effect, Input, PerProcess, ProcessId, Protocol};
use quorate::replicated_log::{Index, Progress, Sending, StateMachine, Timer};
use quorate::two_phase_commit as tpc;
use quorate::{multi_paxos, paxos, raft};

use super::{Code, DECIDES, MultiPaxos, Mutant, Raft, SETTLES};
use crate::adapter::code::{Ranges, Timers};
use crate::paxos::Paxos;
use crate::two_phase_commit::TwoPhaseCommit;

pub const APPLIES: &str = "all running servers apply a new command";

pub fn stretch<P: Protocol>(
    timers: &mut Timers<P>,
    factor: u32,
    is_it: impl Fn(&P::Timer, Duration) -> bool,
) {
    for (timer, range) in timers {
        if let Some(range) = range.as_mut().filter(|it| is_it(timer, *it.start())) {
            *range = *range.start() * factor..=*range.end() * factor;
        }
    }
}

/// Makes a leader's heartbeat interval seven times longer (350 ms with default settings).
fn slow_heartbeat<P: Protocol<Timer = Timer>>(
    _: &P::State,
    _: &Input<P>,
    timers: &mut Timers<P>,
    _: &Ranges<'_, P>,
) {
    stretch::<P>(timers, 7, |timer, _| *timer == Timer::Heartbeat);
}

/// Bug: a message stays in the leader's in-flight window even after the follower acknowledges it.
fn leak<M: StateMachine>(progress: &mut PerProcess<Progress<M>>) {
    for follower in (0..).map(ProcessId).take(progress.iter().len()) {
        if let Sending::Pipeline { in_flight } = &mut progress[follower].sending {
            in_flight
                .iter_mut()
                .for_each(|(last, _)| *last = Index::MAX);
        }
    }
}

/// Makes a follower restart its election timer even when it refuses an `Accept` message.
pub fn any_accept_restarts_election<M: StateMachine>(
    server: &multi_paxos::State<M>,
    input: &Input<MultiPaxos<M>>,
    timers: &mut Timers<MultiPaxos<M>>,
    range: &Ranges<'_, MultiPaxos<M>>,
) {
    if let Some(multi_paxos::Message::Accept { ballot, .. }) = received(input)
        && *ballot > server.promised
        && !matches!(server.role, multi_paxos::Role::Leader(_))
    {
        timers.push((Timer::Election, Some(range(&Timer::Election))));
    }
}

pub fn two_phase_commit() -> Vec<Mutant<TwoPhaseCommit, dyn tpc::Rules>> {
    vec![
        Code::<TwoPhaseCommit, _>::retiming(|_, input, timers, range| {
            if let Input::Receive {
                message: tpc::Message::Inquire { transaction, .. },
                ..
            } = *input
            {
                let timer = tpc::Timer::Deadline(transaction);
                timers.push((timer.clone(), Some(range(&timer))));
            }
        })
        .named(
            "inquiry-restarts-deadline",
            "nobody stays in doubt",
            "each inquiry restarts the coordinator's deadline",
        ),
    ]
}

pub fn paxos() -> Vec<Mutant<Paxos, dyn paxos::Rules>> {
    vec![
        Code::<Paxos, _>::retiming(|_, _, timers, _| {
            stretch::<Paxos>(timers, 10, |timer, _| *timer == paxos::Timer::Campaign);
        })
        .named(
            "long-back-off",
            DECIDES,
            "a rejected proposer waits ten times as long as its settings say",
        ),
        Code::<Paxos, _>::retiming(|_, input, timers, _| {
            if let Some(paxos::Message::Rejected { .. }) = received(input) {
                timers.retain(|(timer, range)| *timer != paxos::Timer::Campaign || range.is_none());
            }
        })
        .named(
            "gives-up-when-rejected",
            "one running proposer is enough",
            "a rejected proposer sets no timer, and relies on its rival",
        ),
    ]
}

pub fn raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    use raft::Message::{Appended, NotAppended, RequestPreVote, RequestVote};
    use raft::Role::Leader;
    vec![
        Code::<Raft<M>, _>::rewriting(|before, _, mut effects| {
            let responds = effects.iter().any(|effect| match effect {
                Effect::Send { message, .. } => {
                    matches!(message, Appended { .. } | NotAppended { .. })
                }
                _ => false,
            });
            if responds && !matches!(before.role, Leader(_)) {
                effects.retain(|effect| !matches!(effect, Effect::SetTimer(Timer::Election)));
            }
            effects
        })
        .named(
            "no-timer-reset",
            SETTLES,
            "a follower does not restart its election timer when it hears from the leader",
        ),
        Code::<Raft<M>, _>::retiming(|server, input, timers, range| {
            if matches!(
                received(input),
                Some(RequestVote { .. } | RequestPreVote { .. })
            ) && !matches!(server.role, Leader(_))
            {
                timers.push((Timer::Election, Some(range(&Timer::Election))));
            }
        })
        .named(
            "refusal-resets-timer",
            SETTLES,
            "a server restarts its election timer when it refuses a vote",
        ),
        Code::<Raft<M>, _>::retiming(slow_heartbeat::<Raft<M>>).named(
            "slow-heartbeat",
            SETTLES,
            "the heartbeat is slower than the election timeout",
        ),
        Code::<Raft<M>, _>::tampering(|server, _| {
            if let Leader(leader) = &mut server.role {
                leak(&mut leader.progress);
            }
        })
        .named(
            "leaks-window",
            APPLIES,
            "a leader never frees a slot of a follower's window",
        ),
    ]
}

pub fn multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    use multi_paxos::Message::{
        Accept, Prepare, PrepareHolding, RequestPreVote, RequestPreVoteHolding,
    };
    use multi_paxos::Role::Leader;
    vec![
        Code::<MultiPaxos<M>, _>::retiming(|server, input, timers, _| {
            if matches!(received(input), Some(Accept { .. })) && !matches!(server.role, Leader(_)) {
                timers.retain(|(timer, _)| *timer != Timer::Election);
            }
        })
        .named(
            "no-timer-reset",
            SETTLES,
            "a follower does not restart its election timer when it hears from the leader",
        ),
        Code::<MultiPaxos<M>, _>::retiming(|server, input, timers, range| {
            if matches!(
                received(input),
                Some(
                    Prepare { .. }
                        | PrepareHolding { .. }
                        | RequestPreVote { .. }
                        | RequestPreVoteHolding { .. }
                )
            ) && !matches!(server.role, Leader(_))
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
        Code::<MultiPaxos<M>, _>::retiming(slow_heartbeat::<MultiPaxos<M>>).named(
            "slow-heartbeat",
            SETTLES,
            "the heartbeat is slower than the election timeout",
        ),
        Code::<MultiPaxos<M>, _>::tampering(|server, _| {
            if let Leader(leader) = &mut server.role {
                leak(&mut leader.progress);
            }
        })
        .named(
            "leaks-window",
            APPLIES,
            "a leader never frees a slot of a follower's window",
        ),
    ]
}

fn received<P: Protocol>(input: &Input<P>) -> Option<&P::Message> {
    match input {
        Input::Receive { message, .. } => Some(message),
        _ => None,
    }
}
