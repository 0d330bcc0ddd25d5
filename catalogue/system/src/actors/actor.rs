//! Wraps any protocol as a `stateright::actor::Actor`.
//!
//! These actors run in a plain `ActorModel`, where one atomic step handles an event, writes to disk
//! and sends messages. Use them only without crashes, because a crash erases an actor's outputs and
//! resets its request counts. [`ActorSystem`](crate::ActorSystem) has neither problem.
//!
//! Each application request is modelled as a timer. Outputs are collected in the actor's state.

#![expect(deprecated, reason = "this module implements `ProcessActor`")]

use std::borrow::Cow;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{DiskState, Effect, EffectList, Input, ProcessId, Protocol};
use stateright::actor::{Actor, Id, Out, model_timeout};

/// Decides whether a running timer may fire. Use it to bound the model.
pub type Permits<P> =
    Arc<dyn Fn(ProcessId, &<P as Protocol>::State, &<P as Protocol>::Timer) -> bool + Send + Sync>;

/// A process of a protocol, as an actor. An `ActorModel` has one actor per process, in id order.
#[deprecated(since = "0.1.2", note = "use `quorate_actors::adapter::Node::all`")]
#[derive(Clone)]
#[derive_where(Debug; P)]
#[doc(hidden)]
pub struct ProcessActor<P: Protocol> {
    /// The protocol.
    pub protocol: P,
    /// The id of this process.
    pub me: ProcessId,
    /// The requests that clients may submit to this process. The number beside a request limits how
    /// often it is submitted, and `None` means no limit.
    pub requests: Vec<(P::Request, Option<u8>)>,
    /// Returns true for the outputs to store in the actor's state. Fewer outputs mean fewer states.
    pub keeps: fn(&P::Output) -> bool,
    /// Decides whether a running timer may fire.
    #[derive_where(skip(Debug))]
    pub permits: Permits<P>,
}

/// The state of an actor: the state of its process, and its recorded outputs.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub struct ActorState<P: Protocol> {
    /// The state of the process.
    pub process: P::State,
    /// The outputs recorded since the process last started.
    pub outputs: BTreeSet<P::Output>,
}

/// A protocol timer or a client request. Requests are modelled as timers, because Stateright may
/// fire a timer at any moment.
#[derive_where(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum ActorTimer<P: Protocol> {
    /// A timer.
    Timer(P::Timer),
    /// A request that may be made any number of times.
    Request(P::Request),
    /// A request that may be made once. The number distinguishes equal requests.
    RequestOnce(P::Request, u8),
}

impl<P: Protocol> ProcessActor<P> {
    fn step(
        &self,
        before: Option<&ActorState<P>>,
        input: Input<P>,
        out: &mut Out<Self>,
    ) -> ActorState<P> {
        let mut state = match before {
            Some(state) => state.clone(),
            None => ActorState {
                process: self.protocol.initial(self.me),
                outputs: BTreeSet::new(),
            },
        };
        let mut durable = match &input {
            Input::Start(durable) => durable.clone(),
            _ => self.protocol.durable(&state.process),
        };
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            let mut effects = EffectList::new();
            self.protocol
                .step(self.me, &mut state.process, input, &mut effects);
            for effect in effects.take() {
                match effect {
                    Effect::Persist(record) | Effect::Append(record) => {
                        durable.apply(&record);
                        out.save(durable.clone());
                    }
                    Effect::ReportDurable(position) => inputs.push_back(Input::Durable(position)),
                    Effect::Send { to, message } => out.send(Id::from(to.index()), message),
                    Effect::Emit(output) => {
                        if (self.keeps)(&output) {
                            state.outputs.insert(output);
                        }
                    }
                    Effect::SetTimer(timer) => {
                        out.set_timer(ActorTimer::Timer(timer), model_timeout());
                    }
                    Effect::CancelTimer(timer) => out.cancel_timer(ActorTimer::Timer(timer)),
                }
            }
        }
        state
    }
}

/// Leaves an unchanged state as `Cow::Borrowed`, which is how Stateright recognises a no-op step.
fn replace<P: Protocol>(state: &mut Cow<'_, ActorState<P>>, next: ActorState<P>) {
    if **state != next {
        *state = Cow::Owned(next);
    }
}

impl<P: Protocol> Actor for ProcessActor<P> {
    type Msg = P::Message;
    type Timer = ActorTimer<P>;
    type State = ActorState<P>;
    type Storage = P::Durable;
    type Random = ();

    fn on_start(&self, _: Id, storage: &Option<P::Durable>, out: &mut Out<Self>) -> ActorState<P> {
        for (request, times) in &self.requests {
            match times {
                None => out.set_timer(ActorTimer::Request(request.clone()), model_timeout()),
                Some(times) => {
                    for number in 0..*times {
                        let timer = ActorTimer::RequestOnce(request.clone(), number);
                        out.set_timer(timer, model_timeout());
                    }
                }
            }
        }
        self.step(None, Input::Start(storage.clone().unwrap_or_default()), out)
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<'_, ActorState<P>>,
        source: Id,
        message: P::Message,
        out: &mut Out<Self>,
    ) {
        let from = u16::try_from(usize::from(source)).expect("ids are 16 bits");
        let from = ProcessId(from);
        let next = self.step(Some(state), Input::Receive { from, message }, out);
        replace(state, next);
    }

    fn on_timeout(
        &self,
        _: Id,
        state: &mut Cow<'_, ActorState<P>>,
        timer: &ActorTimer<P>,
        out: &mut Out<Self>,
    ) {
        let input = match timer {
            ActorTimer::Timer(set) if !(self.permits)(self.me, &state.process, set) => {
                // Stateright clears a timer that fires. Set it again, so that the step is a no-op.
                return out.set_timer(timer.clone(), model_timeout());
            }
            ActorTimer::Timer(timer) => Input::Timeout(timer.clone()),
            ActorTimer::Request(request) => {
                out.set_timer(timer.clone(), model_timeout());
                Input::Submit(request.clone())
            }
            ActorTimer::RequestOnce(request, _) => Input::Submit(request.clone()),
        };
        let next = self.step(Some(state), input, out);
        replace(state, next);
    }

    fn name(&self) -> String {
        self.protocol.name(self.me)
    }
}
