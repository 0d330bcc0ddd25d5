//! Turns any Quorate [`Protocol`] into a Stateright [`Actor`].
//!
//! Each input goes through [`Driver`], as it does on a real node. The adapter assumes:
//!
//! * **Disks are atomic.** A step's records are durable before its messages leave, and no crash
//!   falls between them. A crash loses all other state.
//! * **Process `i` is actor `i`.** The next id belongs to the client, which is no actor.
//! * **Requests are messages** in the initial network, so they can be lost, delayed and repeated.
//! * **Timers have the nodes' ranges**, from [`quorate::timing`]. No load stretches them.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use quorate::protocol::{
    DiskState, Driver, HoldBack, Input, Outside, Permutation, Permute, ProcessId, Protocol,
    RecordOf,
};
use quorate::timing::{Durations, Timeouts};
use quorate_checker::{IdPermutation, Renaming};
use serde::{Deserialize, Serialize};
use stateright::actor::{Actor, Envelope, Id, Network, Out};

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
pub type MessageOf<P> =
    Message<<P as Protocol>::Message, <P as Protocol>::Request, <P as Protocol>::Output>;

/// A process of a protocol. Its id determines its role.
#[derive(Clone, Debug)]
pub struct Node<P: Protocol> {
    pub(crate) protocol: P,
    me: ProcessId,
    /// Whether a process in this state takes a request. This keeps repeated requests finite.
    admits: Admits<P>,
    timeouts: Arc<dyn Settings<P>>,
    /// These plant a bug before and after a step. They do nothing unless the user asks for a mutant.
    tamper: Tamper<P>,
    retime: Retime<P>,
}

/// The durations of a protocol's timers.
pub(crate) trait Settings<P: Protocol>:
    Timeouts<P::State, P::Timer> + Debug + RefUnwindSafe + Send + Sync
{
}

impl<P: Protocol, T> Settings<P> for T where
    T: Timeouts<P::State, P::Timer> + Debug + RefUnwindSafe + Send + Sync
{
}

/// The timers that a step sets or cancels, in order. A timer that is cancelled has no range.
pub(crate) type Timers<P> = Vec<(<P as Protocol>::Timer, Option<Durations>)>;

type Admits<P> = fn(&<P as Protocol>::State, &<P as Protocol>::Request) -> bool;
pub(crate) type Tamper<P> = fn(&mut <P as Protocol>::State, &mut Input<P>);
/// Sees the state before the step, and the ranges after it.
pub(crate) type Retime<P> = fn(&<P as Protocol>::State, &Input<P>, &mut Timers<P>, &Ranges<'_, P>);
pub(crate) type Ranges<'a, P> = dyn Fn(&<P as Protocol>::Timer) -> Durations + 'a;

/// The code that a model runs. The default is the nodes' code, and a [mutant](crate::mutants) changes it.
pub struct Code<P: Protocol, R: ?Sized + 'static> {
    pub(crate) rules: &'static R,
    pub(crate) tamper: Tamper<P>,
    pub(crate) retime: Retime<P>,
}

/// The id of the client.
pub(crate) fn client(protocol: &impl Protocol) -> Id {
    Id::from(protocol.processes())
}

/// The names of the processes and of the client.
pub(crate) fn names<P: Protocol + Clone>(nodes: &[Node<P>]) -> Vec<String> {
    nodes
        .iter()
        .map(Node::name)
        .chain(["client".to_owned()])
        .collect()
}

/// The client's requests as envelopes.
pub(crate) fn envelopes<P: Protocol>(
    protocol: &P,
    requests: impl Iterator<Item = (ProcessId, P::Request)>,
) -> Vec<Envelope<MessageOf<P>>> {
    let envelopes = requests.map(|(to, request)| Envelope {
        src: client(protocol),
        dst: Id::from(to.index()),
        msg: Message::Request(request),
    });
    envelopes.collect()
}

/// A network that duplicates and reorders, with the client's requests in flight.
pub(crate) fn network<P: Protocol>(
    protocol: &P,
    requests: impl Iterator<Item = (ProcessId, P::Request)>,
) -> Network<MessageOf<P>> {
    Network::new_unordered_duplicating(envelopes(protocol, requests))
}

