//! Builds the actor model of a user's own [`Protocol`].

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use quorate::protocol::{ClockAssumptions, ProcessId, Protocol, ValueChecks};
use quorate_checker::{CheckableActor, ModelCheck, TimerBounds};
use stateright::actor::{ActorModel, Envelope, LossyNetwork, Network};

use crate::adapter::{DefaultTimeouts, Message, MessageOf, Node, envelopes, names};
use crate::assertions::{Assertions, Observations, Step, WithObservations};
use crate::clients::ClientModel;
use crate::faults::LostWrites;

/// The history of a [`ProtocolModel`]: every output so far, with the process that emitted it. A
/// crash does not erase it. It dereferences to the set.
pub type Outputs<P> = WithObservations<BTreeSet<(ProcessId, <P as Protocol>::Output)>>;

/// A Stateright actor model of any [`Protocol`], with one actor for each process.
///
/// The network loses, duplicates and reorders messages and requests. Processes crash and restart
/// any number of times, and one is down at a time. A crash loses the writes that are not synced
/// yet, as [`LostWrites::Lazy`] describes. [`LostWrites::add_to`] selects another kind, or
/// [`ClientModel::lost_writes`] with clients. Timers have the durations that a `Deployment` uses by
/// default.
///
/// If the protocol has [clock assumptions](Protocol::clock_assumptions), the check relies on them,
/// and needs [`partial_synchrony`](ModelCheck::partial_synchrony).
///
/// The check fails if a record or a message does not survive the [codec](quorate::codec).
/// `docs/your-own/tutorial.md` checks a complete protocol.
///
/// ```
/// use quorate::protocol::ProcessId;
/// use quorate::two_phase_commit::{Output, Request, State, TwoPhaseCommit};
/// use quorate_actors::ProtocolModel;
///
/// ProtocolModel::new(TwoPhaseCommit::new(1).unwrap())
///     .request(ProcessId(0), Request::Begin)
///     // Without `admitting` and `bound`, the coordinator would have infinitely many states.
///     .admitting(|state, _| matches!(state, State::Coordinator(it) if it.begun == 0))
///     .check()
///     .sometimes("a transaction begins", |_, outputs| {
///         outputs.iter().any(|(_, output)| matches!(output, Output::Begun(_)))
///     })
///     .partial_synchrony()
///     .bound(|state| !matches!(state, State::Coordinator(it) if it.epoch > 2))
///     .assert_properties();
/// ```
#[derive(Clone, Debug)]
#[must_use = "call `check` to add properties"]
pub struct ProtocolModel<P: Protocol> {
    protocol: P,
    pub(crate) requests: Vec<(ProcessId, P::Request)>,
    admits: fn(&P::State, &P::Request) -> bool,
    assertions: Assertions<P>,
    pub(crate) has_atomic_disks: bool,
}

