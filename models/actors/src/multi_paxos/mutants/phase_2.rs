//! Bugs in proposals, acknowledgements and commits.

use quorate::multi_paxos::{Ballot, Message, Phase, Role, Rules, Slot, State};
use quorate::protocol::{Effect, Input, ProcessId};
use quorate::replicated_log::{Batch, Entry, Sending, StateMachine, Term, Timer};
use quorate_actors::assertions::leaders::WITHIN_LIMITS;
use quorate_actors::logs::alarms::NO_ALARM;
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::{APPLIES, REACHED_APPLY, SETTLES};
use quorate_actors::logs::mutants::summaries::{
    FORGETS_COMMITS, IGNORES_REMINDERS, NEVER_REMINDS, SUSPECTS,
};
use quorate_actors::logs::mutants::timers::leak;
use quorate_actors::mutants::{Ranges, Timers, received};
use quorate_actors::service::rollbacks::{
    KEEPS_COMMITTED, STOPS_AT_CONFLICT, STOPS_AT_REMINDER, STOPS_OR_AGREES,
};
use quorate_actors::{with_constant, with_rule, wrong_rule};

use super::super::assertions as asserted;
use super::{AGREEMENT, Bug, Effects, MultiPaxos, Mutants, instead};

pub fn without_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        with_rule!(
            Rules,
            fn accepts(&self, promised: u64, ballot: u64) -> bool {
                promised == ballot
            }
        )
        .with_retime(any_accept_restarts_election)
        .named(
            "needs-prepare",
            SETTLES,
            "an acceptor that has missed Prepare never follows the leader, and never campaigns against it",
        )
        .at("five-acceptors"),
        with_rule!(
            Rules,
            fn is_quorum(&self, _: Phase, count: usize, servers: usize) -> bool {
                count + 1 >= servers
            }
        )
        .named(
            "tolerates-one-failure",
            SETTLES,
            "a quorum needs all servers but one",
        )
        .at("five-acceptors"),
        with_rule!(
            Rules,
            fn is_quorum(&self, phase: Phase, count: usize, servers: usize) -> bool {
                match phase {
                    Phase::One => count > servers / 2,
                    Phase::Two => count == servers,
                }
            }
        )
        .named(
            "waits-for-every-server",
            REACHED_APPLY,
            "a leader needs every server, both to choose a value and to keep its office",
        )
        .at("broken-link-1-2"),
        Bug::<M>::tampering(|server, _| {
            if let Role::Leader(leader) = &mut server.role {
                leak(&mut leader.progress);
            }
        })
        .named(
            "leaks-window",
            APPLIES,
            "a leader never frees a slot of a follower's window",
        ),
        Bug::<M>::tampering(counts_messages_twice)
            .named(
                "overfills-window",
                WITHIN_LIMITS,
                "each input makes a leader count its unacknowledged messages again",
            )
            .at("lost-commits"),
        with_rule!(
            Rules,
            fn promised(&self, phase: Phase, before: Ballot, ballot: Ballot) -> Ballot {
                if phase == Phase::One {
                    before.max(ballot)
                } else {
                    before
                }
            }
        )
        .named(
            "accept-keeps-promise",
            asserted::ACCEPTS,
            "accepting does not raise the promise",
        )
        .at("five-acceptors"),
        Bug::<M>::rewriting(sends_no_ops)
            .named(
                "sends-no-ops",
                asserted::PROPOSES,
                "a leader sends no-ops in place of its entries",
            )
            .at("lost-commits"),
        with_constant!(Rules, fn acknowledges(Ballot, Ballot) -> bool = true)
            .named(
                "acknowledges-any-ballot",
                AGREEMENT,
                "a follower acknowledges its votes of earlier ballots",
            )
            .at("two-slots"),
        Bug::<M>::rewriting(acknowledges_gaps)
            .named(
                "acknowledges-gaps",
                asserted::ACKNOWLEDGES,
                "a follower is synchronised from beyond the end of its log",
            )
            .at("two-deployed-servers"),
        with_constant!(Rules, fn counts_response(Ballot, Ballot) -> bool = true)
            .named(
                "counts-earlier-responses",
                asserted::TRACKS,
                "a leader counts acknowledgements of its earlier ballots",
            )
            .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn frees_window(&self, last: Slot, acknowledged: Slot) -> bool {
                last == acknowledged
            }
        )
        .named(
            "jams-window",
            APPLIES,
            "a lost acknowledgement takes a slot of the leader's window forever",
        )
        .at("two-deployed-servers"),
    ]
}