/// Replaces the ids of processes in all of a protocol's values.
pub(crate) fn renamed<P, H>(renaming: Renaming<Node<P>, H>) -> Renaming<Node<P>, H>
where
    P: Protocol<
            State: Permute,
            Message: Permute,
            Request: Permute,
            Output: Permute,
            Timer: Permute,
            Durable: Permute,
        > + Clone
        + 'static,
{
    fn permuted<T: Permute>(value: &T, to: &IdPermutation) -> T {
        let processes = to.ids().map(|id| ProcessId(usize::from(id) as u16));
        value.permuted(&Permutation::new(processes.collect()))
    }
    renaming
        .state(permuted)
        .timer(permuted)
        .storage(permuted)
        .message(|message, to| match message {
            Message::Peer(it) => Message::Peer(permuted(it, to)),
            Message::Request(it) => Message::Request(permuted(it, to)),
            Message::Output(it) => Message::Output(permuted(it, to)),
        })
}

impl<P: Protocol + Clone> Node<P> {
    /// One actor for each process.
    pub(crate) fn all<R: ?Sized>(
        protocol: &P,
        admits: Admits<P>,
        timeouts: impl Settings<P> + 'static,
        code: &Code<P, R>,
    ) -> Vec<Self> {
        let timeouts: Arc<dyn Settings<P>> = Arc::new(timeouts);
        let node = |me| Self {
            protocol: protocol.clone(),
            me,
            admits,
            timeouts: Arc::clone(&timeouts),
            tamper: code.tamper,
            retime: code.retime,
        };
        (0..)
            .map(ProcessId)
            .take(protocol.processes())
            .map(node)
            .collect()
    }

    /// Steps the process, and makes its records durable.
    fn step(&self, state: &mut Cow<P::State>, mut input: Input<P>, out: &mut Out<Self>) {
        let Self { protocol, me, .. } = self;
        let mut driver = Driver {
            state: state.as_ref().clone(),
            hold_back: HoldBack::new(),
        };
        (self.tamper)(&mut driver.state, &mut input);
        // An actor reads its storage only at a start. Later, the disk is derived from the state.
        let disk = match &input {
            Input::Start(recovered) => recovered.clone(),
            _ => protocol.durable(&driver.state),
        };
        let mut commands = Commands {
            out,
            client: client(protocol),
            disk,
            timers: Vec::new(),
        };
        driver.step(protocol, *me, input.clone(), &mut commands);
        driver.all_durable(protocol, *me, &mut commands);
        assert_eq!(
            commands.disk,
            protocol.durable(&driver.state),
            "a record is missing"
        );
        // A timer's range depends on the state after the step.
        let range = |timer: &P::Timer| self.timeouts.range(&driver.state, timer);
        let timers = commands.timers.into_iter();
        let mut timers =
            Vec::from_iter(timers.map(|(it, is_set)| (it.clone(), is_set.then(|| range(&it)))));
        (self.retime)(state, &input, &mut timers, &range);
        for (timer, range) in timers {
            match range {
                Some(range) => out.set_timer(timer, *range.start()..*range.end()),
                None => out.cancel_timer(timer),
            }
        }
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

    fn on_start(&self, _: Id, disk: &Option<P::Durable>, out: &mut Out<Self>) -> P::State {
        let mut state = Cow::Owned(self.protocol.initial(self.me));
        self.step(
            &mut state,
            Input::Start(disk.clone().unwrap_or_default()),
            out,
        );
        state.into_owned()
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<P::State>,
        src: Id,
        msg: Self::Msg,
        out: &mut Out<Self>,
    ) {
        let from = ProcessId(usize::from(src) as u16);
        match msg {
            Message::Peer(message) => self.step(state, Input::Receive { from, message }, out),
            Message::Request(request) if (self.admits)(state, &request) => {
                self.step(state, Input::Submit(request), out);
            }
            Message::Request(_) | Message::Output(_) => {}
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<P::State>, timer: &P::Timer, out: &mut Out<Self>) {
        self.step(state, Input::Timeout(timer.clone()), out);
    }

    fn name(&self) -> String {
        self.protocol.name(self.me)
    }
}

/// Turns the effects that the driver releases into Stateright's commands.
struct Commands<'a, P: Protocol + Clone> {
    out: &'a mut Out<Node<P>>,
    client: Id,
    disk: P::Durable,
    /// Each timer, and whether it is set or cancelled.
    timers: Vec<(P::Timer, bool)>,
}

impl<P: Protocol + Clone> Outside<P> for Commands<'_, P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.out.send(Id::from(to.index()), Message::Peer(message));
    }

    fn emit(&mut self, output: P::Output) {
        self.out.send(self.client, Message::Output(output));
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.timers.push((timer, true));
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.timers.push((timer, false));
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

impl<P: Protocol, R: ?Sized> Debug for Code<P, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Code").finish_non_exhaustive()
    }
}
