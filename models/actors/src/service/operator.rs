//! The operator is not an actor. Its requests are in the initial network, so each can arrive at any
//! moment before stabilisation, or never.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::OrMembership;
use quorate::replicated_log::{Membership, Proposal, Stage};
use stateright::actor::{Envelope, Id};

use super::logs::Log;
use super::machine::{Machine, Request};
use super::scenario::{FIRST_LEADER, Scenario, server_id};
use super::state::Message;

pub fn requests<L: Log>(scenario: &Scenario) -> Vec<Envelope<Message<L>>> {
    let mut envelopes = Vec::new();
    if scenario.walk.is_some() {
        // The servers of a walk issue these requests themselves.
        return envelopes;
    }
    let mut send = |to: ProcessId, request: Request<L::Machine>| {
        envelopes.push(Envelope {
            src: scenario.operator_id(),
            dst: Id::from(to.index()),
            msg: Message::Request(request),
        });
    };
    for server in &scenario.compacting {
        send(server_id(*server), Request::TakeSnapshot);
        send(server_id(*server), Request::Compact);
    }
    if let Some(target) = scenario.transfer_to {
        send(FIRST_LEADER, Request::Transfer(Some(server_id(target))));
    }
    if scenario.changes_members() {
        send(FIRST_LEADER, propose(scenario.first_change()));
    }
    if let Some(change) = scenario.second_change() {
        for server in change.voters.iter() {
            send(server, propose(change));
        }
    }
    if scenario.invalid_changes {
        for change in invalid_changes(scenario) {
            for server in (0..).map(ProcessId).take(scenario.all_servers()) {
                send(server, propose(change));
            }
        }
    }
    envelopes
}

/// The removal of all voters, and the return of the servers that the change removes.
/// `Membership::change_to` refuses to build these.
fn invalid_changes(scenario: &Scenario) -> Vec<Membership> {
    let (first, next) = (scenario.first_voters(), scenario.first_change().next);
    let mut without_voters = Membership::new(first);
    without_voters.stage = Stage::CatchingUp;
    without_voters.next = ProcessSet::default();
    let mut changes = vec![without_voters];
    if !first.without(next).is_empty() {
        let mut with_former_voters = Membership::new(first.either(next));
        with_former_voters.stage = Stage::CatchingUp;
        with_former_voters.voters = next;
        changes.push(with_former_voters);
    }
    changes
}

pub fn propose<M: Machine>(change: Membership) -> Request<M> {
    let proposal = Proposal::Command {
        origin: None,
        command: OrMembership::Membership(change),
    };
    Request::Propose(vec![proposal])
}