pub fn with_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::overriding(AcceptsBelowPromise::RULE, &AcceptsBelowPromise)
            .named(
                "accepts-below-promise",
                "one value in each slot",
                "an acceptor accepts in a lower ballot than it has promised",
            )
            .at("reads"),
        with_rule!(
            Rules,
            fn commits_to(&self, leader: Slot, _: Slot) -> Slot {
                leader
            }
        )
        .named(
            "commits-old-votes",
            asserted::COMMITS,
            "a follower commits slots that it accepted in an earlier ballot",
        )
        .at("retries"),
    ]
}

/// The bugs for the state machine of the models with clients.
pub fn on_clients_machine() -> Mutants<Machine> {
    vec![
        with_constant!(Rules, fn has_lost(u64, u64, bool) -> bool = true)
            .named("stops-on-suspicion", NO_ALARM, SUSPECTS)
            .at("reads"),
        with_constant!(Rules, fn has_lost(u64, u64, bool) -> bool = false)
            .named("ignores-reminders", STOPS_AT_REMINDER, IGNORES_REMINDERS)
            .at("rollback"),
        with_constant!(Rules, fn is_bound(u64, u64) -> bool = false)
            .named(
                "ignores-conflicts",
                STOPS_AT_CONFLICT,
                "a follower goes on after a leader has contradicted a chosen value",
            )
            .at("rollback-and-election"),
        Bug::<Machine>::rewriting(|_, _, mut all| {
            all.retain(|it| !matches!(it, Effect::Send { message: Message::Reminder { .. }, .. }));
            all
        })
        .named("never-reminds", STOPS_OR_AGREES, NEVER_REMINDS)
        .at("rollback"),
        Bug::<Machine>::tampering(forgets_commits)
            .named("new-leader-resets-commits", KEEPS_COMMITTED, FORGETS_COMMITS)
            .at("rollback-and-election"),
        with_constant!(Rules, fn counts_response(Ballot, Ballot) -> bool = true)
            .named(
                "counts-earlier-rounds",
                asserted::READS,
                "responses from an earlier ballot confirm a read",
            )
            .at("leads-again"),
        with_constant!(Rules, fn is_bound(u64, u64) -> bool = true)
            .named(
                "stops-at-an-old-proposal",
                NO_ALARM,
                "a server raises an alarm if a lower ballot proposes another value than the chosen one",
            )
            .at("reads"),
    ]
}

fn acknowledges_gaps<M: StateMachine>(_: &State<M>, _: &State<M>, all: Effects<M>) -> Effects<M> {
    instead(all, |message| match *message {
        Message::Missing {
            ballot,
            after,
            round,
            ..
        } => Some(Message::Accepted {
            ballot,
            through: after,
            round,
        }),
        _ => None,
    })
}

fn sends_no_ops<M: StateMachine>(_: &State<M>, _: &State<M>, mut all: Effects<M>) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Message::Accept {
                ballot, entries, ..
            } = message
            && !entries.is_empty()
        {
            *entries = Batch::new(*ballot, vec![Entry::NoOp; entries.len()]).into();
        }
    }
    all
}

fn counts_messages_twice<M: StateMachine>(server: &mut State<M>, _: &mut Input<MultiPaxos<M>>) {
    let Role::Leader(leader) = &mut server.role else {
        return;
    };
    for follower in (0..).map(ProcessId).take(leader.progress.iter().len()) {
        if let Sending::Pipeline { in_flight } = &mut leader.progress[follower].sending {
            in_flight.extend(in_flight.clone());
        }
    }
}

/// Makes a follower restart its election timer even when it refuses an `Accept` message.
fn any_accept_restarts_election<M: StateMachine>(
    server: &State<M>,
    input: &Input<MultiPaxos<M>>,
    timers: &mut Timers<MultiPaxos<M>>,
    range: &Ranges<'_, MultiPaxos<M>>,
) {
    if let Some(Message::Accept { ballot, .. }) = received(input)
        && *ballot > server.promised
        && !matches!(server.role, Role::Leader(_))
    {
        timers.push((Timer::Election, Some(range(&Timer::Election))));
    }
}

wrong_rule!(AcceptsBelowPromise for multi_paxos:
    fn accepts(&self, _: Term, _: Term) -> bool {
        true
    }
);

fn forgets_commits(server: &mut State<Machine>, input: &mut Input<MultiPaxos<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::Accept { ballot, .. } = message
        && *ballot > server.promised
    {
        server.commit = server.log.before();
    }
}
