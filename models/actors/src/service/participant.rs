//! Joins servers and clients into one type, because an `ActorModel` has only one type of actor.

use std::borrow::Cow;

use derive_where::derive_where;
use stateright::actor::{Actor, Id, Out};

use super::client::Client;
use super::logs::Log;
use super::server::Server;
use super::state::{Message, State, Storage, Timer};

/// An actor of the service. The servers have the first ids.
#[derive_where(Clone, Debug)]
#[non_exhaustive]
pub enum Participant<L: Log> {
    /// A server, which runs the nodes' code.
    Server(Server<L>),
    /// A client, which follows a script.
    Client(Client<L>),
}

impl<L: Log> Actor for Participant<L> {
    type Msg = Message<L>;
    type State = State<L>;
    type Storage = Storage<L>;
    type Timer = Timer;
    type Random = ();

    fn on_start(&self, id: Id, saved: &Option<Storage<L>>, out: &mut Out<Self>) -> State<L> {
        match self {
            Self::Server(server) => relay(out, |out| server.on_start(id, saved, out)),
            Self::Client(client) => relay(out, |out| client.on_start(id, saved, out)),
        }
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<State<L>>,
        src: Id,
        msg: Message<L>,
        out: &mut Out<Self>,
    ) {
        match self {
            Self::Server(server) => relay(out, |out| server.on_msg(id, state, src, msg, out)),
            Self::Client(client) => relay(out, |out| client.on_msg(id, state, src, msg, out)),
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<State<L>>, timer: &Timer, out: &mut Out<Self>) {
        match self {
            Self::Server(server) => relay(out, |out| server.on_timeout(id, state, timer, out)),
            Self::Client(client) => relay(out, |out| client.on_timeout(id, state, timer, out)),
        }
    }

    fn name(&self) -> String {
        match self {
            Self::Server(server) => server.name(),
            Self::Client(client) => client.name(),
        }
    }
}

/// Runs a handler of a server or a client, and passes its commands on.
fn relay<L: Log, A, T>(out: &mut Out<Participant<L>>, handler: impl FnOnce(&mut Out<A>) -> T) -> T
where
    A: Actor<Msg = Message<L>, Storage = Storage<L>, Timer = Timer, Random = ()>,
{
    let mut own = Out::new();
    let result = handler(&mut own);
    out.append(&mut own);
    result
}
