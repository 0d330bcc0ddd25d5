//! Lets the history see the disks. Stateright shows the history only messages, so an actor sends one
//! whenever it saves its disk.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::protocol::{DiskState, Protocol};
use quorate_actors::adapter::{MessageOf, Node};
use stateright::actor::{Actor, Command, Id, Out};

/// A node that reports its disk.
#[derive(Clone)]
pub struct Observed<P: Protocol> {
    pub node: Node<P>,
    /// The receiver of the reports, which is no actor.
    pub observer: Id,
    /// The requests that arrive again after each timeout.
    pub repeated: Vec<MessageOf<P>>,
}

#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Message<P: Protocol> {
    /// A message of the node.
    Own(MessageOf<P>),
    /// A record has become durable, and the sender's disk now has these contents.
    Stored(Contents<P>),
}

/// The contents of a disk, with the order that the checker needs for messages.
#[derive_where(Clone, Eq, Hash, PartialEq)]
pub struct Contents<P: Protocol>(pub P::Durable);

impl<P: Protocol + Clone> Observed<P> {
    /// Runs a handler of the node, and passes its commands on.
    pub fn relay<T>(&self, out: &mut Out<Self>, handler: impl FnOnce(&mut Out<Node<P>>) -> T) -> T {
        let mut commands = Out::new();
        let result = handler(&mut commands);
        for command in commands {
            match command {
                Command::Send(to, message) => out.send(to, Message::Own(message)),
                Command::Save(disk) => {
                    out.send(self.observer, Message::Stored(Contents(disk.clone())));
                    out.save(disk);
                }
                Command::SetTimer(timer, range) => out.set_timer(timer, range),
                Command::CancelTimer(timer) => out.cancel_timer(timer),
                Command::ChooseRandom(key, options) => out.choose_random(key, options),
            }
        }
        result
    }

    pub fn repeat_requests(&self, id: Id, out: &mut Out<Self>) {
        for request in &self.repeated {
            out.send(id, Message::Own(request.clone()));
        }
    }
}

impl<P: Protocol + Clone> Actor for Observed<P> {
    type Msg = Message<P>;
    type State = P::State;
    type Storage = P::Durable;
    type Timer = P::Timer;
    type Random = ();

    fn on_start(&self, id: Id, disk: &Option<P::Durable>, out: &mut Out<Self>) -> P::State {
        self.relay(out, |out| self.node.on_start(id, disk, out))
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<P::State>,
        src: Id,
        message: Message<P>,
        out: &mut Out<Self>,
    ) {
        if let Message::Own(message) = message {
            self.relay(out, |out| self.node.on_msg(id, state, src, message, out));
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<P::State>, timer: &P::Timer, out: &mut Out<Self>) {
        self.repeat_requests(id, out);
        self.relay(out, |out| self.node.on_timeout(id, state, timer, out));
    }

    fn name(&self) -> String {
        self.node.name()
    }
}

impl<P: Protocol> Ord for Contents<P> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.records().cmp(&other.0.records())
    }
}

impl<P: Protocol> PartialOrd for Contents<P> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<P: Protocol> Debug for Message<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Own(message) => message.fmt(f),
            Self::Stored(disk) => f.debug_tuple("Stored").field(&disk.0).finish(),
        }
    }
}
