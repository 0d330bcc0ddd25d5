//! A process with its disk, and its step function.
//!
//! A step depends only on the process, the input, the protocol and the environment's parameters.
//! The last two are fixed during a search, so the search caches steps by process state and input.

use std::hash::{Hash, Hasher};

use derive_where::derive_where;
use quorate::protocol::{
    DiskState, Driver, Effect, HoldBack, Input, Outside, Pending, ProcessId, Protocol, RecordOf,
    Release,
};

use super::timers::TimersRunning;
use super::{Envelope, Event};
use crate::environment::{Disk, Environment, NetworkKind};
use crate::ids::interned::{Identity, Interned};

/// One process: up or down, with its disk.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub struct Process<P: Protocol> {
    /// The id of the process.
    pub id: ProcessId,
    /// Everything that a crash loses: the protocol's state, the records that are not yet flushed to
    /// disk, and the effects that wait for that flush. `None` while the process is down.
    pub driver: Option<Driver<P>>,
    /// The contents of the process's disk, without the records that are not yet flushed.
    pub durable: P::Durable,
}

/// Do not change the order in which the fields are hashed. Fingerprints depend on it, and
/// fingerprints determine the Explorer's URLs and the choice among equally short counterexamples.
impl<P: Protocol> Hash for Process<P> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.id.hash(hasher);
        self.state().hash(hasher);
        self.durable.hash(hasher);
        match &self.driver {
            Some(driver) => driver.hold_back.hash(hasher),
            None => HoldBack::<P>::new().hash(hasher),
        }
    }
}

/// A handle to an interned process.
pub type InternedProcess<P> = Interned<Process<P>, Identity>;

/// The cause of a process's step. `ids::Input` is the untyped version, which refers to messages,
/// timers and requests by integer ids.
#[derive_where(Clone, Copy)]
pub enum TypedInput<P: Protocol + 'static> {
    /// The process starts or restarts.
    Start,
    /// The process receives a message.
    Receive(Interned<Envelope<P::Message>>),
    /// A timer fires.
    Timeout(Interned<P::Timer>),
    /// A client submits a request.
    Submit(Interned<P::Request>),
    /// The oldest unflushed disk record becomes durable.
    Flush,
    /// The process crashes.
    Crash,
}

/// One call of [`Protocol::step`], with all its effects, even those deferred until a disk flush.
#[derive_where(Debug)]
#[non_exhaustive]
pub struct ProtocolStep<'a, P: Protocol> {
    /// The process that takes the step.
    pub process: ProcessId,
    /// The state of the process before the step.
    pub before: &'a P::State,
    /// The cause of the step.
    pub input: &'a Input<P>,
    /// The effects, in order.
    pub effects: &'a [Effect<P>],
    /// The state of the process after the step.
    pub after: &'a P::State,
}

impl<'a, P: Protocol> ProtocolStep<'a, P> {
    /// The sender and the message, if the input is a message.
    pub fn received(&self) -> Option<(ProcessId, &'a P::Message)> {
        match self.input {
            Input::Receive { from, message } => Some((*from, message)),
            _ => None,
        }
    }

