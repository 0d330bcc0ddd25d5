//! Runs one process of a [`System`] as a Stateright actor.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt::{self, Debug};
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{
    Data, DiskState, Driver, HoldBack, Input, Outside, ProcessId, Protocol, RecordOf,
};
use stateright::actor::{Actor, Id, Out, model_timeout};

use crate::ids::interned::Interned;
use crate::model::{Application, System};
use crate::processes::{Envelope, InternedProcess, Process};

/// A protocol timer or a client request. Requests are modelled as timers, because Stateright may
/// fire a timer at any moment.
#[derive_where(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum ActorTimer<P: Protocol> {
    Timer(P::Timer),
    Request(P::Request),
}

/// Wraps a process as a Stateright actor. The actor uses the same [`Driver`] as a production node,
/// but its disk writes become durable immediately.
#[derive_where(Debug)]
pub struct Member<P: Protocol + 'static, A: Application<P> + 'static> {
    pub(super) system: Arc<System<P, A>>,
    pub(super) me: ProcessId,
}

/// The volatile state of a [`Member`].
#[derive_where(Clone, Hash, PartialEq)]
pub struct MemberState<P: Protocol + 'static> {
    pub(super) process: InternedProcess<P>,
    /// The outputs of the current step. They are kept until they are added to the model's history.
    pub(super) outputs: Vec<P::Output>,
}

impl<P: Protocol + 'static> Debug for MemberState<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.process.state() {
            Some(state) => state.fmt(f),
            None => f.write_str("down"),
        }
    }
}

/// A message between [`Member`]s. Every step copies the whole network, so messages are interned to
/// make them cheap to copy.
#[derive_where(Clone, Copy, Eq, Hash, PartialEq)]
pub struct Sent<M: Data>(pub(super) Interned<Envelope<M>>);

impl<M: Data> Debug for Sent<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.message.fmt(f)
    }
}

impl<M: Data> Ord for Sent<M> {
    fn cmp(&self, other: &Self) -> Ordering {
        Envelope::cmp(&self.0, &other.0)
    }
}

impl<M: Data> PartialOrd for Sent<M> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Turns the effects of a step into Stateright's commands.
struct Commands<'a, P: Protocol + 'static, A: Application<P> + 'static> {
    member: &'a Member<P, A>,
    out: &'a mut Out<Member<P, A>>,
    disk: P::Durable,
    outputs: Vec<P::Output>,
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Outside<P> for Commands<'_, P, A> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        let (system, from) = (&self.member.system, self.member.me);
        let envelope = system.envelope(system.message_id(Envelope { from, to, message }));
        self.out.send(Id::from(to.index()), Sent(envelope));
    }

    fn emit(&mut self, output: P::Output) {
        self.outputs.push(output);
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.out
            .set_timer(ActorTimer::Timer(timer), model_timeout());
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.out.cancel_timer(ActorTimer::Timer(timer));
    }

    fn record_durable(&mut self, record: RecordOf<P>) {
        self.disk.apply(&record);
        self.out.save(Arc::new(self.disk.clone()));
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Member<P, A> {
    fn step(
        &self,
        mut driver: Driver<P>,
        disk: P::Durable,
        input: Input<P>,
        out: &mut Out<Self>,
    ) -> (Process<P>, Vec<P::Output>) {
        let mut commands = Commands {
            member: self,
            out,
            disk,
            outputs: Vec::new(),
        };
        driver.step(self.system.protocol(), self.me, input, &mut commands);
        driver.all_durable(self.system.protocol(), self.me, &mut commands);
        let process = Process {
            id: self.me,
            driver: Some(driver),
            durable: commands.disk,
        };
        (process, commands.outputs)
    }

    /// Handles one input. If nothing changes, `state` stays `Cow::Borrowed`, which tells Stateright
    /// that the state is unchanged.
    fn handle(&self, state: &mut Cow<'_, MemberState<P>>, input: Input<P>, out: &mut Out<Self>) {
        let driver = state
            .process
            .driver
            .clone()
            .expect("only a live actor takes input");
        let (process, outputs) = self.step(driver, state.process.durable.clone(), input, out);
        if process != *state.process {
            state.to_mut().process = self.system.intern_process(process);
        }
        if !outputs.is_empty() {
            state.to_mut().outputs = outputs;
        }
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Actor for Member<P, A> {
    type Msg = Sent<P::Message>;
    type Timer = ActorTimer<P>;
    type State = MemberState<P>;
    type Storage = Arc<P::Durable>;
    type Random = ();

    fn on_start(&self, _: Id, storage: &Option<Self::Storage>, out: &mut Out<Self>) -> Self::State {
        let disk = match storage {
            Some(disk) => P::Durable::clone(disk),
            None => self.system.application().disk(self.me),
        };
        out.save(Arc::new(disk.clone()));
        let driver = Driver {
            state: self.system.protocol().initial(self.me),
            hold_back: HoldBack::new(),
        };
        let (process, outputs) = self.step(driver, disk.clone(), Input::Start(disk), out);
        let process = self.system.intern_process(process);
        MemberState { process, outputs }
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<'_, Self::State>,
        _: Id,
        Sent(envelope): Self::Msg,
        out: &mut Out<Self>,
    ) {
        let (from, message) = (envelope.from, envelope.message.clone());
        self.handle(state, Input::Receive { from, message }, out);
    }

    fn on_timeout(
        &self,
        _: Id,
        state: &mut Cow<'_, Self::State>,
        timer: &ActorTimer<P>,
        out: &mut Out<Self>,
    ) {
        let input = match timer.clone() {
            ActorTimer::Timer(timer) => Input::Timeout(timer),
            ActorTimer::Request(request) => Input::Submit(request),
        };
        self.handle(state, input, out);
    }

    fn name(&self) -> String {
        self.system.protocol().name(self.me)
    }
}
