//! The clients of a replicated object, for the actors of `quorate_actors::clients`.
//!
//! Each client runs beside its process. Each operation of a workload is a message in flight to that
//! site, which ignores it until the client's earlier operations have returned. An operation thus
//! begins at any moment, and lasts no longer than the protocol needs. A crash erases it, and its
//! client then waits forever.

use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::mutant::Mutated;
use quorate::protocol::ProcessId;
use quorate::replication::Ticket;
use quorate_actors::adapter::{self, DefaultTimeouts, Node};
use quorate_actors::clients::{self, Answer, Clients, Sent};
use stateright::actor::{Envelope, Id};

use super::objects::{ClientOutput, ClientRequest, Reply};
use super::workload::{Action, Workload};
use super::{Key, Replicated};

pub type Member<P> = clients::Member<Local<P>>;
pub type Site<P> = clients::Site<Local<P>>;
/// The state of an actor.
pub type State<P> = clients::State<Local<P>>;
/// What survives an actor's crash.
pub type Storage<P> = clients::Storage<Local<P>>;
/// A message of the model.
pub type Message<P> = clients::Message<Local<P>>;
/// A client's request.
pub type Invocation = clients::Invocation<Access>;
pub type Completion = clients::Completion<Reply>;

/// An operation on one object.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Access {
    pub key: Key,
    pub action: Action,
}

/// The clients send themselves one of these for each workload. The first to arrive counts.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Choose(pub Workload);

#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Progress {
    Choosing,
    Running,
}

#[derive_where(Clone)]
#[expect(missing_debug_implementations, reason = "a protocol may lack it")]
pub struct Local<P: Replicated> {
    protocol: Mutated<P>,
    /// A client waits with a request that would begin a higher term or ballot.
    pub round_max: u64,
    /// The messages that the network always loses.
    pub is_lost: fn(&P::Message) -> bool,
}

impl<P: Replicated> Clients for Local<P> {
    type Protocol = Mutated<P>;
    type Operation = Access;
    type Reply = Reply;
    type Progress = Progress;
    type Signal = Choose;

    const ARE_LOCAL: bool = true;

    fn request(&self, ticket: Ticket, access: &Access) -> P::Request {
        P::Request::new(ticket, access.key, access.action)
    }

    fn answer(&self, ticket: Ticket, invocation: &Invocation, output: &P::Output) -> Answer<Reply> {
        let Some((_, reply)) = output.reply().filter(|(answered, _)| *answered == ticket) else {
            return Answer::Unrelated;
        };
        match reply {
            Reply::Done if invocation.operation.action == Action::Read => Answer::Unrelated,
            Reply::Refused => Answer::Refused,
            reply => Answer::Reply(reply),
        }
    }

    fn begin(&self) -> (Progress, Sent<Self>) {
        (Progress::Choosing, Vec::new())
    }

    fn on_signal(&self, progress: &mut Progress, Choose(workload): &Choose) -> Sent<Self> {
        match std::mem::replace(progress, Progress::Running) {
            Progress::Choosing => operations(workload),
            Progress::Running => Vec::new(),
        }
    }

    fn may_step(&self, before: &P::State, after: &P::State) -> bool {
        P::round(after) <= self.round_max.max(P::round(before))
    }

    fn is_lost(&self, message: &P::Message) -> bool {
        (self.is_lost)(message)
    }

    fn recover(&self, process: ProcessId, disk: &mut P::Durable) {
        if let Some(lose_records) = self.protocol.recovered {
            lose_records(process, disk);
        }
    }
}

/// One site for each process. They have atomic disks, and never restart.
pub fn sites<P: Replicated>(protocol: &Mutated<P>) -> Vec<Site<P>> {
    let clients = Local {
        protocol: protocol.clone(),
        round_max: u64::MAX,
        is_lost: |_| false,
    };
    let nodes = Node::all(protocol, |_, _| true, DefaultTimeouts::of(protocol));
    let site = |node| Site::new(clients.clone(), node);
    nodes.into_iter().map(site).collect()
}

fn operations(workload: &Workload) -> Vec<(ProcessId, Invocation)> {
    let mut all = Vec::new();
    for (client, own) in (0..).zip(&workload.0) {
        for (index, &(key, action)) in own.operations.iter().enumerate() {
            let operation = Access { key, action };
            all.push((
                own.process,
                Invocation {
                    client,
                    index,
                    operation,
                },
            ));
        }
    }
    all
}

/// The requests of a workload. `clients` is the id that sends them.
pub fn requests<P: Replicated>(workload: &Workload, clients: Id) -> Vec<Envelope<Message<P>>> {
    let envelope = |(process, invocation): (ProcessId, Invocation)| Envelope {
        src: clients,
        dst: Id::from(process.index()),
        msg: adapter::Message::Request(clients::Request::Invoke(invocation)),
    };
    operations(workload).into_iter().map(envelope).collect()
}

/// Whether a request is unanswered although the process's disk has nothing left to sync. The process
/// then needs a message or a timeout.
pub fn waits_for_others<P: Replicated>(state: &State<P>) -> bool {
    let site = state.site();
    site.is_some_and(|site| !site.waiting.is_empty() && site.disk.unsynced() == 0)
}

/// Whether an actor will ignore `message` from now on.
pub fn is_spent<P: Replicated>(state: &State<P>, message: &Message<P>) -> bool {
    match (state, message) {
        (State::Site(site), adapter::Message::Peer(message)) => {
            let ticket = P::request_answered_by(message);
            ticket.is_some_and(|it| !site.waiting.contains_key(&it))
                || P::is_spent(&site.process, message)
        }
        (State::Site(site), adapter::Message::Request(clients::Request::Invoke(it))) => {
            site.has_begun(it)
        }
        (State::Clients(progress), adapter::Message::Request(_)) => *progress == Progress::Running,
        _ => true,
    }
}

// Reports show these values by their `Debug` output.

impl Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.action.words(self.key))
    }
}

impl Debug for Choose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Workload({})", self.0.words())
    }
}

impl Debug for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Choosing => "choosing a workload",
            Self::Running => "running",
        })
    }
}
