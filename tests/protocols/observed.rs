//! The library's in-memory cluster with an observer, which records each step and checks its timers
//! and records against the state.

use std::cell::{Ref, RefCell};
use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};

use quorate::cluster::{Cluster, Envelope};
use quorate::protocol::{
    DiskState, Effect, EffectList, Effects, Input, ProcessId, Protocol, RecordOf, TimerKind,
};

/// One step of a process.
pub struct Transition<P: Protocol> {
    pub before: P::State,
    pub after: P::State,
    pub effects: Vec<Effect<Observer<P>>>,
}

/// Wraps one protocol per process. A disk lists all records that have ever become durable.
pub struct Observer<P: Protocol>(Vec<RefCell<Process<P>>>);

struct Process<P: Protocol> {
    protocol: P,
    /// Includes the steps before a crash.
    transitions: Vec<Transition<P>>,
    /// The timers that effects have set.
    timers: BTreeSet<P::Timer>,
    /// The disk at the last start, with all records that were written since.
    written: P::Durable,
    /// Contents that a test has put on the disk, and the number of records that they replace.
    planted: (P::Durable, usize),
}

/// The contents of `disk` after these records.
pub fn fold<D: DiskState>(mut disk: D, records: &[D::Record]) -> D {
    records.iter().for_each(|record| disk.apply(record));
    disk
}

impl<P: Protocol> Process<P> {
    fn read(&self, log: &[RecordOf<P>]) -> P::Durable {
        let (contents, replaced) = self.planted.clone();
        fold(contents, &log[replaced..])
    }

    fn observe_input(&mut self, input: Input<Observer<P>>) -> Input<P> {
        match input {
            Input::Start(log) => {
                self.timers.clear();
                self.written = self.read(&log);
                Input::Start(self.written.clone())
            }
            Input::Timeout(timer) => {
                assert!(self.timers.remove(&timer), "{timer:?} is not set");
                Input::Timeout(timer)
            }
            Input::Receive { from, message } => Input::Receive { from, message },
            Input::Submit(request) => Input::Submit(request),
            Input::Durable(position) => Input::Durable(position),
        }
    }

    fn observe_effect(&mut self, effect: Effect<P>) -> Effect<Observer<P>> {
        match &effect {
            Effect::Persist(record) | Effect::Append(record) => self.written.apply(record),
            Effect::SetTimer(timer) => drop(self.timers.insert(timer.clone())),
            Effect::CancelTimer(timer) => drop(self.timers.remove(timer)),
            _ => {}
        }
        match effect {
            Effect::Persist(record) => Effect::Persist(record),
            Effect::Append(record) => Effect::Append(record),
            Effect::ReportDurable(position) => Effect::ReportDurable(position),
            Effect::Send { to, message } => Effect::Send { to, message },
            Effect::Emit(output) => Effect::Emit(output),
            Effect::SetTimer(timer) => Effect::SetTimer(timer),
            Effect::CancelTimer(timer) => Effect::CancelTimer(timer),
        }
    }
}

impl<P: Protocol> Observer<P> {
    /// The protocol of a process.
    pub fn of(&self, id: ProcessId) -> Ref<'_, P> {
        Ref::map(self.0[id.index()].borrow(), |process| &process.protocol)
    }
}

impl<P: Protocol> Protocol for Observer<P> {
    type State = P::State;
    type Message = P::Message;
    type Timer = P::Timer;
    type Durable = Vec<RecordOf<P>>;
    type Request = P::Request;
    type Output = P::Output;

    fn step(
        &self,
        me: ProcessId,
        state: &mut P::State,
        input: Input<Self>,
        driver: &mut dyn Effects<Self>,
    ) {
        let mut process = self.0[me.index()].borrow_mut();
        let (before, mut list) = (state.clone(), EffectList::new());
        let input = process.observe_input(input);
        process.protocol.step(me, state, input, &mut list);
        let effects: Vec<_> = list.drain().map(|it| process.observe_effect(it)).collect();
        let timers = BTreeSet::from_iter(process.protocol.timers(state));
        assert_eq!(process.timers, timers, "the timers differ from the state");
        let durable = process.protocol.durable(state);
        assert_eq!(process.written, durable, "the disk differs from the state");
        effects.iter().for_each(|it| driver.push(it.clone()));
        process.transitions.push(Transition {
            before,
            after: state.clone(),
            effects,
        });
    }

