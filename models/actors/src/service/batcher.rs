//! A node passes the requests of concurrent clients to its protocol together. The batcher stands
//! for that: it holds a request until another one of its kind arrives, and sends both as one.

use std::borrow::Cow;
use std::marker::PhantomData;

use derive_where::derive_where;
use stateright::actor::{Actor, Id, Out};

use super::history::contents;
use super::logs::Log;
use super::machine::{Machine, Request};
use super::scenario::Scenario;
use super::state::{Message, State, Storage, Timer};
use super::tickets::owner;

#[derive_where(Clone, Debug)]
pub struct Batcher<L: Log> {
    servers: Vec<Id>,
    log: PhantomData<L>,
}

impl<L: Log> Batcher<L> {
    pub(super) fn new(scenario: &Scenario) -> Self {
        Self {
            servers: (0..scenario.all_servers()).map(Id::from).collect(),
            log: PhantomData,
        }
    }
}

impl<L: Log> Actor for Batcher<L> {
    type Msg = Message<L>;
    type State = State<L>;
    type Storage = Storage<L>;
    type Timer = Timer;
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<Storage<L>>, _: &mut Out<Self>) -> State<L> {
        State::Batcher(None)
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<State<L>>,
        _: Id,
        msg: Message<L>,
        out: &mut Out<Self>,
    ) {
        let (State::Batcher(held), Message::Request(request)) = (state.as_ref(), msg) else {
            return;
        };
        if held.as_ref() == Some(&request) {
            return;
        }
        match held.as_ref().and_then(|held| joined(held, &request)) {
            Some(batch) => {
                out.broadcast(&self.servers, &Message::Request(batch));
                *state = Cow::Owned(State::Batcher(None));
            }
            None => *state = Cow::Owned(State::Batcher(Some(request))),
        }
    }

    fn name(&self) -> String {
        "batcher".to_owned()
    }
}

/// Returns `None` if the requests differ in kind, or come from one client.
fn joined<M: Machine>(first: &Request<M>, second: &Request<M>) -> Option<Request<M>> {
    let client = |request| contents(request).map(|(ticket, _)| owner(ticket));
    if client(first) == client(second) {
        return None;
    }
    match (first, second) {
        (Request::Propose(first), Request::Propose(second)) => {
            Some(Request::Propose([&first[..], second].concat()))
        }
        (Request::Read(first), Request::Read(second)) => {
            Some(Request::Read([&first[..], second].concat()))
        }
        _ => None,
    }
}
