//! Builds the actor model of a user's protocol with clients.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use derive_where::derive_where;
use itertools::Itertools;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::words::words;
use quorate_checker::{Liveness, ModelCheck, Running};
use stateright::actor::{Actor, ActorModel, Envelope, Id, LossyNetwork, Network};
use stateright::semantics::SequentialSpec;

use super::calls::Calls;
use super::linearizability::{Blame, blame, is_linearizable};
use super::member::{Member, Request, State};
use super::remote::{Remote, Retry, Script};
use super::site::Site;
use crate::ProtocolModel;
use crate::adapter::Message;
use crate::faults::LostWrites;
use crate::settings::CLIENT_RETRY;

const LINEARIZABLE: &str = "linearizable";
const COMPLETES: &str = "all operations complete";
const RESPONDS: &str = "every operation gets its response";

type Unphased<P> = ModelCheck<ActorModel<Member<Remote<P>>, (), Calls<P>>>;
type AddProperty<P> = Box<dyn FnOnce(Unphased<P>) -> Unphased<P>>;

/// A [`ProtocolModel`] with clients, which [`ProtocolModel::with_clients`] returns.
///
/// A client has a script of requests. It sends one at a time, and repeats it until it is answered.
/// Requests and responses are lost, duplicated and delayed like any other message, so **a copy of a
/// request can arrive after the client's later requests.**
///
/// As in a `Deployment`, an output answers the pending requests of the process that emits it, and a
/// crash erases those. A process that cannot answer a request must forward it. Give each request an
/// id that messages and outputs repeat, so that a late message cannot answer a later request.
///
/// Many bugs need operations that overlap, and therefore two clients. Begin with three or four
/// operations. If the search is slow, `safety_only_before_stabilisation` often saves most of its time.
///
/// A [`ProtocolModel::request`] belongs to no client, so it is not part of the history. Use it only
/// for a request that does not change the specification's state, such as a reconfiguration.
///
/// This register ignores a repeated write. `examples/chain/` is a replicated one.
///
/// ```
/// use quorate::protocol::{Effects, Input, ProcessId, Protocol};
/// use quorate_actors::{ProtocolModel, clients};
/// use stateright::semantics::register::{Register, RegisterOp, RegisterRet};
///
/// /// A request is a number to write, or 0 to read. The output is the request and the value.
/// #[derive(Clone, Debug)]
/// struct Store;
///
/// impl Protocol for Store {
///     type State = Vec<u8>;
///     type Durable = Vec<u8>;
///     type Request = u8;
///     type Output = (u8, u8);
///     type Message = ();
///     type Timer = ();
///
///     fn step(&self, _: ProcessId, log: &mut Vec<u8>, input: Input<Self>, fx: &mut dyn Effects<Self>) {
///         match input {
///             Input::Start(disk) => *log = disk,
///             Input::Submit(request) => {
///                 if request != 0 && !log.contains(&request) {
///                     log.push(request);
///                     fx.persist(request);
///                 }
///                 fx.emit((request, log.last().copied().unwrap_or(0)));
///             }
///             _ => {}
///         }
///     }
/// #   fn processes(&self) -> usize { 1 }
/// #   fn name(&self, _: ProcessId) -> String { "store".into() }
/// #   fn initial(&self, _: ProcessId) -> Vec<u8> { Vec::new() }
/// #   fn timers(&self, _: &Vec<u8>) -> Vec<()> { Vec::new() }
/// #   fn durable(&self, log: &Vec<u8>) -> Vec<u8> { log.clone() }
/// }
///
/// let store = ProcessId(0);
/// ProtocolModel::new(Store)
///     .with_clients(|request, output| output.0 == *request)
///     .client([(store, 1), (store, 0)])
///     .client([(store, 2)])
///     .linearizable(
///         Register(0),
///         |request| if *request == 0 { RegisterOp::Read } else { RegisterOp::Write(*request) },
///         |request, output| if *request == 0 { RegisterRet::ReadOk(output.1) } else { RegisterRet::WriteOk },
///     )
///     .check()
///     // A property or a bound gets the protocol's state from `State::process`.
///     .always("no write is logged twice", |actors, _| {
///         actors.iter().filter_map(|actor| actor.process()).all(|log| log.len() <= 2)
///     })
///     .partial_synchrony()
///     .liveness(clients::responses(&Store))
///     .assert_properties();
/// ```
#[derive_where(Debug; P)]
#[must_use = "call `check` to add properties"]
pub struct ClientModel<P>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
{
    model: ProtocolModel<P>,
    answers: fn(&P::Request, &P::Output) -> bool,
    scripts: Vec<Script<P>>,
    lost_writes: LostWrites,
    #[derive_where(skip)]
    properties: Vec<AddProperty<P>>,
}

