//! Quorum registers as a `System`, with the properties that `QuorumRegisters.tla` has too.

use quorate::consistency::{
    Budget, Consistency, History, Register, RegisterRequest, RegisterResponse, Session, satisfies,
};
use quorate::mutant::Mutated;
use quorate::protocol::{ProcessId, Release};
use quorate::replication::{Operation, Output, Request, Response, Ticket};
use quorate_checker::Property;
use quorate_system::scoped::without_network;
use quorate_system::{Application, System, SystemState};

use crate::property;
use crate::replication::objects::ClientRequest;
use crate::replication::workload::Workload;
use crate::replication::{Key, Value, quorum};

/// The protocol.
pub type Registers = Mutated<quorum::Registers>;
/// The protocol with its clients.
pub type Model = System<Registers, Clients>;
/// The clients' operations.
pub type View = History<RegisterRequest<Value>, RegisterResponse<Value>>;

/// The clients of a workload, in which each process has at most one.
#[derive(Clone, Debug)]
pub struct Clients(pub Workload);

impl Clients {
    fn session_at(&self, process: ProcessId) -> Session {
        let session = self.0.0.iter().position(|it| it.process == process);
        session.expect("the process has a client") as Session
    }
}

/// How many operations a client has invoked. That is also the ticket of its last one.
fn invoked(view: &View, session: Session) -> usize {
    let operations = view.operations().iter();
    operations.filter(|it| it.session == session).count()
}

impl Application<Registers> for Clients {
    type View = View;

    fn initial(&self) -> View {
        View::new()
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request<Key, Value>)>) {
        for (session, client) in (0..).zip(&self.0.0) {
            let invoked = invoked(view, session);
            if let Some(&(key, action)) = client.operations.get(invoked)
                && !view.is_pending(session)
            {
                let request = ClientRequest::new(invoked as Ticket + 1, key, action);
                requests.push((client.process, request));
            }
        }
    }

    fn submitted(
        &self,
        view: &View,
        process: ProcessId,
        request: &Request<Key, Value>,
    ) -> Option<View> {
        let asked = match request.operation {
            Operation::Write(value) => RegisterRequest::Write(value),
            Operation::Read => RegisterRequest::Read,
        };
        let mut next = view.clone();
        let invoked = next.invoke(self.session_at(process), request.key.into(), asked);
        invoked.expect("a client has one operation at a time");
        Some(next)
    }

    fn told(
        &self,
        view: &View,
        process: ProcessId,
        output: &Output<Option<Value>>,
    ) -> Option<View> {
        let response = match output.response {
            Response::Written => RegisterResponse::Written,
            Response::Value(value) => RegisterResponse::Value(value.unwrap_or(0)),
        };
        let mut next = view.clone();
        let responded = next.respond(self.session_at(process), response);
        responded.expect("each request has one response");
        Some(next)
    }
}

/// Every history is linearizable.
pub fn linearizable() -> Property<Model> {
    property::every_view("linearizable", |_: &Model, view: &View| {
        let (register, budget) = (Register { initial: 0 }, Budget { steps: 1 << 32 });
        let holds = satisfies(
            Consistency::Linearizable,
            &register,
            view.operations(),
            budget,
        );
        matches!(holds, Ok(Some(true)))
    })
}

/// A process answers each request that it remembers, unless it crashes.
pub fn available(clients: usize) -> Property<Model> {
    type State = SystemState<Registers, Clients>;
    let process = |model: &Model, client: usize| model.application().0.0[client].process.index();
    let remembers = move |model: &Model, state: &State, client| {
        let process = &state.processes[process(model, client)];
        let mut held_back = process.pending().flat_map(|pending| &pending.releases);
        process.state().is_some_and(|it| !it.pending.is_empty())
            || held_back.any(|release| matches!(release, Release::Emit(_)))
    };
    let is_answered = move |model: &Model, state: &State, client| {
        !state.view.is_pending(client as Session)
            || !state.processes[process(model, client)].is_up()
    };
    without_network(property::leads_to(
        "available",
        clients,
        remembers,
        is_answered,
    ))
}
