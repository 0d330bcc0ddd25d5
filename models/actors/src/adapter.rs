//! Turns any Quorate [`Protocol`] into a Stateright [`Actor`].
//!
//! Each input goes through [`Driver`], as it does on a real node. The adapter assumes:
//!
//! * **Disks are atomic.** A step completes its disk writes and then sends its messages, with no
//!   crash in between. Only the disk survives a crash. `--lost-writes` lifts this assumption.
//! * **A restart reads a checkpoint.** The adapter rebuilds the disk from `DiskState::records`, and
//!   fails unless the result equals the disk. A restart without a checkpoint is thus covered too.
//! * **Process `i` is actor `i`.** The client is not an actor. With `n` processes, its id is `n`.
//! * **Requests are messages** in the initial network, so they can be lost, delayed and repeated.
//! * **Timeouts are those of real nodes**, from [`quorate::timing`], but do not grow under load.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::panic::{AssertUnwindSafe, RefUnwindSafe};
use std::sync::Arc;

use quorate::protocol::{
    DiskState, Driver, Effect, EffectList, Effects, HoldBack, Input, Outside, ProcessId, Protocol,
    RecordOf, ValueChecks,
};
use quorate::timing::{Durations, Timeouts, checked_durations};
use serde::{Deserialize, Serialize};
use stateright::actor::{Actor, Envelope, Id, Out};

use crate::assertions::{Assertions, HAS_RECORDS, Observation, REBUILDS, Step, Violation};

pub(crate) mod code;
pub(crate) mod disk;
mod symmetry;

pub use code::Code;
use code::{Bug, Stepped};
pub use symmetry::renamed;

/// A message in the actor model: a protocol message, a client request or an output.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Message<M, R, O> {
    /// A message from one process to another.
    Peer(M),
    /// A request from the client.
    #[serde(untagged)]
    Request(R),
    /// An output for the client.
    #[serde(untagged)]
    Output(O),
    /// A report to the history, for example that a step has violated an [assertion](crate::assertions).
    #[serde(untagged, skip)]
    Observation(Observation),
}

/// The [`Message`] of a protocol.
pub type MessageOf<P> =
    Message<<P as Protocol>::Message, <P as Protocol>::Request, <P as Protocol>::Output>;

/// A Stateright actor that runs one process of protocol `P`.
#[derive(Clone, Debug)]
pub struct Node<P: Protocol> {
    pub(crate) protocol: P,
    me: ProcessId,
    admits: fn(&P::State, &P::Request) -> bool,
    timeouts: Arc<dyn Settings<P>>,
    /// The injected bug, which has no effect unless the user selects a mutant.
    bug: Bug<P>,
    /// Set if records and messages pass through the codec, as they do in a `Deployment`.
    pub(crate) checks: Option<ValueChecks<P>>,
    pub(crate) assertions: Assertions<P>,
    /// The disk until the process has written to it.
    first_disk: Option<P::Durable>,
}

trait Settings<P: Protocol>:
    Timeouts<P::State, P::Timer> + Debug + RefUnwindSafe + Send + Sync
{
}

impl<P: Protocol, T> Settings<P> for T where
    T: Timeouts<P::State, P::Timer> + Debug + RefUnwindSafe + Send + Sync
{
}

/// The timeouts that a protocol has by default in a `Deployment`.
pub struct DefaultTimeouts<P>(AssertUnwindSafe<P>);

impl<P: Protocol + Clone> DefaultTimeouts<P> {
    /// Uses [`Protocol::default_timeout`].
    pub fn of(protocol: &P) -> Self {
        Self(AssertUnwindSafe(protocol.clone()))
    }
}

impl<P: Protocol> Timeouts<P::State, P::Timer> for DefaultTimeouts<P> {
    fn range(&self, state: &P::State, timer: &P::Timer) -> Durations {
        checked_durations(&*self.0, state, timer)
    }
}

impl<P> Debug for DefaultTimeouts<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DefaultTimeouts")
    }
}

