//! The clients that are waiting for a response, and the proposals that have not been submitted yet.

use std::collections::{BTreeMap, HashMap};

use derive_where::derive_where;
use metrics::Histogram;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{ClientId, Index, Origin, Proposal, Request, StateMachine, Ticket};
use serde::Serialize;

use super::{Answer, Operation, Refusal, Status};
use crate::environment::elapsed;
use crate::transport::{Caller, NoRoom, Presence};
use crate::window::Arrival;

#[derive(Debug)]
pub struct WaitingClient {
    caller: Caller,
    /// The nodes that the response may name, because the client knows their addresses. `None` means
    /// all nodes.
    known: Option<ProcessSet>,
    /// Replaces a long response for which the client's outbox has no room.
    if_unsent: Refusal,
    pub(super) arrival: Arrival,
    latency: Histogram,
}

impl WaitingClient {
    pub(super) fn new(
        caller: Caller,
        known: Option<ProcessSet>,
        if_unsent: Refusal,
        arrival: Arrival,
        latency: Histogram,
    ) -> Self {
        Self {
            caller,
            known,
            if_unsent,
            arrival,
            latency,
        }
    }

    pub(crate) fn presence(&self) -> Presence {
        self.caller.presence()
    }

    pub(super) fn is_connected(&self) -> bool {
        self.caller.is_connected()
    }

    /// Sends a response that names no node.
    pub(crate) fn respond(&self, response: impl Serialize) {
        match self.caller.try_answer(response) {
            Ok(()) => self.latency.record(elapsed(self.arrival.since)),
            Err(NoRoom) => self.refuse(self.if_unsent.clone()),
        }
    }

    pub(super) fn answer(&self, answer: Answer<impl Serialize>) {
        self.respond(Ok::<_, Refusal>(answer));
    }

    pub(super) fn name_leader(&self, leader: ProcessId) {
        self.answer(Answer::<()>::Leads(leader));
    }

    pub(super) fn report(&self, mut status: Status) {
        if let Some(known) = self.known {
            status.leader.take_if(|leader| !known.contains(*leader));
            status.matched.retain(|(node, _)| known.contains(*node));
        }
        self.answer(Answer::<()>::Status(status));
    }

    pub(super) fn refuse(&self, mut refusal: Refusal) {
        if let Some(known) = self.known {
            refusal = naming_only(known, refusal);
        }
        self.latency.record(elapsed(self.arrival.since));
        self.caller.answer(Err::<(), _>(refusal));
    }
}

/// The refusal that makes a client of any release send an operation to `leader` again. A command has
/// been applied by then, so its refusal must leave the outcome open. Its session has the reply.
pub(super) fn refusal_if_unsent<C, Q>(operation: &Operation<C, Q>, leader: ProcessId) -> Refusal {
    match operation {
        Operation::Execute { .. } => Refusal::Deposed {
            leader: Some(leader),
        },
        _ => Refusal::Full,
    }
}

/// Removes from a refusal the nodes whose addresses the client does not know.
pub(super) fn naming_only(known: ProcessSet, mut refusal: Refusal) -> Refusal {
    if let Refusal::NotLeader { leader } | Refusal::Deposed { leader } = &mut refusal {
        leader.take_if(|leader| !known.contains(*leader));
    }
    refusal
}

#[derive_where(Debug, Default)]
pub(super) struct Waiting<M: StateMachine> {
    proposals: Vec<Proposal<M::Command>>,
    /// The clients that are waiting for a session to open.
    by_ticket: HashMap<Ticket, WaitingClient>,
    /// The clients that are waiting for a command's result, each with the command's log index.
    by_origin: HashMap<Origin, (WaitingClient, Index)>,
    /// The index up to which the server has replied to commands.
    replied: Index,
}

impl<M: StateMachine> Waiting<M> {
    pub(super) fn count(&self) -> usize {
        self.by_ticket.len() + self.by_origin.len()
    }

    /// Whether an earlier attempt at the command identified by `origin` is still pending.
    pub(super) fn has(&self, origin: &Origin) -> bool {
        self.by_origin.contains_key(origin)
    }

    pub(super) fn open(&mut self, client: ClientId, waiting: WaitingClient) {
        // Tickets are random, so that nodes do not use the same ones. Otherwise a leader could match
        // the reply to another node's request with one of its own clients.
        let ticket = fastrand::u64(..);
        self.by_ticket.insert(ticket, waiting);
        (self.proposals).push(Proposal::OpenSession { client, ticket });
    }

    /// Queues a command for the next proposal. `last` is the log's last index.
    pub(super) fn execute(
        &mut self,
        origin: Origin,
        command: M::Command,
        last: Index,
        waiting: WaitingClient,
    ) {
        // A retry waits for the log entry of the first attempt. Proposing the command again would
        // add ever more writes to a leader that is already slow.
        if let Some((earlier, _)) = self.by_origin.get_mut(&origin) {
            (earlier.caller, earlier.known) = (waiting.caller, waiting.known);
            return;
        }
        self.proposals.push(Proposal::Command {
            origin: Some(origin),
            command,
        });
        let index = last + self.proposals.len() as Index;
        self.by_origin.insert(origin, (waiting, index));
    }

    /// Takes the queued proposals as one request.
    pub(super) fn take_request(&mut self) -> Option<Request<M>> {
        let proposals = std::mem::take(&mut self.proposals);
        (!proposals.is_empty()).then_some(Request::Propose(proposals))
    }

    pub(super) fn take_by_ticket(&mut self, ticket: Ticket) -> Option<WaitingClient> {
        self.by_ticket.remove(&ticket)
    }

    pub(super) fn take_by_origin(&mut self, origin: Origin) -> Option<WaitingClient> {
        self.by_origin.remove(&origin).map(|(waiting, _)| waiting)
    }

    pub(super) fn take_by_proposal(
        &mut self,
        proposal: &Proposal<M::Command>,
    ) -> Option<WaitingClient> {
        match *proposal {
            Proposal::OpenSession { ticket, .. } => self.take_by_ticket(ticket),
            Proposal::Command { origin, .. } => self.take_by_origin(origin?),
        }
    }

    pub(super) fn refuse_all(&mut self, refusal: &Refusal) {
        // Respond in sorted order, so that simulations are deterministic.
        let by_ticket = BTreeMap::from_iter(self.by_ticket.drain()).into_values();
        let by_origin = BTreeMap::from_iter(self.by_origin.drain()).into_values();
        for waiting in by_ticket.chain(by_origin.map(|(waiting, _)| waiting)) {
            waiting.refuse(refusal.clone());
        }
    }

    pub(super) fn on_committed(&mut self, last: Index) {
        self.replied = last;
    }

    /// Forgets stale commands. `last` is the log's last index.
    ///
    /// A committed command is *stale* if its session had already applied a later command. A stale
    /// command never gets a reply. To amortise its cost, the scan runs only when most waiting
    /// commands are stale.
    pub(super) fn forget_past_commands(&mut self, last: Index) {
        if self.by_origin.len() as u64 > 2 * last.saturating_sub(self.replied) {
            self.by_origin.retain(|_, (_, index)| *index > self.replied);
        }
    }
}