    fn processes(&self) -> usize {
        self.0.len()
    }
    fn name(&self, id: ProcessId) -> String {
        self.of(id).name(id)
    }
    fn initial(&self, me: ProcessId) -> P::State {
        self.of(me).initial(me)
    }
    fn timers(&self, state: &P::State) -> Vec<P::Timer> {
        self.of(ProcessId(0)).timers(state)
    }
    fn timer_kind(&self, state: &P::State, timer: &P::Timer) -> TimerKind {
        self.of(ProcessId(0)).timer_kind(state, timer)
    }
    fn durable(&self, state: &P::State) -> Self::Durable {
        self.of(ProcessId(0)).durable(state).records()
    }
}

/// A cluster, with queries about its history.
pub struct Observed<P: Protocol>(Cluster<Observer<P>>);

impl<P: Protocol> Deref for Observed<P> {
    type Target = Cluster<Observer<P>>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<P: Protocol> DerefMut for Observed<P> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl<P: Protocol> Observed<P> {
    /// Starts each process with its own protocol and disk. Only their limits may differ.
    pub fn each(protocols: Vec<P>, disks: Vec<P::Durable>) -> Self {
        assert_eq!(protocols.len(), disks.len());
        let process = |(protocol, disk)| Process {
            protocol,
            transitions: Vec::new(),
            timers: BTreeSet::new(),
            written: P::Durable::default(),
            planted: (disk, 0),
        };
        let processes = protocols.into_iter().zip(disks).map(process);
        let observer = Observer(processes.map(RefCell::new).collect());
        Self(Cluster::new(observer, 0))
    }

    fn process(&self, id: ProcessId) -> &RefCell<Process<P>> {
        &self.protocol().0[id.index()]
    }

    /// Panics if the process is down, where the library's cluster would ignore the input.
    pub fn input(&mut self, to: ProcessId, input: Input<P>) {
        assert!(self.is_up(to), "{to:?} is down");
        match input {
            Input::Receive { from, message } => self.0.deliver(Envelope { from, to, message }),
            Input::Timeout(timer) => self.0.expire(to, timer),
            Input::Submit(request) => self.0.submit(to, request),
            Input::Start(_) | Input::Durable(_) => panic!("only the driver may give {input:?}"),
        }
    }

    /// Crashes a process, and leaves only these records for its next start.
    pub fn replace_disk(&mut self, id: ProcessId, records: &[RecordOf<P>]) {
        self.crash(id);
        let contents = fold(P::Durable::default(), records);
        self.process(id).borrow_mut().planted = (contents, self.disk(id).len());
    }

    pub fn is_up(&self, id: ProcessId) -> bool {
        self.driver(id).is_some()
    }

    /// The contents that a restart would find on the disk.
    pub fn durable(&self, id: ProcessId) -> P::Durable {
        self.process(id).borrow().read(self.disk(id))
    }

    /// The number of records that are not durable yet.
    pub fn pending(&self, id: ProcessId) -> usize {
        self.driver(id).map_or(0, |driver| driver.hold_back.len())
    }

    pub fn transitions(&self, id: ProcessId) -> Ref<'_, [Transition<P>]> {
        Ref::map(self.process(id).borrow(), |it| &it.transitions[..])
    }

    /// The effects of a process's steps, starting at the step with the index `first`.
    pub fn effects(&self, id: ProcessId, first: usize) -> Vec<Effect<Observer<P>>> {
        let steps = &self.transitions(id)[first..];
        steps.iter().flat_map(|it| it.effects.clone()).collect()
    }

    /// Every record that a process has written, and whether it was forced.
    pub fn written(&self, id: ProcessId) -> Vec<(RecordOf<P>, bool)> {
        let record = |effect| match effect {
            Effect::<Observer<P>>::Persist(record) => Some((record, true)),
            Effect::Append(record) => Some((record, false)),
            _ => None,
        };
        self.effects(id, 0).into_iter().filter_map(record).collect()
    }

    /// The released outputs of a process.
    pub fn outputs_of(&self, id: ProcessId) -> Vec<P::Output> {
        let own = self.outputs.iter().filter(|(process, _)| *process == id);
        own.map(|(_, output)| output.clone()).collect()
    }

    /// The messages in flight from one process to another, oldest first.
    pub fn in_flight(&self, from: ProcessId, to: ProcessId) -> Vec<P::Message> {
        let all = self.in_flight.iter();
        let link = all.filter(|it| (it.from, it.to) == (from, to));
        link.map(|it| it.message.clone()).collect()
    }
}