pub(crate) fn client(protocol: &impl Protocol) -> Id {
    Id::from(protocol.processes())
}

/// The names of the processes and of the client.
pub fn names<P: Protocol + Clone>(nodes: &[Node<P>]) -> Vec<String> {
    nodes
        .iter()
        .map(Node::name)
        .chain(["client".to_owned()])
        .collect()
}

/// Turns each `(process, request)` pair into a message from the client to that process.
pub fn envelopes<P: Protocol>(
    nodes: &[Node<P>],
    requests: impl Iterator<Item = (ProcessId, P::Request)>,
) -> Vec<Envelope<MessageOf<P>>> {
    let envelopes = requests.map(|(to, request)| Envelope {
        src: Id::from(nodes.len()),
        dst: Id::from(to.index()),
        msg: Message::Request(request),
    });
    envelopes.collect()
}

impl<P: Protocol + Clone> Node<P> {
    /// Creates one actor for each process.
    ///
    /// A process ignores a client request unless `admits(state, request)` is true. Use `admits` to
    /// keep the state space finite: the network may deliver a request any number of times, and each
    /// delivery could otherwise lead to a new state.
    pub fn all(
        protocol: &P,
        admits: fn(&P::State, &P::Request) -> bool,
        timeouts: impl Timeouts<P::State, P::Timer> + Debug + RefUnwindSafe + Send + Sync + 'static,
    ) -> Vec<Self> {
        let timeouts: Arc<dyn Settings<P>> = Arc::new(timeouts);
        let node = |me| Self {
            protocol: protocol.clone(),
            me,
            admits,
            timeouts: Arc::clone(&timeouts),
            bug: Bug::none(),
            checks: None,
            assertions: Assertions::new(),
            first_disk: None,
        };
        (0..)
            .map(ProcessId)
            .take(protocol.processes())
            .map(node)
            .collect()
    }

    /// Lets the process begin with the disk of an earlier run, in place of an empty one.
    #[doc(hidden)]
    pub fn starting_from(mut self, disk: P::Durable) -> Self {
        self.first_disk = Some(disk);
        self
    }

    /// Runs one step of the process. The step's disk writes become durable immediately.
    fn step(
        &self,
        before: &P::State,
        state: P::State,
        input: Input<P>,
        out: &mut Out<Self>,
    ) -> Stepped<P> {
        let Self { protocol, me, .. } = self;
        // Stateright passes the disk's contents to an actor only at start-up. In other steps,
        // recompute the contents from `state`.
        let mut disk = match &input {
            Input::Start(recovered) => recovered.clone(),
            _ => protocol.durable(&state),
        };
        let mut driver = Driver {
            state,
            hold_back: HoldBack::new(),
        };
        let mut commands = self.commands(before, &mut disk, out);
        driver.step(protocol, *me, input, &mut commands);
        driver.all_durable(protocol, *me, &mut commands);
        protocol.assert_consistent(&driver.state);
        self.check_disk(commands.disk, &driver.state, commands.out);
        commands.finish(driver.state)
    }

    fn handle(&self, state: &mut Cow<P::State>, input: Input<P>, out: &mut Out<Self>) {
        let before: &P::State = state;
        let stepped = self
            .bug
            .around(before, input, &*self.timeouts, |state, input| {
                self.step(before, state, input, out)
            });
        Self::apply(stepped, state, out);
    }

    /// The first input of a process whose disk has `saved`.
    fn start(&self, saved: &Option<P::Durable>, out: &mut Out<Self>) -> Input<P> {
        let saved = saved.as_ref().or(self.first_disk.as_ref());
        let recovered = saved.map(|disk| self.read_checkpoint(disk, out));
        let mut recovered = recovered.unwrap_or_default();
        if let Some(rewrite) = self.bug.recovered {
            rewrite(self.me, &mut recovered);
        }
        Input::Start(recovered)
    }

