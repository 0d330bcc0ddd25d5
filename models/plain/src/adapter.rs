//! Turns a process of any of Quorate's protocols into a Stateright actor.
//!
//! A [`Protocol`] is a step function without I/O. The [`Driver`] calls it, and passes its messages,
//! timers and disk records to an [`Outside`]. On a real node, that is the network, the clock and
//! the disk. Here it is Stateright's [`Out`].
//!
//! Disks are atomic: a step's records are durable when the step ends.

use std::borrow::Cow;
use std::sync::Arc;

use quorate::protocol::{
    DiskState, Driver, HoldBack, Input, Outside, ProcessId, Protocol, RecordOf,
};
use stateright::actor::{Actor, Envelope, Id, Out, model_timeout};

/// One process of the protocol `P`.
#[derive(Clone)]
#[expect(missing_debug_implementations, reason = "it holds a closure")]
pub struct Process<P: Protocol> {
    /// The protocol's code and configuration.
    pub protocol: P,
    /// A request that the application submits when the process first starts.
    pub first_request: Option<P::Request>,
    /// Whether a timer may fire in a state. A model limits its timers to keep the search finite.
    pub may_fire: Arc<TimerGuard<P>>,
}

/// The type of [`Process::may_fire`].
pub type TimerGuard<P> =
    dyn Fn(&<P as Protocol>::State, &<P as Protocol>::Timer) -> bool + Send + Sync;

/// The state of a process.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct ProcessState<M, D> {
    /// The protocol's state, which a crash loses.
    pub memory: M,
    /// The result of all records that the process has written. An actor cannot read its Stateright
    /// storage while it runs, so it keeps this copy.
    pub disk: D,
}

/// A message in Stateright's network.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Msg<M, R> {
    /// A message of the protocol, with the same type as on a real node.
    Peer(M),
    /// A request from the application.
    Request(R),
}

/// Wraps a request for a model's initial network, so that the request may arrive at any time.
pub fn request<M, R>(process: ProcessId, request: R) -> Envelope<Msg<M, R>> {
    Envelope {
        src: actor_id(process),
        dst: actor_id(process),
        msg: Msg::Request(request),
    }
}

impl<P: Protocol> Actor for Process<P> {
    type Msg = Msg<P::Message, P::Request>;
    type State = ProcessState<P::State, P::Durable>;
    type Timer = P::Timer;
    type Storage = P::Durable;
    type Random = ();

    fn on_start(&self, id: Id, storage: &Option<P::Durable>, out: &mut Out<Self>) -> Self::State {
        let disk = storage.clone().unwrap_or_default();
        let mut state = Cow::Owned(ProcessState {
            memory: self.protocol.initial(process_id(id)),
            disk: disk.clone(),
        });
        self.step(id, &mut state, Input::Start(disk), out);
        if storage.is_none() {
            if let Some(request) = &self.first_request {
                self.step(id, &mut state, Input::Submit(request.clone()), out);
            }
            // Save even an empty disk, so that a restart is not taken for the first start.
            out.save(state.disk.clone());
        }
        state.into_owned()
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<Self::State>,
        src: Id,
        msg: Self::Msg,
        out: &mut Out<Self>,
    ) {
        let input = match msg {
            Msg::Peer(message) => Input::Receive {
                from: process_id(src),
                message,
            },
            Msg::Request(request) => Input::Submit(request),
        };
        self.step(id, state, input, out);
    }

    fn on_timeout(
        &self,
        id: Id,
        state: &mut Cow<Self::State>,
        timer: &P::Timer,
        out: &mut Out<Self>,
    ) {
        if (self.may_fire)(&state.memory, timer) {
            self.step(id, state, Input::Timeout(timer.clone()), out);
        } else {
            // This suppresses the timeout, because Stateright skips one that only sets its own timer.
            out.set_timer(timer.clone(), model_timeout());
        }
    }
}

impl<P: Protocol> Process<P> {
    /// Handles one input with the driver that the nodes use.
    fn step(
        &self,
        id: Id,
        state: &mut Cow<ProcessState<P::State, P::Durable>>,
        input: Input<P>,
        out: &mut Out<Self>,
    ) {
        // The driver holds back messages until the records before them are durable. Every step
        // ends with `all_durable`, so the next one begins with an empty queue.
        let mut driver = Driver {
            state: state.memory.clone(),
            hold_back: HoldBack::new(),
        };
        let mut outside = Environment {
            out,
            disk: Cow::Borrowed(&state.disk),
        };
        driver.step(&self.protocol, process_id(id), input, &mut outside);
        driver.all_durable(&self.protocol, process_id(id), &mut outside);

        // Stateright skips a step that leaves the state borrowed and has no effects. An ignored
        // message thus stays in flight, as if it had been delayed.
        if driver.state != state.memory || *outside.disk != state.disk {
            *state = Cow::Owned(ProcessState {
                memory: driver.state,
                disk: outside.disk.into_owned(),
            });
        }
    }
}

/// Passes the effects of one step to Stateright.
struct Environment<'a, P: Protocol> {
    out: &'a mut Out<Process<P>>,
    disk: Cow<'a, P::Durable>,
}

impl<P: Protocol> Outside<P> for Environment<'_, P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.out.send(actor_id(to), Msg::Peer(message));
    }

    /// Drops an output to the application. The properties read the processes' states instead.
    fn emit(&mut self, _: P::Output) {}

    fn set_timer(&mut self, timer: P::Timer) {
        self.out.set_timer(timer, model_timeout());
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.out.cancel_timer(timer);
    }

    fn record_durable(&mut self, record: RecordOf<P>) {
        self.disk.to_mut().apply(&record);
        self.out.save(self.disk.as_ref().clone());
    }
}

/// Converts Stateright's id to Quorate's. Both count from 0.
pub fn process_id(id: Id) -> ProcessId {
    let index = u16::try_from(usize::from(id)).expect("a protocol has at most 65,535 processes");
    ProcessId(index)
}

fn actor_id(process: ProcessId) -> Id {
    Id::from(process.index())
}
