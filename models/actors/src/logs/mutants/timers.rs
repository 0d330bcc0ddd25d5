//! The bugs in timers and windows that both logs share.

use quorate::protocol::{Input, PerProcess, ProcessId, Protocol};
use quorate::replicated_log::{Index, Progress, Sending, StateMachine, Timer};
use quorate::timing::LogTimeouts;

use super::properties::SETTLES;
use crate::mutants::{Code, Mutant, Ranges, Timers, stretch};

/// Makes a leader's heartbeat interval seven times longer (350 ms with default settings).
pub fn slow_heartbeat<P: Protocol<Timer = Timer>>(
    _: &P::State,
    _: &Input<P>,
    timers: &mut Timers<P>,
    _: &Ranges<'_, P>,
) {
    stretch::<P>(timers, 7, |timer, _| *timer == Timer::Heartbeat);
}

/// Restarts the timers that a message from the leader restarts.
pub fn renew<P: Protocol<Timer = Timer>>(timers: &mut Timers<P>, range: &Ranges<'_, P>) {
    timers.extend([Timer::Election, Timer::Silence].map(|it| (it, Some(range(&it)))));
}

/// Removes the randomness from `timer`: its duration becomes exactly its usual minimum divided by
/// `divisor`.
pub fn fix<P: Protocol>(timers: &mut Timers<P>, timer: &P::Timer, divisor: u32) {
    for range in timers
        .iter_mut()
        .filter(|it| it.0 == *timer)
        .flat_map(|it| &mut it.1)
    {
        *range = *range.start() / divisor..=*range.start() / divisor;
    }
}

pub fn without_back_off<P: Protocol<Timer = Timer>, R: ?Sized>() -> Mutant<P, R>
where
    Code<P, R>: Default,
{
    Code::retiming(|_, _, timers, _| {
        let first = LogTimeouts::default().of_server(&Timer::Election);
        let elections = timers.iter_mut().filter(|it| it.0 == Timer::Election);
        (elections.flat_map(|it| &mut it.1)).for_each(|it| *it = first.clone());
    })
    .named(
        "no-back-off",
        SETTLES,
        "back-off: the election timeout never grows",
    )
    .at("slow-disks")
}

/// Bug: a message stays in the leader's in-flight window even after the follower acknowledges it.
pub fn leak<M: StateMachine>(progress: &mut PerProcess<Progress<M>>) {
    for follower in (0..).map(ProcessId).take(progress.iter().len()) {
        if let Sending::Pipeline { in_flight } = &mut progress[follower].sending {
            in_flight
                .iter_mut()
                .for_each(|(last, _)| *last = Index::MAX);
        }
    }
}