    /// What a node reads at a restart, once its store has replaced its log by a checkpoint.
    fn read_checkpoint(&self, disk: &P::Durable, out: &mut Out<Self>) -> P::Durable {
        let mut records = disk.records();
        (self.bug.checkpoint)(&mut records);
        let mut recovered = P::Durable::default();
        for record in &records {
            self.check_record(record);
            recovered.apply(record);
        }
        if !self.assertions.contains(REBUILDS) {
            assert_eq!(recovered, *disk, "a checkpoint does not rebuild the disk");
        } else if recovered != *disk {
            let description = format!(
                "restarts from a checkpoint with the records {records:?}.\nThey give \
                 {recovered:?}, but the disk has {disk:?}."
            );
            self.report(REBUILDS, &description, out);
        }
        recovered
    }

    /// Once all writes are durable, the disk has what the process takes to be durable.
    fn check_disk(&self, disk: &P::Durable, state: &P::State, out: &mut Out<Self>) {
        let expected = self.protocol.durable(state);
        if !self.assertions.contains(HAS_RECORDS) && !self.bug.disk_may_diverge {
            assert_eq!(*disk, expected, "a record is missing");
        } else if self.assertions.contains(HAS_RECORDS) && *disk != expected {
            let description = format!(
                "has no record left to sync.\nIts disk has {disk:?}, but it takes \
                 {expected:?} to be durable."
            );
            self.report(HAS_RECORDS, &description, out);
        }
    }

    /// `description` continues the process's name.
    fn report(&self, assertion: &'static str, description: &str, out: &mut Out<Self>) {
        let violation = Violation::new(assertion, format!("{} {description}", self.name()));
        let observation = Message::Observation(Observation::Violated(violation));
        out.send(client(&self.protocol), observation);
    }

    fn check_record(&self, record: &RecordOf<P>) {
        if let Some(checks) = &self.checks
            && let Err(error) = (checks.record)(record)
        {
            panic!("the record {record:?} cannot be stored: {error}");
        }
    }

    /// A node does not encode the messages that its process sends to itself.
    fn check_message(&self, to: ProcessId, message: &P::Message) {
        if let Some(checks) = &self.checks
            && to != self.me
            && let Err(error) = (checks.message)(message)
        {
            panic!("the message {message:?} cannot be sent: {error}");
        }
    }

    /// Converts a message to an input. Returns `None` if the process ignores the message.
    fn input(&self, state: &P::State, src: Id, msg: MessageOf<P>) -> Option<Input<P>> {
        let from = ProcessId(usize::from(src) as u16);
        match msg {
            Message::Peer(message) => Some(Input::Receive { from, message }),
            Message::Request(request) if (self.admits)(state, &request) => {
                Some(Input::Submit(request))
            }
            Message::Request(_) | Message::Output(_) | Message::Observation(_) => None,
        }
    }

    fn commands<'a>(
        &'a self,
        before: &'a P::State,
        disk: &'a mut P::Durable,
        out: &'a mut Out<Self>,
    ) -> Commands<'a, P> {
        Commands {
            node: self,
            before: Cow::Borrowed(before),
            out,
            disk,
            timers: Vec::new(),
            drops_copies: false,
        }
    }

    /// Applies a step's result. Stateright takes `Cow::Owned` to mean that the state has changed,
    /// so `state` is assigned only if `next` differs from it.
    fn apply((next, timers): Stepped<P>, state: &mut Cow<P::State>, out: &mut Out<Self>) {
        for (timer, range) in timers {
            match range {
                Some(range) => out.set_timer(timer, *range.start()..*range.end()),
                None => out.cancel_timer(timer),
            }
        }
        if next != **state {
            *state = Cow::Owned(next);
        }
    }
}

