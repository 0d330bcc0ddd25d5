//! Joins the processes and the clients into one type, because an `ActorModel` has only one.

use std::borrow::Cow;
use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::protocol::Protocol;
use stateright::actor::{Actor, ActorModelAction, Id, Out};

use super::site::{Sessions, Site, SiteState};
use super::{Clients, Sent};
use crate::adapter;

/// An operation of a client.
#[doc(hidden)]
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Invocation<O> {
    pub client: u16,
    /// How many operations of this client precede it.
    pub index: usize,
    pub operation: O,
}

/// The response to a client.
#[doc(hidden)]
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Completion<R> {
    pub client: u16,
    pub reply: R,
}

/// A message that no process has sent.
#[doc(hidden)]
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Request<C: Clients> {
    Signal(C::Signal),
    Invoke(Invocation<C::Operation>),
    /// A request that belongs to no client.
    Submit(<C::Protocol as Protocol>::Request),
}

#[doc(hidden)]
pub type Message<C> = adapter::Message<
    <<C as Clients>::Protocol as Protocol>::Message,
    Request<C>,
    Completion<<C as Clients>::Reply>,
>;

/// An actor of a model with clients. Process `i` is actor `i`, and the clients follow them.
#[expect(missing_debug_implementations, reason = "the clients have functions")]
pub enum Member<C: Clients> {
    /// A process.
    Site(Site<C>),
    /// All clients.
    Clients(C),
}

/// The state of a [`Member`].
#[derive_where(Clone, Hash, PartialEq)]
pub enum State<C: Clients> {
    /// A process with its disk and its pending requests.
    Site(SiteState<C>),
    /// How far the clients have come.
    Clients(C::Progress),
}

#[doc(hidden)]
#[derive_where(Clone, Hash, PartialEq)]
pub enum Storage<C: Clients> {
    Site {
        disk: <C::Protocol as Protocol>::Durable,
        sessions: Sessions,
    },
    Clients(C::Progress),
}

impl<C: Clients> State<C> {
    /// The protocol's state, unless this actor stands for the clients.
    pub fn process(&self) -> Option<&<C::Protocol as Protocol>::State> {
        Some(&self.site()?.process)
    }

    #[doc(hidden)]
    pub fn site(&self) -> Option<&SiteState<C>> {
        match self {
            Self::Site(site) => Some(site),
            Self::Clients(_) => None,
        }
    }
}

impl<C: Clients> Actor for Member<C> {
    type Msg = Message<C>;
    type State = State<C>;
    type Storage = Storage<C>;
    type Timer = <C::Protocol as Protocol>::Timer;
    /// The only random choice is the moment at which a sync ends.
    type Random = ();

    fn on_start(&self, id: Id, storage: &Option<Storage<C>>, out: &mut Out<Self>) -> State<C> {
        match (self, storage) {
            (Self::Site(site), _) => State::Site(site.start(id, storage, out)),
            (Self::Clients(_), Some(Storage::Clients(progress))) => {
                State::Clients(progress.clone())
            }
            (Self::Clients(clients), _) => {
                let (progress, operations) = clients.begin();
                send(operations, out);
                State::Clients(progress)
            }
        }
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<'_, State<C>>,
        src: Id,
        message: Message<C>,
        out: &mut Out<Self>,
    ) {
        match (self, state.as_ref()) {
            (Self::Site(site), _) => site.receive(id, state, src, message, out),
            (Self::Clients(clients), State::Clients(before)) => {
                let mut progress = before.clone();
                let operations = match &message {
                    adapter::Message::Request(Request::Signal(signal)) => {
                        clients.on_signal(&mut progress, signal)
                    }
                    adapter::Message::Output(completion) => {
                        clients.on_completion(&mut progress, completion)
                    }
                    _ => return,
                };
                send(operations, out);
                if progress != *before {
                    out.save(Storage::Clients(progress.clone()));
                    *state = Cow::Owned(State::Clients(progress));
                }
            }
            (Self::Clients(_), State::Site(_)) => unreachable!("the clients have no process"),
        }
    }

    fn on_timeout(
        &self,
        id: Id,
        state: &mut Cow<'_, State<C>>,
        timer: &Self::Timer,
        out: &mut Out<Self>,
    ) {
        if let Self::Site(site) = self {
            site.act(state, ActorModelAction::Timeout(id, timer.clone()), out);
        }
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, State<C>>, (): &(), out: &mut Out<Self>) {
        if let Self::Site(site) = self {
            let sync = ActorModelAction::SelectRandom {
                actor: id,
                key: String::new(),
                random: (),
            };
            site.act(state, sync, out);
        }
    }

    fn name(&self) -> String {
        match self {
            Self::Site(site) => site.name(),
            Self::Clients(_) => "clients".to_owned(),
        }
    }
}

fn send<C: Clients>(operations: Sent<C>, out: &mut Out<Member<C>>) {
    for (process, invocation) in operations {
        let request = adapter::Message::Request(Request::Invoke(invocation));
        out.send(process.index().into(), request);
    }
}

// Reports show these values by their `Debug` output.

impl<O: Debug> Debug for Invocation<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (client, number) = (self.client, self.index + 1);
        write!(
            f,
            "Request {number} of client {client}: {:?}",
            self.operation
        )
    }
}

impl<R: Debug> Debug for Completion<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Response to client {}: {:?}", self.client, self.reply)
    }
}

impl<C: Clients> Debug for State<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Site(site) if site.disk.unsynced() > 0 => {
                write!(f, "{:?}; {:?}", site.process, site.disk)
            }
            Self::Site(site) => site.process.fmt(f),
            Self::Clients(progress) => progress.fmt(f),
        }
    }
}

impl<C: Clients> Debug for Storage<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Site { disk, .. } => disk.fmt(f),
            Self::Clients(_) => f.write_str("the progress"),
        }
    }
}

impl<C: Clients> Debug for Request<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Signal(signal) => signal.fmt(f),
            Self::Invoke(invocation) => invocation.fmt(f),
            Self::Submit(request) => request.fmt(f),
        }
    }
}
