//! Joins servers and clients into one type, because an `ActorModel` has only one type of actor.

use std::borrow::Cow;

use derive_where::derive_where;
use quorate_actors::faults::{Disk, LostWrites};
use stateright::actor::{Actor, ActorModelAction, Id, Out};

use super::batcher::Batcher;
use super::client::Client;
use super::logs::Log;
use super::server::{Action, Server};
use super::state::{Message, State, Storage, Timer};

/// An actor of the service. The servers have the first ids.
#[derive_where(Clone, Debug)]
#[non_exhaustive]
#[expect(
    clippy::large_enum_variant,
    reason = "actors are few, and not part of a state"
)]
pub enum Participant<L: Log> {
    /// A server, which runs the nodes' code.
    Server(Server<L>),
    /// A client, which follows a script.
    Client(Client<L>),
    /// Joins the requests of two clients into one.
    Batcher(Batcher<L>),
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
            Self::Batcher(batcher) => relay(out, |out| batcher.on_start(id, saved, out)),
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
            Self::Batcher(batcher) => relay(out, |out| batcher.on_msg(id, state, src, msg, out)),
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<State<L>>, timer: &Timer, out: &mut Out<Self>) {
        match self {
            Self::Server(server) => relay(out, |out| server.on_timeout(id, state, timer, out)),
            Self::Client(client) => relay(out, |out| client.on_timeout(id, state, timer, out)),
            Self::Batcher(_) => {}
        }
    }

    fn name(&self) -> String {
        match self {
            Self::Server(server) => server.name(),
            Self::Client(client) => client.name(),
            Self::Batcher(batcher) => batcher.name(),
        }
    }
}

impl<L: Log> Participant<L> {
    /// Starts an actor of a model in which a crash loses the servers' unsynced writes.
    pub(super) fn start_buffered(
        &self,
        id: Id,
        lost: LostWrites,
        disk: &mut Disk<L>,
        saved: &Option<Storage<L>>,
        out: &mut Out<Self>,
    ) -> State<L> {
        match self {
            Self::Server(server) => relay(out, |out| server.start_buffered(lost, disk, saved, out)),
            Self::Client(_) | Self::Batcher(_) => self.on_start(id, saved, out),
        }
    }

    /// Takes a step of a model in which a crash loses the servers' unsynced writes.
    pub(super) fn on_buffered(
        &self,
        lost: LostWrites,
        disk: &mut Disk<L>,
        state: &mut Cow<State<L>>,
        action: Action<L>,
        out: &mut Out<Self>,
    ) {
        match (self, action) {
            (Self::Server(server), action) => relay(out, |out| {
                server.on_buffered(lost, disk, state, action, out)
            }),
            (_, ActorModelAction::Deliver { src, dst, msg }) => {
                self.on_msg(dst, state, src, msg, out)
            }
            (_, ActorModelAction::Timeout(id, timer)) => self.on_timeout(id, state, &timer, out),
            _ => {}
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