impl<P: Protocol> Assertions<P> {
    /// Makes each of `nodes` report the assertions that its steps violate.
    pub fn attach(&self, nodes: &mut [Node<P>]) {
        for node in nodes {
            node.assertions = self.clone();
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
        let input = self.start(disk, out);
        self.handle(&mut state, input, out);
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
        if let Some(input) = self.input(state, src, msg) {
            self.handle(state, input, out);
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<P::State>, timer: &P::Timer, out: &mut Out<Self>) {
        self.handle(state, Input::Timeout(timer.clone()), out);
    }

    fn name(&self) -> String {
        self.protocol.name(self.me)
    }
}

/// Turns the protocol's effects into Stateright's commands.
struct Commands<'a, P: Protocol + Clone> {
    out: &'a mut Out<Node<P>>,
    node: &'a Node<P>,
    /// The state before the next call of `Protocol::step`. One input can cause several calls.
    before: Cow<'a, P::State>,
    disk: &'a mut P::Durable,
    /// The timers that the step sets (`true`) or cancels (`false`), in order.
    timers: Vec<(P::Timer, bool)>,
    /// Whether to drop an effect that already waits for the disk. Duplicate deliveries would
    /// otherwise fill the queue forever.
    drops_copies: bool,
}

impl<P: Protocol + Clone> Commands<'_, P> {
    /// Whether an assertion or a planted bug reads the states around each step.
    fn needs_states(&self) -> bool {
        !self.node.assertions.is_empty() || self.node.bug.effects.is_some()
    }

    fn finish(self, state: P::State) -> Stepped<P> {
        let timers = self.timers.iter().map(|(it, is_set)| {
            (
                it.clone(),
                is_set.then(|| self.node.timeouts.range(&state, it)),
            )
        });
        let timers = timers.collect();
        (state, timers)
    }
}

impl<P: Protocol + Clone> Outside<P> for Commands<'_, P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.node.check_message(to, &message);
        self.out.send(Id::from(to.index()), Message::Peer(message));
    }

    fn emit(&mut self, output: P::Output) {
        self.out
            .send(client(&self.node.protocol), Message::Output(output));
    }

    fn set_timer(&mut self, timer: P::Timer) {
        if !self
            .node
            .bug
            .forgotten
            .is_some_and(|forgets| forgets(&timer))
        {
            self.timers.push((timer, true));
        }
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.timers.push((timer, false));
    }

    fn record_durable(&mut self, record: RecordOf<P>) {
        self.node.check_record(&record);
        self.disk.apply(&record);
        self.out.save(self.disk.clone());
    }

    fn looks(&self) -> bool {
        self.drops_copies || self.needs_states()
    }

    fn rewrite(&mut self, after: &P::State, effects: &mut EffectList<P>) {
        if let Some(rewrite) = self.node.bug.effects {
            for effect in rewrite(&self.before, after, effects.take()) {
                effects.push(effect);
            }
        }
    }

    fn look(&mut self, input: &Input<P>, after: &P::State, effects: &[Effect<P>]) {
        if !self.needs_states() {
            return;
        }
        let step = Step::new(self.node.me, &*self.before, input, effects, after);
        let client = client(&self.node.protocol);
        let report = |it| self.out.send(client, Message::Observation(it));
        self.node
            .assertions
            .observe_step(&self.node.protocol, &step, report);
        // Only a report of durability leads to a further call, and copying a state takes long.
        let asks = |effect: &Effect<P>| matches!(effect, Effect::ReportDurable(_));
        if matches!(input, Input::Durable(_)) || effects.iter().any(asks) {
            self.before = Cow::Owned(after.clone());
        }
    }

    fn admits(&mut self, queue: &HoldBack<P>, effect: &Effect<P>) -> bool {
        !self.drops_copies || !queue.has_copy(effect)
    }
}

/// Omits the variant's name.
impl<M: Debug, R: Debug, O: Debug> Debug for Message<M, R, O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Peer(message) => message.fmt(f),
            Self::Request(request) => request.fmt(f),
            Self::Output(output) => output.fmt(f),
            Self::Observation(observation) => observation.fmt(f),
        }
    }
}
