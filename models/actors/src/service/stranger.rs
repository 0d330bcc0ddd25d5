//! A stranger guesses the id of a client's session, and sends a command in it. The servers log that
//! command, but must not apply it. Like the operator, the stranger is only a request in the network.

use quorate::raft::OrMembership;
use quorate::replicated_log::{Index, Origin, Proposal, StateMachine, Ticket};
use quorate_checker::ModelCheck;
use stateright::actor::{Envelope, Id};

use super::Model;
use super::client::Workload;
use super::history::Record;
use super::logs::Log;
use super::machine::{Machine, Replicated, Request, Tagged, ticket_of};
use super::safety::says;
use super::scenario::{FIRST_LEADER, Scenario, ScenarioError};
use super::state::{Message, State};
use super::tickets::{first_ticket, identity};

/// The ticket of the stranger's command, which belongs to no client.
pub const TICKET: Ticket = 0;

const NOT_FORGED: &str = "a stranger's command is not applied";

pub fn request<L: Log>(
    scenario: &Scenario,
    workload: &Workload<L::Machine>,
    sessions: &[Index],
) -> Result<Envelope<Message<L>>, ScenarioError> {
    let proposal = proposal(workload, sessions)?;
    Ok(Envelope {
        src: scenario.operator_id(),
        dst: Id::from(FIRST_LEADER.index()),
        msg: Message::Request(Request::Propose(vec![proposal])),
    })
}

pub fn proposal<M: Machine>(
    workload: &Workload<M>,
    sessions: &[Index],
) -> Result<Proposal<<Replicated<M> as StateMachine>::Command>, ScenarioError> {
    let command = workload.commands.last().ok_or(ScenarioError::NoCommand)?;
    // No script reaches the last ticket of client 1. That client gets the response, and ignores it.
    let origin = Origin {
        client: identity(first_ticket(2) - 1),
        session: sessions[0],
        sequence: 1,
    };
    Ok(Proposal::Command {
        origin: Some(origin),
        command: OrMembership::Machine(Tagged {
            ticket: TICKET,
            command: command.clone(),
        }),
    })
}

pub fn add_properties<L: Log, H: Record<L>>(
    check: ModelCheck<Model<L, H>>,
    scenario: &Scenario,
) -> ModelCheck<Model<L, H>> {
    if !scenario.stranger {
        return check;
    }
    check
        .invariant(NOT_FORGED, |it| {
            it.each_actor(has_applied, |has_applied, _| !has_applied)
        })
        .describe_violation(
            NOT_FORGED,
            says("A server has applied a command in a session that another client had opened."),
        )
        .witness("a stranger's command is committed", |it| {
            it.some_actor(has_committed, |has_committed, _| *has_committed)
        })
}

fn has_applied<L: Log>(state: &State<L>) -> bool {
    let server = state.server();
    server.is_some_and(|it| it.audited().tickets.contains(TICKET))
}

fn has_committed<L: Log>(state: &State<L>) -> bool {
    state.server().is_some_and(|server| {
        let mut committed = server.committed();
        committed.any(|(_, entry)| ticket_of::<L::Machine>(entry) == Some(TICKET))
    })
}
