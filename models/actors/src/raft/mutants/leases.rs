//! Bugs in Raft's leases.

use quorate::protocol::{Effect, Input};
use quorate::raft::{Index, Lease, Message, Request, Rules, State, StateMachine, Timer};
use quorate_actors::logs::mutants::properties::LINEARIZABLE;
use quorate_actors::mutants::{Ranges, Timers};
use quorate_actors::{with_constant, with_rule};

use super::super::assertions::names;
use super::{Bug, Effects, Mutants, Raft, each_sent, leader};

pub fn all<M: StateMachine>() -> Mutants<M> {
    itertools::concat([of_followers(), of_leaders(), of_single_steps()])
}

fn of_followers<M: StateMachine>() -> Mutants<M> {
    vec![
        with_rule!(
            Rules,
            fn is_bound_by_promise(&self, has_promised: bool, has_leader: bool) -> bool {
                has_promised && has_leader
            }
        )
        .named(
            "promise-needs-leader",
            LINEARIZABLE,
            "a promise ends when the follower forgets its leader",
        )
        .at("leases"),
        with_constant!(Rules, fn promises_at_start() -> bool = false)
            .named(
                "restart-forgets-promise",
                LINEARIZABLE,
                "a server that restarts votes during its earlier promise",
            )
            .at("leases"),
        with_constant!(Rules, fn campaigns_during_promise() -> bool = true)
            .named(
                "campaigns-during-promise",
                LINEARIZABLE,
                "a server votes for itself during its promise",
            )
            .at("leases"),
        with_constant!(Rules, fn overrides_promise(bool) -> bool = true)
            .named(
                "votes-during-promise",
                LINEARIZABLE,
                "a server votes for any candidate during its promise",
            )
            .at("leases"),
    ]
}

fn of_leaders<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::retiming(counts_from_responses)
            .named(
                "lease-from-responses",
                LINEARIZABLE,
                "a lease counts from the responses instead of the requests",
            )
            .at("leases"),
        Bug::<M>::retiming(restarts_at_each_read)
            .named(
                "read-extends-lease",
                LINEARIZABLE,
                "a second read restarts the lease's timer, but keeps the first round",
            )
            .at("leases"),
        with_rule!(
            Rules,
            fn reads_by_lease(&self, is_echoed: bool, _: Index, _: Index) -> bool {
                is_echoed
            }
        )
        .named(
            "lease-before-own-entry",
            LINEARIZABLE,
            "a new leader reads by its lease before it has committed an entry",
        )
        .at("leases"),
        with_constant!(Rules, fn handles_overdue_lease_first() -> bool = false)
            .named(
                "reads-after-pause",
                LINEARIZABLE,
                "a paused leader reads before it handles its overdue timer",
            )
            .at("leases"),
        with_rule!(
            Rules,
            fn lease_in_transfer(&self, lease: Lease) -> Lease {
                lease
            }
        )
        .named(
            "lease-in-transfer",
            LINEARIZABLE,
            "a leader keeps its lease during a transfer",
        )
        .at("lease-and-transfer"),
        with_rule!(
            Rules,
            fn lease_with_round(&self, lease: Lease, round: u64) -> Lease {
                match lease {
                    Lease::Absent | Lease::Renounced => Lease::Running { round },
                    Lease::Running { .. } => lease,
                }
            }
        )
        .named(
            "lease-after-transfer",
            LINEARIZABLE,
            "a leader takes a new lease although its TimeoutNow may still arrive",
        )
        .at("lease-and-transfer"),
    ]
}

/// The bugs that an assertion finds. The others let a client read a stale value.
fn of_single_steps<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::rewriting(renews_no_promise)
            .named(
                "promises-once",
                names::PROMISES,
                "a leader's message does not renew a running promise",
            )
            .at("two-leases"),
        Bug::rewriting(grants_every_pre_vote)
            .named(
                "pre-votes-during-promise",
                names::KEEPS_PROMISE,
                "a server grants a pre-vote during its promise",
            )
            .at("two-leases"),
        with_rule!(
            Rules,
            fn lease_with_round(&self, _: Lease, round: u64) -> Lease {
                Lease::Running { round }
            }
        )
        .named(
            "read-postpones-lease",
            names::TIMES_LEASE,
            "each read replaces the lease's round, so a busy leader never gets a lease",
        )
        .at("two-leases"),
        with_constant!(Rules, fn reads_by_lease(bool, Index, Index) -> bool = false)
            .named(
                "ignores-lease",
                names::USES_LEASE,
                "a leader with a valid lease still waits for a round",
            )
            .at("two-leases"),
    ]
}

fn renews_no_promise<M: StateMachine>(
    before: &State<M>,
    _: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    if before.has_promised {
        effects.retain(|it| !matches!(it, Effect::SetTimer(Timer::Promise)));
    }
    effects
}

fn grants_every_pre_vote<M: StateMachine>(
    before: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::PreVote { granted, .. } = message {
            *granted |= before.has_promised;
        }
    })
}

fn counts_from_responses<M: StateMachine>(
    server: &State<M>,
    input: &Input<Raft<M>>,
    timers: &mut Timers<Raft<M>>,
    range: &Ranges<'_, Raft<M>>,
) {
    if let Input::Receive { from, message } = input
        && let Message::Appended { term, round, .. } = *message
        && let Some(leader) = leader(server).filter(|_| term == server.term)
        && leader.lease == (Lease::Running { round })
        && leader.progress[*from].round < round
    {
        timers.push((Timer::Lease, Some(range(&Timer::Lease))));
    }
}

fn restarts_at_each_read<M: StateMachine>(
    server: &State<M>,
    input: &Input<Raft<M>>,
    timers: &mut Timers<Raft<M>>,
    range: &Ranges<'_, Raft<M>>,
) {
    let is_running = leader(server).is_some_and(|it| matches!(it.lease, Lease::Running { .. }));
    if is_running && matches!(input, Input::Submit(Request::Read(_))) {
        timers.push((Timer::Lease, Some(range(&Timer::Lease))));
    }
}