    /// The messages that the step sends, each with its receiver.
    pub fn sent(&self) -> impl Iterator<Item = (ProcessId, &'a P::Message)> + use<'a, P> {
        self.effects.iter().filter_map(|effect| match effect {
            Effect::Send { to, message } => Some((*to, message)),
            _ => None,
        })
    }

    /// The outputs that the step emits.
    pub fn outputs(&self) -> impl Iterator<Item = &'a P::Output> + use<'a, P> {
        self.effects.iter().filter_map(|effect| match effect {
            Effect::Emit(output) => Some(output),
            _ => None,
        })
    }
}

/// A callback that is invoked after each call of `Protocol::step`.
pub(crate) type Observer<'a, P> = &'a dyn Fn(&ProtocolStep<'_, P>);

impl<P: Protocol> Process<P> {
    /// A process that has not started yet.
    pub(crate) fn unstarted(id: ProcessId, durable: P::Durable) -> Self {
        Self {
            id,
            driver: None,
            durable,
        }
    }

    /// The volatile state, or `None` if the process is down.
    pub fn state(&self) -> Option<&P::State> {
        self.driver.as_ref().map(|driver| &driver.state)
    }

    /// Whether the process is running.
    pub fn is_up(&self) -> bool {
        self.driver.is_some()
    }

    /// The records that are not durable yet, oldest first, each with the effects that wait for it.
    /// A crashed process has none.
    pub fn pending(&self) -> impl Iterator<Item = &Pending<P>> {
        let driver = self.driver.iter();
        driver.flat_map(|driver| driver.hold_back.pending())
    }

    /// How many records are not durable.
    #[doc(hidden)]
    pub fn pending_len(&self) -> usize {
        let driver = self.driver.as_ref();
        driver.map_or(0, |driver| driver.hold_back.len())
    }

    /// Whether the process has written all that it must persist. Applies the unflushed records to a
    /// copy of the disk, and compares that copy with the contents that `Protocol::durable` expects.
    pub(crate) fn reads_back(&self, protocol: &P) -> bool {
        let Some(driver) = &self.driver else {
            return true;
        };
        let mut durable = self.durable.clone();
        for record in driver.pending() {
            durable.apply(record);
        }
        durable == protocol.durable(&driver.state)
    }

    pub(crate) fn after(
        &self,
        typed_input: TypedInput<P>,
        protocol: &P,
        environment: &Environment,
        observer: Option<Observer<'_, P>>,
    ) -> (Self, Vec<Event<P>>)
    where
        P: 'static,
    {
        let before = || (self.state().cloned()).unwrap_or_else(|| protocol.initial(self.id));
        let mut surroundings = Surroundings {
            observer: observer.map(|observer| (observer, before())),
            id: self.id,
            protocol,
            environment,
            timers: TimersRunning::of(protocol, self.state()),
            durable: self.durable.clone(),
            events: Vec::new(),
        };
        let driver = self.driver.clone();
        let driver = surroundings.handle_input(driver, typed_input);
        let process = Self {
            id: self.id,
            driver,
            durable: surroundings.durable,
        };
        (process, surroundings.events)
    }
}

struct Surroundings<'a, P: Protocol> {
    /// A callback to invoke after each step, and a copy of the process's state from before the
    /// step.
    observer: Option<(Observer<'a, P>, P::State)>,
    id: ProcessId,
    protocol: &'a P,
    environment: &'a Environment,
    timers: TimersRunning<P>,
    durable: P::Durable,
    events: Vec<Event<P>>,
}

impl<P: Protocol + 'static> Surroundings<'_, P> {
    fn handle_input(
        &mut self,
        driver: Option<Driver<P>>,
        typed_input: TypedInput<P>,
    ) -> Option<Driver<P>> {
        let (protocol, id) = (self.protocol, self.id);
        let is_up = "something other than a start happens to a live process";
        let mut driver = match typed_input {
            TypedInput::Start => Driver::start(protocol, id, self.durable.clone(), self),
            TypedInput::Crash => {
                for record in driver.iter().flat_map(Driver::pending) {
                    self.events.push(Event::Lost(id, record.clone()));
                }
                return None;
            }
            TypedInput::Flush => {
                let mut driver = driver.expect(is_up);
                driver.durable(protocol, id, 1, self);
                driver
            }
            TypedInput::Receive(envelope) => {
                let (from, message) = (envelope.from, envelope.message.clone());
                self.input(driver.expect(is_up), Input::Receive { from, message })
            }
            TypedInput::Timeout(timer) => {
                let timer = P::Timer::clone(&timer);
                self.input(driver.expect(is_up), Input::Timeout(timer))
            }
            TypedInput::Submit(request) => {
                let request = P::Request::clone(&request);
                self.input(driver.expect(is_up), Input::Submit(request))
            }
        };
        if self.environment.disk == Disk::Atomic {
            driver.all_durable(protocol, id, self);
        }
        Some(driver)
    }

    fn input(&mut self, mut driver: Driver<P>, input: Input<P>) -> Driver<P> {
        driver.step(self.protocol, self.id, input, self);
        driver
    }
}

impl<P: Protocol + 'static> Outside<P> for Surroundings<'_, P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        let from = self.id;
        let envelope = Envelope { from, to, message };
        self.events.push(Event::Sent(envelope, true));
    }

