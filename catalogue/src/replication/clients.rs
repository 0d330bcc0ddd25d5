//! Clients of replicated objects, and the history that they observe.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::OnceLock;

use derive_where::derive_where;
use quorate::consistency::{Budget, Consistency, History, Session, satisfies};
use quorate::protocol::ProcessId;
use quorate::replication::{Operation, Output, Request, Ticket};
use quorate_checker::shown::Fact;
use quorate_system::{
    Action, Application, Envelope, Environment, Event, Knowledge, Process, SystemState,
};

use super::object::{Object, Registers};
use super::workload::{self, Client, Workload};
use super::{BY_COPIES, BY_REQUEST, Key, Replicated};
use crate::steps;

/// The clients of the replicated objects, which issue the operations of a workload.
#[derive(Clone, Debug)]
pub struct Clients<O = Registers> {
    /// The data type of the replicated objects, such as registers.
    pub objects: O,
    /// The possible workloads. Each run chooses one in its initial state.
    pub workloads: Vec<Workload>,
    /// Whether the search discards obsolete messages, which can no longer have any effect.
    pub forgets_spent: bool,
    /// Whether processes crash.
    pub crashes: bool,
    /// The highest term in which a process may campaign while a partition exists or can still form.
    pub terms: u64,
    /// The number of additional terms that are allowed after the last partition has healed.
    pub terms_left: u64,
}

/// The clients' requests and responses so far in a run.
#[derive_where(Clone, Eq, Hash, PartialEq)]
pub struct View<O: Object = Registers> {
    /// The index of this run's workload in `Clients::workloads`.
    pub workload: usize,
    /// The operations so far. A client's session id is its index in the workload.
    pub history: History<O::Asked, O::Told>,
    /// Maps each pending request, identified by process and ticket, to the client that sent it.
    pub waiting: BTreeMap<(ProcessId, Ticket), Session>,
    /// The id (ticket) of the most recent request to each process.
    pub tickets: BTreeMap<ProcessId, Ticket>,
    /// The consistency models that the history satisfies, computed when first needed.
    satisfied: Satisfied,
}

/// Caches which models of [`Consistency::ALL`] the history satisfies, one bit per model.
///
/// Equality and hashing ignore the cache. A clone of the cache is empty, because the history is
/// cloned only when it is about to change.
#[derive(Default)]
struct Satisfied(OnceLock<u32>);

impl Clone for Satisfied {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for Satisfied {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Satisfied {}

impl Hash for Satisfied {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The step limit for a consistency check. Histories in models are too short to reach it.
const BUDGET: Budget = Budget { steps: 1 << 32 };

impl<O: Object> View<O> {
    fn of(workload: usize) -> Self {
        Self {
            workload,
            history: History::new(),
            waiting: BTreeMap::new(),
            tickets: BTreeMap::new(),
            satisfied: Satisfied::default(),
        }
    }

    /// Whether the history satisfies a consistency model. `model` must support the data type `O`.
    pub(crate) fn satisfies(&self, model: Consistency) -> bool {
        let satisfied = self.satisfied.0.get_or_init(|| {
            let object = O::specification();
            let operations = self.history.operations();
            let models = Consistency::ALL.into_iter().enumerate();
            let satisfied = models.filter(|(_, model)| {
                // If a consistency model does not support this data type, record `false`. Callers
                // never ask about such a model.
                let holds = satisfies(*model, &object, operations, BUDGET).unwrap_or(Some(false));
                holds.expect("the history of a model is small")
            });
            satisfied.fold(0, |bits, (place, _)| bits | 1 << place)
        });
        let place = Consistency::ALL.iter().position(|other| *other == model);
        satisfied >> place.expect("a model that is listed") & 1 == 1
    }

    /// Whether a client waits for a response.
    pub(crate) fn waits(&self, session: Session) -> bool {
        self.history.is_pending(session)
    }

    /// The process and ticket of a client's pending request.
    pub(crate) fn waiting_at(&self, session: Session) -> Option<(ProcessId, Ticket)> {
        let mut waiting = self.waiting.iter();
        let its = waiting.find(|(_, other)| **other == session);
        its.map(|(request, _)| *request)
    }

