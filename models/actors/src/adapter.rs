//! Turns any Quorate [`Protocol`] into a Stateright [`Actor`].
//!
//! Each input goes through [`Driver`], as it does on a real node. The adapter assumes:
//!
//! * **Disks are atomic.** A step's records are durable when the step ends. A crash loses all else.
//! * **Process `i` is actor `i`.** The next id belongs to the client, which is no actor.
//! * **Requests are messages** in the initial network, so they can be lost, delayed and repeated.

use std::borrow::Cow;
use std::fmt::{self, Debug};

use quorate::protocol::{DiskState, Driver, HoldBack, Input, Outside, ProcessId, Protocol, RecordOf};
use serde::{Deserialize, Serialize};
use stateright::actor::{Actor, Envelope, Id, Network, Out, model_timeout};

/// A message of a model, which carries the protocol's own types.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Message<M, R, O> {
    /// From one process to another.
    Peer(M),
    /// From the client.
    #[serde(untagged)]
    Request(R),
    /// To the client.
    #[serde(untagged)]
    Output(O),
}

/// The [`Message`] of a protocol.
pub type MessageOf<P> = Message<<P as Protocol>::Message, <P as Protocol>::Request, <P as Protocol>::Output>;

/// A process of a protocol. All processes are alike, and their ids determine their roles.
#[derive(Clone, Debug)]
pub struct Node<P: Protocol> {
    pub(crate) protocol: P,
    /// Whether a process in this state takes a request. This keeps repeated requests finite.
    pub(crate) admits: fn(&P::State, &P::Request) -> bool,
    /// Plants a bug before a step. It does nothing unless the user asks for a mutant.
    pub(crate) tamper: fn(&mut P::State, &mut Input<P>),
}

impl<P: Protocol + Clone> Node<P> {
    /// One actor for each process.
    pub(crate) fn all(&self) -> Vec<Self> {
        vec![self.clone(); self.protocol.processes()]
    }

    /// The id of the client.
    pub fn client(&self) -> Id {
        Id::from(self.protocol.processes())
    }

    /// The names of the processes and of the client.
    pub fn names(&self) -> Vec<String> {
        let processes = (0..).map(ProcessId).take(self.protocol.processes());
        let names = processes.map(|process| self.protocol.name(process));
        names.chain(["client".to_owned()]).collect()
    }

    /// A network that duplicates and reorders, with these requests in flight.
    pub(crate) fn network(&self, requests: impl IntoIterator<Item = (ProcessId, P::Request)>) -> Network<MessageOf<P>> {
        Network::new_unordered_duplicating(requests.into_iter().map(|(to, request)| Envelope {
            src: self.client(),
            dst: Id::from(to.index()),
            msg: Message::Request(request),
        }))
    }

    /// Steps a process, and makes its records durable.
    fn step(&self, id: Id, state: &mut Cow<P::State>, mut input: Input<P>, out: &mut Out<Self>) {
        let (protocol, me) = (&self.protocol, process(id));
        let mut driver = Driver {
            state: state.as_ref().clone(),
            hold_back: HoldBack::new(),
        };
        (self.tamper)(&mut driver.state, &mut input);
        // An actor cannot read its storage, so the disk is derived from the state.
        let disk = match &input {
            Input::Start(recovered) => recovered.clone(),
            _ => protocol.durable(&driver.state),
        };
        let client = self.client();
        let mut commands = Commands { out, client, disk };
        driver.step(protocol, me, input, &mut commands);
        driver.all_durable(protocol, me, &mut commands);
        assert_eq!(commands.disk, protocol.durable(&driver.state), "a record is missing");
        if driver.state != **state {
            *state = Cow::Owned(driver.state);
        }
    }
}

impl<P: Protocol + Clone> Actor for Node<P> {
    type Msg = MessageOf<P>;
    type State = P::State;
    type Storage = P::Durable;
    type Timer = P::Timer;
    type Random = ();

    fn on_start(&self, id: Id, disk: &Option<P::Durable>, out: &mut Out<Self>) -> P::State {
        let mut state = Cow::Owned(self.protocol.initial(process(id)));
        self.step(id, &mut state, Input::Start(disk.clone().unwrap_or_default()), out);
        state.into_owned()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<P::State>, src: Id, msg: Self::Msg, out: &mut Out<Self>) {
        let from = process(src);
        match msg {
            Message::Peer(message) => self.step(id, state, Input::Receive { from, message }, out),
            Message::Request(request) if (self.admits)(state, &request) => {
                self.step(id, state, Input::Submit(request), out);
            }
            Message::Request(_) | Message::Output(_) => {}
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<P::State>, timer: &P::Timer, out: &mut Out<Self>) {
        self.step(id, state, Input::Timeout(timer.clone()), out);
    }
}

fn process(id: Id) -> ProcessId {
    ProcessId(usize::from(id) as u16)
}

/// Turns the effects that the driver releases into Stateright's commands.
struct Commands<'a, P: Protocol + Clone> {
    out: &'a mut Out<Node<P>>,
    client: Id,
    disk: P::Durable,
}

impl<P: Protocol + Clone> Outside<P> for Commands<'_, P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.out.send(Id::from(to.index()), Message::Peer(message));
    }

    fn emit(&mut self, output: P::Output) {
        self.out.send(self.client, Message::Output(output));
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.out.set_timer(timer, model_timeout());
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.out.cancel_timer(timer);
    }

    fn record_durable(&mut self, record: RecordOf<P>) {
        self.disk.apply(&record);
        self.out.save(self.disk.clone());
    }
}

/// Shows only the protocol's own value.
impl<M: Debug, R: Debug, O: Debug> Debug for Message<M, R, O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Peer(message) => message.fmt(f),
            Self::Request(request) => request.fmt(f),
            Self::Output(output) => output.fmt(f),
        }
    }
}
