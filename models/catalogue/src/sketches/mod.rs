//! Models of *sketches*: the simplified, one-page versions of protocols that textbooks give. Each
//! sketch is checked, flaws included, against the properties of the real protocol. The sketches are
//! not reference implementations.
//!
//! Each sketch is transcribed rule for rule. Where the textbook is ambiguous, both interpretations
//! are modelled. A remote method call becomes a request and a response, and the caller waits
//! without a timeout. Nothing is durable.
//!
//! The network delays and reorders messages, and duplicates those of Raft and Paxos. An instance may
//! allow some crashes.
//! Liveness assumes that messages arrive, and that crashed processes recover.
//!
//! * [`two_phase_commit`]: the coordinator calls the participants one at a time.
//! * [`raft`]: a vote is not tied to a term, and a received log replaces the node's own.
//! * `paxos`: an acceptor stores only one ballot, and a proposer may ignore accepted values.

use std::fmt::{self, Debug};
use std::hash::Hash;

use quorate::protocol::{Data, DiskState, Effects, Input, ProcessId, Protocol, with_timers};
use quorate_actors::adapter::{DefaultTimeouts, Node, envelopes, names};
use quorate_checker::ModelCheck;
use serde::{Deserialize, Serialize};
use stateright::actor::{ActorModel, ActorModelState, Network};

mod family;
pub mod instances;
pub mod names;
pub(crate) mod parameters;
pub(crate) mod paxos;
pub mod raft;
pub mod two_phase_commit;

pub(crate) use family::SketchesFamily;
use parameters::Parameters;

/// A simplified textbook protocol. Its processes have no disks: a crash erases their state.
pub(crate) trait Sketch: Copy + Send + Sync + 'static {
    /// The state of a process.
    type State: Clone + Debug + Eq + Hash + Send + Sync;
    /// An RPC request or response.
    type Message: Data;
    /// A timer of a process.
    type Timer: Data;
    /// A client's request to a process.
    type Request: Data;
    /// An output from a process to its clients.
    type Output: Data;

    /// The number of processes.
    fn processes(&self) -> u16;

    /// The process's display name.
    fn name(&self, process: ProcessId) -> String;

    /// The state in which process `me` boots. `start` is 1 for the first boot, 2 after the first
    /// restart, and so on. With `start == 0`, this is the state of a process that has not booted.
    fn initial(&self, me: ProcessId, start: u8) -> Self::State;

    /// Handles a message.
    fn receive(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        from: ProcessId,
        message: Self::Message,
        effects: &mut dyn Effects<Volatile<Self>>,
    );

    /// Handles a client's request.
    fn submit(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        request: Self::Request,
        effects: &mut dyn Effects<Volatile<Self>>,
    );

    /// Handles a timeout.
    fn timeout(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        timer: Self::Timer,
        effects: &mut dyn Effects<Volatile<Self>>,
    );

    /// The timers that are set in `state`.
    fn timers(&self, state: &Self::State) -> Vec<Self::Timer>;
}

/// Implements [`Protocol`] for a `Sketch`. A crash erases everything except the process's boot
/// count. A process can tag its RPCs with that count, and so ignore responses to calls that it made
/// before the crash.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Volatile<S>(pub S);

/// The state of a process that is up.
#[derive(Clone, Eq, Hash, PartialEq)]
pub(crate) struct Up<T> {
    /// The number of times that the process has booted.
    pub starts: u8,
    /// The protocol's own state (`Sketch::State`), which a crash erases.
    pub knows: T,
}

impl<T: Debug> Debug for Up<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.knows.fmt(f)
    }
}

/// Identifies an RPC among all RPCs that one process makes. The response echoes this id.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct CallId {
    /// The caller's boot count at the time of the call, starting at 1.
    pub start: u8,
    /// The call's sequence number. It begins again at 1 whenever the caller restarts.
    pub number: u8,
}

/// The record that a process writes to disk each time that it boots. It writes nothing else.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct Started;

