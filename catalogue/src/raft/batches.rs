//! Batches several proposals or reads into one request, as a node does for concurrent clients.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::raft::{Proposal, Register, Request, Ticket};

use super::Model;
use super::application::{Clients, View};
use super::properties::AnyRaft;

type Requests = Vec<(ProcessId, Request<Register>)>;

/// Lets the clients of `model` also submit batches.
pub(super) fn allow<P: AnyRaft>(model: &mut Model<P>) {
    let clients = model.application().clone();
    model.map_requests(move |view, requests| add(&clients, view, requests));
}

/// Combines the individual `requests` into batches, and appends the batches to `requests`.
pub(crate) fn add(clients: &Clients, view: &View, requests: &mut Requests) {
    for server in (0..clients.servers).map(ProcessId) {
        let proposals = proposals(clients, view, server, requests);
        if proposals.len() > 1 {
            requests.push((server, Request::Propose(proposals)));
        }
        let reads = reads(clients, view, server, requests);
        if reads.len() > 1 {
            requests.push((server, Request::Read(reads)));
        }
    }
}

/// Builds a batch with one proposal for each command that clients may now submit to `server`.
fn proposals(
    clients: &Clients,
    view: &View,
    server: ProcessId,
    requests: &Requests,
) -> Vec<Proposal<u8>> {
    let mut single = requests.iter().filter_map(|request| match request {
        (to, Request::Propose(proposals)) if *to == server => proposals.first(),
        _ => None,
    });
    if clients.proposals > 0 {
        // A command can be submitted in two ways: a new client opens a session for it, or an
        // existing client sends it in its current session. `requests` may offer both, so keep one
        // proposal per command. The `OpenSession` with ticket `n` belongs to command `n + 1`.
        let value = |proposal: &&Proposal<u8>| match **proposal {
            Proposal::OpenSession { ticket, .. } => ticket + 1,
            Proposal::Command { command, .. } => command.into(),
        };
        return single.unique_by(value).cloned().collect();
    }
    let origin = None;
    let all = (1..=clients.commands).map(|command| Proposal::Command { origin, command });
    let remaining = all.filter(|command| !view.proposed.contains_key(command));
    single.next().map_or(Vec::new(), |_| remaining.collect())
}

fn reads(
    clients: &Clients,
    view: &View,
    server: ProcessId,
    requests: &Requests,
) -> Vec<(Ticket, ())> {
    let is_read = |(to, request): &(_, _)| *to == server && matches!(request, Request::Read(_));
    let may_read = requests.iter().any(is_read);
    let tickets = 0..Ticket::from(clients.reads);
    let remaining = tickets.filter(|ticket| may_read && !view.reads.contains(ticket));
    remaining.map(|ticket| (ticket, ())).collect()
}