impl<P> ClientModel<P>
where
    P: Protocol<State: Send + Sync, Durable: Sync>,
    P: Clone + Debug + RefUnwindSafe + Send + Sync + 'static,
{
    pub(crate) fn new(
        model: ProtocolModel<P>,
        answers: fn(&P::Request, &P::Output) -> bool,
    ) -> Self {
        Self {
            model,
            answers,
            scripts: Vec::new(),
            lost_writes: LostWrites::Lazy,
            properties: Vec::new(),
        }
    }

    /// Adds a client that sends each request of `script` to the process beside it. Clients count
    /// from 0.
    ///
    /// # Panics
    ///
    /// If the script is empty, or names a process that the protocol lacks.
    #[track_caller]
    pub fn client(mut self, script: impl IntoIterator<Item = (ProcessId, P::Request)>) -> Self {
        let script = Vec::from_iter(script);
        assert!(!script.is_empty(), "a client needs at least one request");
        for (process, _) in &script {
            self.model.assert_process(*process);
        }
        self.scripts.push(script);
        self
    }

    /// Selects the writes that a crash can lose, in place of [`LostWrites::Lazy`].
    pub fn lost_writes(mut self, lost_writes: LostWrites) -> Self {
        self.model.has_atomic_disks = false;
        self.lost_writes = lost_writes;
        self
    }

    /// Adds the invariant that the clients cannot tell the protocol from one copy of `specification`,
    /// such as Stateright's `Register`. Stateright's `LinearizabilityTester` judges each history.
    ///
    /// `operation` translates a request, and `result` the output that has answered a request. A
    /// request without a response may take effect at any later time, or never.
    pub fn linearizable<S>(
        mut self,
        specification: S,
        operation: fn(&P::Request) -> S::Op,
        result: fn(&P::Request, &P::Output) -> S::Ret,
    ) -> Self
    where
        S: SequentialSpec<Op: Clone + Debug, Ret: Clone + Debug> + Clone + Send + Sync + 'static,
    {
        let own = specification.clone();
        let holds =
            move |calls: &Calls<P>| is_linearizable(&own, &calls.operations(operation, result));
        self.properties.push(Box::new(move |check| {
            check
                .invariant(LINEARIZABLE, |it| it.history(holds))
                .describe_run(LINEARIZABLE, move |_, histories| {
                    let calls = histories.last().expect("a run has a state");
                    let blame = blame(&specification, &calls.operations(operation, result));
                    vec![describe_blame(calls, blame)]
                })
        }));
        self
    }

    /// Returns the checker's builder for this model, with the witness that all operations complete.
    /// The history of further properties is [`Calls`], and their actors have a [`State`].
    ///
    /// # Panics
    ///
    /// If the model has no client.
    #[track_caller]
    pub fn check(self) -> Unphased<P> {
        assert!(!self.scripts.is_empty(), "call `client` before `check`");
        let operations = self.scripts.iter().map(Vec::len).sum::<usize>();
        let clients = Remote {
            scripts: Arc::from(self.scripts),
            answers: self.answers,
        };
        let disks = (!self.model.has_atomic_disks).then_some(self.lost_writes);
        let mut actors = Vec::new();
        for node in self.model.nodes() {
            let mut site = Site::new(clients.clone(), node);
            site.disks = disks;
            site.restarts = true;
            actors.push(Member::Site(site));
        }
        let requests = self.model.requests.iter().map(|(to, request)| Envelope {
            src: Id::from(actors.len()),
            dst: Id::from(to.index()),
            msg: Message::Request(Request::Submit(request.clone())),
        });
        let network = Network::new_unordered_duplicating(requests.collect_vec());
        let mut names = actors.iter().map(Actor::name).collect_vec();
        actors.push(Member::Clients(clients.clone()));
        names.push("client side".to_owned());
        let model = ActorModel::new((), Calls::default())
            .actors(actors)
            .init_network(network)
            .lossy_network(LossyNetwork::Yes)
            .max_crashes(1)
            // Stateright calls this only if the receiver reacts.
            .record_msg_in(|(), calls, received| match received.msg {
                Message::Request(Request::Invoke(invocation)) => calls.with_invocation(invocation),
                Message::Output(completion) => calls.with_completion(completion),
                _ => None,
            })
            .record_msg_out(|(), calls, sent| match sent.msg {
                Message::Observation(observation) => Some(calls.with_observation(*observation)),
                _ => None,
            });

        let own_names = names.clone();
        let mut check = ModelCheck::erased(model)
            .actor_names(names)
            .describe_history(Calls::describe)
            .describe_run(RESPONDS, move |running, _| {
                describe_waits(&clients, &own_names, running)
            });
        for add_property in self.properties {
            check = add_property(check);
        }
        check = check.witness(COMPLETES, |it| {
            it.history(move |calls| {
                calls.iter().filter(|it| it.response.is_some()).count() == operations
            })
        });
        if let Some(lost) = disks {
            check = check.with_own_disks(lost.assumption());
        }
        self.model.add_declarations(check, Calls::observations)
    }
}

