//! A write-once register on Paxos, as a user of Stateright would model it.
//!
//! Each server is proposer, acceptor and learner, and uses one ballot: its own id. Each client writes
//! at one server and then reads at the next. Stateright's tester checks linearizability.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, majority, model_peers};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;

const SERVERS: usize = 3;

/// A ballot and its value.
type Vote = (Id, char);

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Phase {
    Prepare,
    Promise(Option<Vote>),
    Accept(char),
    Accepted,
    Chosen(char),
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct ServerState {
    promised: Option<Id>,
    vote: Option<Vote>,
    /// The client, its request, and the value that this server proposes.
    write: Option<(Id, u64, char)>,
    promises: BTreeSet<(Option<Vote>, Id)>,
    acceptances: BTreeSet<Id>,
    chosen: Option<char>,
}

#[derive(Clone)]
pub struct Server;

impl Server {
    /// A server handles its own messages at once.
    fn send(id: Id, state: &mut Cow<ServerState>, to: Id, phase: Phase, out: &mut Out<Self>) {
        match to == id {
            true => Self::on_phase(id, state, id, phase, out),
            false => out.send(to, RegisterMsg::Internal(phase)),
        }
    }

    fn send_all(id: Id, state: &mut Cow<ServerState>, phase: &Phase, out: &mut Out<Self>) {
        for to in model_peers(id.into(), SERVERS).into_iter().chain([id]) {
            Self::send(id, state, to, phase.clone(), out);
        }
    }

    fn on_phase(id: Id, state: &mut Cow<ServerState>, from: Id, phase: Phase, out: &mut Out<Self>) {
        let quorum = majority(SERVERS);
        match (phase, state.write) {
            (Phase::Prepare, _) if state.promised < Some(from) => {
                state.to_mut().promised = Some(from);
                Self::send(id, state, from, Phase::Promise(state.vote), out);
            }
            (Phase::Promise(vote), Some((client, request, own))) => {
                let promises = &mut state.to_mut().promises;
                promises.insert((vote, from));
                if promises.len() == quorum {
                    let value = promises.last().and_then(|it| it.0).map_or(own, |it| it.1);
                    state.to_mut().write = Some((client, request, value));
                    Self::send_all(id, state, &Phase::Accept(value), out);
                }
            }
            (Phase::Accept(value), _) if state.promised <= Some(from) => {
                state.to_mut().promised = Some(from);
                state.to_mut().vote = Some((from, value));
                Self::send(id, state, from, Phase::Accepted, out);
            }
            (Phase::Accepted, Some((client, request, value)))
                if state.vote == Some((id, value)) =>
            {
                state.to_mut().acceptances.insert(from);
                if state.acceptances.len() == quorum {
                    Self::send_all(id, state, &Phase::Chosen(value), out);
                    out.send(client, RegisterMsg::PutOk(request));
                }
            }
            (Phase::Chosen(value), _) if state.chosen.is_none() => {
                state.to_mut().chosen = Some(value)
            }
            _ => {}
        }
    }
}

impl Actor for Server {
    type Msg = RegisterMsg<u64, char, Phase>;
    type State = ServerState;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> ServerState {
        ServerState::default()
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<ServerState>,
        from: Id,
        message: Self::Msg,
        out: &mut Out<Self>,
    ) {
        match (message, state.chosen) {
            (RegisterMsg::Put(request, value), _) if state.write.is_none() => {
                state.to_mut().write = Some((from, request, value));
                Self::send_all(id, state, &Phase::Prepare, out);
            }
            (RegisterMsg::Get(request), Some(value)) => {
                out.send(from, RegisterMsg::GetOk(request, value))
            }
            (RegisterMsg::Internal(phase), None) => Self::on_phase(id, state, from, phase, out),
            _ => {}
        }
    }
}

pub type RegisterModel =
    ActorModel<RegisterActor<Server>, (), LinearizabilityTester<Id, Register<char>>>;

pub fn model(has_liveness: bool) -> RegisterModel {
    let client = RegisterActor::Client {
        put_count: 1,
        server_count: SERVERS,
    };
    let model = ActorModel::new((), LinearizabilityTester::new(Register('-')))
        .actors(vec![RegisterActor::Server(Server); SERVERS])
        .actors(vec![client; SERVERS])
        .init_network(Network::new_unordered_nonduplicating([]))
        .record_msg_in(RegisterMsg::record_returns)
        .record_msg_out(RegisterMsg::record_invocations)
        .property(Always, "linearizable", |_, it| {
            it.history.serialized_history().is_some()
        })
        .property(Sometimes, "a read is answered", |_, it| {
            (it.network.iter_deliverable()).any(|sent| matches!(sent.msg, RegisterMsg::GetOk(..)))
        });
    match has_liveness {
        true => model.property(Eventually, "a write returns", |_, it| {
            it.history.len() > SERVERS
        }),
        false => model,
    }
}