    fn emit(&mut self, output: P::Output) {
        self.events.push(Event::Told(self.id, output));
    }

    /// Does nothing, because the model derives the timers from the state.
    fn set_timer(&mut self, _: P::Timer) {}

    fn cancel_timer(&mut self, _: P::Timer) {}

    fn record_durable(&mut self, record: RecordOf<P>) {
        self.durable.apply(&record);
        assert_eq!(
            rewritten::<P>(&self.durable),
            self.durable,
            "what is on a disk, and what it would be if it were written anew"
        );
        self.events.push(Event::Durable(self.id, record));
    }

    fn looks(&self) -> bool {
        true
    }

    fn look(&mut self, input: &Input<P>, state: &P::State, effects: &[Effect<P>]) {
        self.timers
            .assert_after(self.protocol, input, state, effects);
        if let Some((observer, before)) = &mut self.observer {
            observer(&ProtocolStep {
                process: self.id,
                before,
                input,
                effects,
                after: state,
            });
            before.clone_from(state);
        }
        for effect in effects {
            let (record, forced) = match effect {
                Effect::Persist(record) => (record.clone(), true),
                Effect::Append(record) => (record.clone(), false),
                _ => continue,
            };
            self.events.push(Event::Wrote(self.id, record, forced));
        }
    }

    /// `queue` holds the effects that wait for a disk flush. Returns false if `effect` is a
    /// redundant copy that should not be added:
    ///
    /// * An output is redundant if an equal output is queued.
    /// * On a network that duplicates messages, a message is redundant if an equal one is queued.
    /// * On other networks, a message is redundant if `copies_max` copies wait for the same flush.
    ///   Copies that wait for an earlier flush do not count, because they may be delivered before
    ///   the new copy is sent.
    fn admits(&mut self, queue: &HoldBack<P>, effect: &Effect<P>) -> bool {
        match effect {
            Effect::Send { to, message } if self.environment.network != NetworkKind::Set => {
                let is_equal = |release: &&Release<P>| {
                    matches!(release, Release::Send { to: other, message: waiting }
                        if other == to && waiting == message)
                };
                let forced = queue.pending().filter(|pending| pending.forced);
                forced.last().is_none_or(|pending| {
                    let waiting = pending.releases.iter().filter(is_equal).count();
                    waiting < usize::from(self.environment.copies_max)
                })
            }
            _ => !queue.has_copy(effect),
        }
    }
}

/// The contents of a disk after compaction, rebuilt from the minimal list of records.
fn rewritten<P: Protocol>(durable: &P::Durable) -> P::Durable {
    let mut rewritten = P::Durable::default();
    for record in durable.records() {
        rewritten.apply(&record);
    }
    rewritten
}

/// The search discards messages that can no longer have any effect. To decide whether to discard a
/// message, a model may read only these parts of a process. Unflushed disk records, and the effects
/// that wait for them, must not affect the decision.
#[derive_where(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Knowledge<'a, P: Protocol> {
    /// The state of the process; `None` if it is down.
    pub state: Option<&'a P::State>,
    /// The contents of the process's disk.
    pub durable: &'a P::Durable,
}

impl<P: Protocol> Process<P> {
    /// The state of the process and the contents of its disk.
    pub(crate) fn knowledge(&self) -> Knowledge<'_, P> {
        Knowledge {
            state: self.state(),
            durable: &self.durable,
        }
    }
}
