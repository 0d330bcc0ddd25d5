//! Mutants for random simulation, one for each sampled line of the summary.

use quorate::protocol::{Input, Protocol};
use quorate::replicated_log::Timer;
use quorate::timing::LogTimeouts;
use quorate::{multi_paxos, paxos, raft, two_phase_commit as tpc};

use super::{Code, DECIDES, Mutant, SETTLES};
use crate::adapter::code::Timers;
use crate::multi_paxos::MultiPaxos;
use crate::paxos::Paxos;
use crate::raft::Raft;
use crate::two_phase_commit::TwoPhaseCommit;

/// Removes the randomness from `timer`: its duration becomes exactly its usual minimum divided by
/// `divisor`.
fn fix<P: Protocol>(timers: &mut Timers<P>, timer: &P::Timer, divisor: u32) {
    for range in timers
        .iter_mut()
        .filter(|it| it.0 == *timer)
        .flat_map(|it| &mut it.1)
    {
        *range = *range.start() / divisor..=*range.start() / divisor;
    }
}

fn without_back_off<P: Protocol<Timer = Timer>, R: ?Sized>() -> Mutant<P, R>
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
    .at("--deployed")
}

pub fn two_phase_commit() -> Vec<Mutant<TwoPhaseCommit, dyn tpc::Rules>> {
    let mutant = Code::<TwoPhaseCommit, _>::tampering(|state, input| {
        if let Input::Receive {
            from,
            message: tpc::Message::Acknowledge { transaction },
        } = input
            && let tpc::State::Coordinator(own) = state
            && let Some(tpc::Progress::Committed { unacknowledged, .. }) =
                own.transactions.get(transaction)
            && unacknowledged.first() != Some(from)
        {
            // Change the id to an unknown transaction, so that the coordinator ignores the message.
            transaction.number = 0;
        }
    })
    .named(
        "acknowledges-in-order",
        "the coordinator forgets",
        "the coordinator ignores an acknowledgement that overtakes a lower participant's",
    );
    vec![mutant]
}

pub fn paxos() -> Vec<Mutant<Paxos, dyn paxos::Rules>> {
    let mutant = Code::<Paxos, _>::retiming(|_, _, timers, _| {
        let at_once = std::time::Duration::from_millis(1);
        for range in timers
            .iter_mut()
            .filter(|it| it.0 == paxos::Timer::Campaign)
            .flat_map(|it| &mut it.1)
        {
            *range = at_once..=at_once;
        }
    })
    .named(
        "no-back-off",
        DECIDES,
        "a rejected proposer starts its next ballot at once",
    )
    .at("--acceptors=5");
    vec![mutant]
}

pub fn raft() -> Vec<Mutant<Raft, dyn raft::Rules>> {
    let mutant =
        Code::<Raft, _>::retiming(|_, _, timers, _| fix::<Raft>(timers, &Timer::Election, 1))
            .named(
                "fixed-timeouts",
                SETTLES,
                "election timeouts have no randomness",
            )
            .at("--servers=5");
    vec![mutant, without_back_off()]
}

pub fn multi_paxos() -> Vec<Mutant<MultiPaxos, dyn multi_paxos::Rules>> {
    let mutant = Code::<MultiPaxos, _>::retiming(|_, input, timers, _| {
        let is_pre_vote = |it: &_| matches!(it, multi_paxos::Message::PreVote { .. });
        if matches!(input, Input::Timeout(Timer::Election))
            || matches!(input, Input::Receive { message, .. } if is_pre_vote(message))
        {
            fix::<MultiPaxos>(timers, &Timer::Election, 6);
        }
    })
    .named(
        "impatient-candidate",
        SETTLES,
        "a candidate gives up its ballot after a sixth of its timeout",
    )
    .at("--deployed --servers=5");
    vec![mutant, without_back_off()]
}