    fn invoked(&self, session: Session) -> usize {
        let operations = self.history.operations().iter();
        operations
            .filter(|operation| operation.session == session)
            .count()
    }
}

impl<O: Object> Debug for View<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let operations = self.history.operations().iter();
        f.debug_list()
            .entries(operations.map(|operation| {
                let key = char::from_u32(operation.object).expect("an object's name");
                let (asked, told) = (&operation.request, operation.response.as_ref());
                let waits = if told.is_none() { " …" } else { "" };
                let described = O::describe(key, asked, told);
                format!("client {} {described}{waits}", operation.session)
            }))
            .finish()
    }
}

impl<O: Object> Clients<O> {
    fn clients(&self, view: &View<O>) -> impl Iterator<Item = (Session, &Client)> {
        (0..).zip(&self.workloads[view.workload].0)
    }

    /// The maximum number of clients in any workload.
    pub(crate) fn clients_max(&self) -> usize {
        let clients = self.workloads.iter().map(|workload| workload.0.len());
        clients.max().unwrap_or(0)
    }

    /// Whether all operations have a response.
    pub(crate) fn are_done(&self, view: &View<O>) -> bool {
        let mut clients = self.clients(view);
        clients.all(|(session, client)| {
            !view.waits(session) && view.invoked(session) == client.operations.len()
        })
    }

    /// The sessions of the clients that use `process`.
    fn clients_of(&self, view: &View<O>, process: ProcessId) -> Vec<Session> {
        let clients = self.clients(view);
        let its = clients.filter(|(_, client)| client.process == process);
        its.map(|(session, _)| session).collect()
    }

    /// Returns the ticket (request id) for the next request of `session` at `process`.
    ///
    /// The tickets that a process receives must increase. If several clients share a process, the
    /// ticket numbers are divided among them round-robin, so a ticket also identifies its client.
    /// With two clients, one gets the odd tickets and the other gets the even tickets.
    fn next_ticket(&self, view: &View<O>, process: ProcessId, session: Session) -> Ticket {
        let clients = self.clients_of(view, process);
        let last = view.tickets.get(&process).copied().unwrap_or(0);
        let tickets = last + 1..=last + clients.len() as Ticket;
        let mut its = tickets.filter(|ticket| owner(&clients, *ticket) == session);
        its.next().expect("each client has one in a round")
    }
}

fn owner(clients: &[Session], ticket: Ticket) -> Session {
    clients[(ticket - 1) as usize % clients.len()]
}

impl<O: Object, P: Replicated<O>> Application<P> for Clients<O> {
    type View = View<O>;

    fn facts(&self, protocol: &P, process: &Process<P>, knows: &P::State) -> Vec<Fact> {
        protocol.facts(process.id, knows, &process.durable)
    }

    fn recognises(&self, predicate: &str, action: &Action<P>, _: &[Event<P>]) -> bool {
        let Some(request) = steps::submitted(action) else {
            let updates = steps::received(action).is_some_and(P::is_update);
            return match predicate {
                "update" => updates,
                "update-at-2" => updates && steps::is_at(action, 2),
                "handoff" => steps::fired(action).is_some_and(P::is_handoff),
                _ => false,
            };
        };
        let reads = matches!(request.operation, Operation::Read);
        let writes = |value| {
            O::operation(workload::Action::Write(value)).as_ref() == Some(&request.operation)
        };
        match (predicate, request.key) {
            ("read", _) => reads,
            ("first-read", 'x') => reads && request.ticket == 1,
            ("second-read", 'x') => reads && request.ticket == 2,
            ("first-write", 'x') => writes(1),
            ("second-write", 'x') => writes(2),
            ("write-x", 'x') | ("write-y", 'y') => !reads,
            _ => false,
        }
    }

    fn initial(&self) -> View<O> {
        View::of(0)
    }

    fn initials(&self) -> Vec<View<O>> {
        (0..self.workloads.len()).map(View::of).collect()
    }