/// The liveness property that every client of a [`ClientModel`] of `protocol` finishes its script
/// after stabilisation. From then on, each client repeats its pending request every 200 ms.
///
/// Pass the result to `liveness`, after `partial_synchrony`. `Liveness::within` adds a deadline.
///
/// By default, all processes recover. With `.tolerating(1, 0..3)`, any one of three may stay down,
/// and only a client whose pending request goes to that process is excused.
pub fn responses<P>(protocol: &P) -> Liveness<Member<Remote<P>>>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
{
    let clients = Id::from(protocol.processes());
    let retry = Envelope {
        src: clients,
        dst: clients,
        msg: Message::Request(Request::Signal(Retry)),
    };
    let have_finished = |running: &Running<'_, Member<Remote<P>>>| {
        let is_down = |process: ProcessId| {
            let id = Id::from(process.index());
            running.iter().all(|(other, _)| *other != id)
        };
        running.iter().all(|(_, state)| match state {
            State::Clients(awaited) => awaited.0.iter().flatten().all(|(to, _)| is_down(*to)),
            State::Site(_) => true,
        })
    };
    Liveness::eventually_always(RESPONDS, have_finished).with_client(CLIENT_RETRY, [retry])
}

fn describe_blame<P: Protocol>(calls: &Calls<P>, blame: Option<Blame>) -> String {
    let Some(Blame { culprit, missed }) = blame else {
        return "No order of these operations gives their responses.".to_owned();
    };
    let calls = calls.iter().collect_vec();
    let culprit = calls[culprit].name();
    match missed {
        Some(missed) => format!(
            "The response to {culprit} has missed {}, which had taken effect before it began.",
            calls[missed].name()
        ),
        None => format!("No order of these operations gives the response to {culprit}."),
    }
}

fn describe_waits<P>(
    clients: &Remote<P>,
    names: &[String],
    running: &Running<'_, Member<Remote<P>>>,
) -> Vec<String>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
{
    let mut lines = Vec::new();
    for (_, state) in running {
        let State::Clients(awaited) = state else {
            continue;
        };
        for (process, invocation) in clients.awaited(awaited) {
            lines.push(format!(
                "Client {} waits for {} to answer its request {} ({}).",
                invocation.client,
                names[process.index()],
                invocation.index + 1,
                words(&invocation.operation)
            ));
        }
    }
    lines
}