/// The number of times that a process has booted.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Starts(pub u8);

impl DiskState for Starts {
    type Record = Started;

    fn apply(&mut self, _: &Started) {
        self.0 = self.0.saturating_add(1);
    }

    fn records(&self) -> Vec<Started> {
        vec![Started; usize::from(self.0)]
    }

    fn sums_up(_: &Started) -> bool {
        false
    }
}

impl<S: Sketch> Protocol for Volatile<S> {
    type State = Up<S::State>;
    type Message = S::Message;
    type Timer = S::Timer;
    type Durable = Starts;
    type Request = S::Request;
    type Output = S::Output;

    fn processes(&self) -> usize {
        self.0.processes().into()
    }

    fn name(&self, process: ProcessId) -> String {
        self.0.name(process)
    }

    fn initial(&self, me: ProcessId) -> Up<S::State> {
        Up {
            starts: 0,
            knows: self.0.initial(me, 0),
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut Up<S::State>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let timers = |state: &Up<S::State>| self.0.timers(&state.knows);
        with_timers(state, timers, input, effects, |state, input, effects| {
            let Up { starts, knows } = state;
            match input {
                Input::Start(Starts(earlier)) => {
                    *starts = earlier.saturating_add(1);
                    *knows = self.0.initial(me, *starts);
                    effects.persist(Started);
                }
                Input::Receive { from, message } => {
                    self.0.receive(me, knows, from, message, effects);
                }
                Input::Timeout(timer) => self.0.timeout(me, knows, timer, effects),
                Input::Submit(request) => self.0.submit(me, knows, request, effects),
                Input::Durable(_) => {}
            }
        });
    }

    fn timers(&self, state: &Up<S::State>) -> Vec<S::Timer> {
        self.0.timers(&state.knows)
    }

    fn durable(&self, state: &Up<S::State>) -> Starts {
        Starts(state.starts)
    }
}

type Model<S, H> = ActorModel<Node<Volatile<S>>, Parameters, H>;
type Actors<S, H> = ActorModelState<Node<Volatile<S>>, H>;

/// The traits that a history needs.
trait History: Clone + Debug + Default + Hash + PartialEq + Send + Sync + 'static {}

impl<H: Clone + Debug + Default + Hash + PartialEq + Send + Sync + 'static> History for H {}

/// Builds the actors, their network and their faults. See [`Node::all`] for `admits`.
fn model<S: Sketch, H: History>(
    parameters: &Parameters,
    sketch: S,
    requests: Vec<(ProcessId, S::Request)>,
    admits: fn(&Up<S::State>, &S::Request) -> bool,
) -> Model<S, H> {
    let protocol = Volatile(sketch);
    let nodes = Node::all(&protocol, admits, DefaultTimeouts::of(&protocol));
    let network = Network::new_unordered_duplicating(envelopes(&nodes, requests.into_iter()));
    ActorModel::new(parameters.clone(), H::default())
        .actors(nodes)
        .init_network(network)
        .max_crashes(usize::from(parameters.crashes > 0))
        .within_boundary(has_few_restarts)
}

fn has_few_restarts<S: Sketch, H>(parameters: &Parameters, actors: &Actors<S, H>) -> bool {
    let restarts = actors
        .actor_states
        .iter()
        .map(|it| usize::from(it.starts - 1));
    restarts.sum::<usize>() <= parameters.crashes.into()
}

/// Begins the check of `model`.
fn named<S: Sketch, H: History>(model: Model<S, H>) -> ModelCheck<Model<S, H>> {
    let names = names(&model.actors);
    ModelCheck::erased(model)
        .actor_names(names)
        .ignore_network()
}

/// Marks the properties that the instance violates.
fn expecting<S: Sketch, H: History>(
    mut check: ModelCheck<Model<S, H>>,
    parameters: &Parameters,
) -> ModelCheck<Model<S, H>> {
    for name in &parameters.breaks {
        if check.has_property(name) {
            check = check.expected_to_fail(name);
        }
    }
    check
}