    fn requests(&self, view: &View<O>, requests: &mut Vec<(ProcessId, Request<Key, O::Write>)>) {
        for (session, client) in self.clients(view) {
            let next = client.operations.get(view.invoked(session));
            if let Some((key, action)) = next
                && !view.waits(session)
                && let Some(operation) = O::operation(*action)
            {
                let request = Request {
                    ticket: self.next_ticket(view, client.process, session),
                    key: *key,
                    operation,
                };
                requests.push((client.process, request));
            }
        }
    }

    fn is_exhausted(&self, view: &View<O>) -> bool {
        let mut clients = self.clients(view);
        clients.all(|(session, client)| view.invoked(session) == client.operations.len())
    }

    fn submitted(
        &self,
        view: &View<O>,
        process: ProcessId,
        request: &Request<Key, O::Write>,
    ) -> Option<View<O>> {
        let session = owner(&self.clients_of(view, process), request.ticket);
        let mut next = view.clone();
        let asked = O::asked(&request.operation);
        let invoked = next.history.invoke(session, request.key.into(), asked);
        invoked.expect("a client has one operation at a time");
        next.waiting.insert((process, request.ticket), session);
        next.tickets.insert(process, request.ticket);
        Some(next)
    }

    fn told(
        &self,
        view: &View<O>,
        process: ProcessId,
        output: &Output<O::Value>,
    ) -> Option<View<O>> {
        // Ignore a duplicate response: its client is no longer waiting.
        let session = *view.waiting.get(&(process, output.ticket))?;
        let mut next = view.clone();
        next.waiting.remove(&(process, output.ticket));
        let responded = next.history.respond(session, O::told(&output.response));
        responded.expect("a client that waits has a pending operation");
        Some(next)
    }

    fn forgets(&self) -> bool {
        self.forgets_spent
    }

    fn spent_rules(&self) -> usize {
        match (self.forgets_spent, self.crashes) {
            (false, _) => 0,
            (true, true) => BY_REQUEST + 1,
            (true, false) => BY_COPIES + 1,
        }
    }

    fn is_past_for_sender(
        &self,
        rule: usize,
        envelope: &Envelope<P::Message>,
        sender: Knowledge<'_, P>,
    ) -> bool {
        P::is_past_for_sender(rule, envelope, sender)
    }

    fn is_past_for_receiver(
        &self,
        rule: usize,
        envelope: &Envelope<P::Message>,
        receiver: Knowledge<'_, P>,
    ) -> bool {
        P::is_past_for_receiver(rule, envelope, receiver)
    }

    fn permits(&self, me: ProcessId, knows: &P::State, timer: &P::Timer) -> bool {
        P::campaign(me, knows, timer).is_none_or(|term| term <= self.terms + self.terms_left)
    }

    fn may_withhold(&self, me: ProcessId, knows: &P::State, timer: &P::Timer) -> bool {
        P::campaign(me, knows, timer).is_some_and(|term| term > self.terms)
    }

    /// Blocks a timer that would start an election in a term above [`Clients::terms`], until the
    /// last partition has healed. Otherwise a partitioned minority could use up every term that the
    /// model allows.
    fn withholds(
        &self,
        environment: &Environment,
        state: &SystemState<P, Self>,
        process: ProcessId,
        timer: &P::Timer,
    ) -> bool {
        let may_be_cut = state.partitions < environment.partitions || !state.cut.is_empty();
        let knows = state.processes[process.index()].state();
        let term = knows.and_then(|knows| P::campaign(process, knows, timer));
        self.terms_left > 0 && may_be_cut && term.is_some_and(|term| term > self.terms)
    }

    const SPENDS_BY_VIEW: bool = true;

    /// Whether a client has already submitted the request that this message belongs to. True if the
    /// message belongs to no request.
    ///
    /// The search discards a message as obsolete only if this is true. A process's state is not
    /// enough to decide that, because a finished request and a future request look the same there:
    /// neither is pending.
    fn is_past_for_view(&self, _: usize, envelope: &Envelope<P::Message>, view: &View<O>) -> bool {
        P::request_of(envelope).is_none_or(|(process, ticket)| {
            let last = view.tickets.get(&process);
            last.is_some_and(|last| ticket <= *last)
        })
    }
}