impl<P> ProtocolModel<P>
where
    P: Protocol<State: Send + Sync, Durable: Sync>,
    P: Clone + Debug + RefUnwindSafe + Send + Sync + 'static,
{
    /// A model without requests.
    pub fn new(protocol: P) -> Self {
        Self {
            protocol,
            requests: Vec::new(),
            admits: |_, _| true,
            assertions: Assertions::new(),
            has_atomic_disks: false,
        }
    }

    /// Lets the client send `request` to a process. It may arrive any number of times, or never.
    ///
    /// # Panics
    ///
    /// If the protocol has no such process.
    #[track_caller]
    pub fn request(mut self, to: ProcessId, request: P::Request) -> Self {
        self.assert_process(to);
        self.requests.push((to, request));
        self
    }

    #[track_caller]
    pub(crate) fn assert_process(&self, process: ProcessId) {
        let count = self.protocol.processes();
        assert!(
            process.index() < count,
            "there is no process {}: the protocol has {count} processes, numbered from 0",
            process.0
        );
    }

    /// Makes a process ignore a request unless `admits(state, request)` is true. Use this if each
    /// repetition of a request leads to a new state, because the search would never end. The
    /// [recipes](crate::recipes#a-search-that-ends) have an example.
    pub fn admitting(mut self, admits: fn(&P::State, &P::Request) -> bool) -> Self {
        self.admits = admits;
        self
    }

    /// Adds the safety property that `holds` is true for every call of [`Protocol::step`]. Such an
    /// assertion says what a message or an output implies, so it fails at the step that has a bug.
    pub fn asserting(
        mut self,
        name: &'static str,
        holds: impl Fn(&Step<'_, P>) -> bool + RefUnwindSafe + Send + Sync + 'static,
    ) -> Self {
        self.assertions = self.assertions.assert(name, holds);
        self
    }

    /// Assumes that every write is durable at once. **A forgotten sync then goes unnoticed.**
    ///
    /// Symmetry, `spent` and Stateright's own checker need such disks, so use them for a second,
    /// larger check.
    pub fn atomic_disks(mut self) -> Self {
        self.has_atomic_disks = true;
        self
    }

    /// Returns the checker's builder for this model, which adds the properties. Their history is
    /// [`Outputs`].
    pub fn check(self) -> ModelCheck<ActorModel<Node<P>, (), Outputs<P>>> {
        let nodes = self.nodes();
        let names = names(&nodes);
        let requests = envelopes(&nodes, self.requests.iter().cloned());
        let model = ActorModel::new((), Outputs::<P>::default())
            .actors(nodes)
            .init_network(Network::new_unordered_duplicating(requests))
            .lossy_network(LossyNetwork::Yes)
            .max_crashes(1)
            .record_msg_out(record_output::<P>);
        let check = ModelCheck::erased(model).actor_names(names);
        let check = self.add_declarations(check, Outputs::<P>::observations);
        if self.has_atomic_disks {
            return check;
        }
        check.with_disks(LostWrites::Lazy.disks())
    }

    /// Continues with clients, which wait for their responses. `answers(request, output)` says
    /// whether an output is the response to a request, as for a `Deployment`. [`ClientModel`] has an
    /// example, with linearizability.
    pub fn with_clients(self, answers: fn(&P::Request, &P::Output) -> bool) -> ClientModel<P> {
        ClientModel::new(self, answers)
    }

    pub(crate) fn nodes(&self) -> Vec<Node<P>> {
        let timeouts = DefaultTimeouts::of(&self.protocol);
        let mut nodes = Node::all(&self.protocol, self.admits, timeouts);
        for node in &mut nodes {
            node.checks = ValueChecks::of_protocol();
        }
        self.assertions.attach(&mut nodes);
        nodes
    }

    /// Adds the assertions and the clock assumptions.
    pub(crate) fn add_declarations<A, H>(
        &self,
        check: ModelCheck<ActorModel<A, (), H>>,
        observations: fn(&H) -> &Observations,
    ) -> ModelCheck<ActorModel<A, (), H>>
    where
        A: CheckableActor<Timer = P::Timer>,
        H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        let check = self.assertions.add_to(check, observations);
        match self.protocol.clock_assumptions() {
            Some(assumptions) => check.with_timer_bounds(timer_bounds(assumptions)),
            None => check,
        }
    }
}

fn timer_bounds<T: 'static>(assumptions: ClockAssumptions<T>) -> TimerBounds<T> {
    let early = assumptions.clone();
    TimerBounds {
        drift: assumptions.drift(),
        never_early: vec![Arc::new(move |timer| early.is_never_early(timer))],
        never_late: vec![Arc::new(move |timer| assumptions.is_never_late(timer))],
    }
}

fn record_output<P: Protocol>(
    _: &(),
    outputs: &Outputs<P>,
    envelope: Envelope<&MessageOf<P>>,
) -> Option<Outputs<P>> {
    let output = match envelope.msg {
        Message::Output(output) => output,
        Message::Observation(observation) => return Some(outputs.with_observation(*observation)),
        Message::Peer(_) | Message::Request(_) => return None,
    };
    let process = ProcessId(usize::from(envelope.src) as u16);
    let mut next = outputs.clone();
    next.insert((process, output.clone()));
    Some(next)
}
