//! Bugs in pre-votes, CheckQuorum and transfers.

use quorate::multi_paxos::{Ballot, Message, Role, Rules, Slot, State};
use quorate::protocol::Input;
use quorate::replicated_log::{Entries, StateMachine};
use quorate_actors::assertions::leaders::KEEPS_LEADER;
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::{APPLIES, KEEPS_OFFICE, QUORUM, SETTLES};
use quorate_actors::logs::mutants::summaries::{STAYS, STICKS};
use quorate_actors::logs::mutants::timers::renew;
use quorate_actors::{with_constant, with_rule};

use super::super::assertions as asserted;
use super::{Bug, MultiPaxos, Mutants};

pub fn without_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::tampering(|server, input| {
            if let Input::Receive { message, .. } = input
                && let (Message::PreVote { .. }, Role::Candidate(_)) = (&message, &server.role)
            {
                *message = Message::Promise {
                    ballot: server.promised,
                    after: 0,
                    votes: Entries::default(),
                    last: 0,
                };
            }
        })
        .named(
            "counts-pre-votes",
            "one value in each slot",
            "Pre-Vote: a candidate counts a late pre-vote as a promise",
        )
        .at("two-slots"),
        with_constant!(Rules, fn leads_on(u16, u16) -> bool = true)
            .named("never-steps-down", APPLIES, STAYS)
            .at("deaf-ballot"),
        Bug::<M>::retiming(|server, input, timers, range| {
            if let Input::Receive { message, .. } = input
                && let Message::RequestPreVoteHolding { .. } = message
                && let Role::Follower(Some(_)) = server.role
            {
                renew::<MultiPaxos<M>>(timers, range);
            }
        })
        .named("sticks-to-a-dead-leader", SETTLES, STICKS)
        .at("deployed"),
        with_constant!(Rules, fn grants_pre_vote(bool) -> bool = true)
            .named(
                "grants-every-pre-vote",
                KEEPS_OFFICE,
                "Pre-Vote: a server grants a pre-vote although it hears from a leader",
            )
            .at("broken-link-1-2"),
        with_constant!(Rules, fn forgets_responses(bool) -> bool = true)
            .named(
                "forgets-responses",
                KEEPS_LEADER,
                "a quorum must respond within one heartbeat interval",
            )
            .at("four-acceptors"),
    ]
}

pub fn with_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        with_constant!(Rules, fn supports(bool, bool) -> bool = true)
            .named(
                "supports-any-candidate",
                asserted::DEFERS,
                "a server supports a candidate that must download its snapshot",
            )
            .at("fetched-snapshot"),
        with_rule!(
            Rules,
            fn supports(&self, is_long_download: bool, _: bool) -> bool {
                !is_long_download
            }
        )
        .named(
            "supports-no-lagging-candidate",
            asserted::SUPPORTS,
            "a candidate that must download never gets a pre-vote",
        )
        .at("returning-leader"),
        with_constant!(Rules, fn may_take_over(Slot, Slot) -> bool = true)
            .named(
                "hands-over-early",
                asserted::WHOLE_LOG,
                "a leader hands over to a server that lacks entries",
            )
            .at("transfer+heartbeats"),
        with_constant!(Rules, fn takes_over(Ballot, Ballot) -> bool = true)
            .named(
                "obeys-late-transfers",
                asserted::NO_LATE_TRANSFER,
                "a server obeys the TimeoutNow of an earlier ballot",
            )
            .at("transfer"),
    ]
}

/// The bugs for the state machine of the models with clients.
pub fn on_clients_machine() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::tampering(transfer_is_a_promise)
            .named(
                "transfer-is-a-promise",
                QUORUM,
                "the target of a transfer counts TimeoutNow as the leader's promise",
            )
            .at("transfer+heartbeats"),
    ]
}

/// The target counts the leader's repeated `TimeoutNow` as that leader's promise.
fn transfer_is_a_promise(server: &mut State<Machine>, input: &mut Input<MultiPaxos<Machine>>) {
    if let Input::Receive { message, .. } = input
        && let Message::TimeoutNow { .. } = message
        && let Role::Candidate(_) = server.role
    {
        *message = Message::Promise {
            ballot: server.promised,
            after: server.commit,
            votes: Default::default(),
            last: server.commit,
        };
    }
}
