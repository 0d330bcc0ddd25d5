//! Actor models that use only Stateright's API.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::hash::Hash;

use choice::{Choice, choice};
use stateright::Expectation::{Always, Sometimes};
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, Network, Out, model_timeout};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;

pub const ORDERED: &str = "ordered";
pub const UNORDERED: &str = "unordered_nonduplicating";
pub const DUPLICATING: &str = "unordered_duplicating";
pub const NETWORKS: [&str; 3] = [ORDERED, UNORDERED, DUPLICATING];

pub fn network<Msg: Eq + Hash>(name: &str) -> Network<Msg> {
    name.parse().expect("Stateright has this network")
}

/// A replica of a register. Replica 0 is the primary, and updates replica 1 asynchronously.
#[derive(Clone)]
pub struct Replica {
    backup_serves_reads: bool,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Replication {
    /// A client's request, with the value if it is a write.
    Forward(Id, u64, Option<char>),
    Update(char),
}

impl Actor for Replica {
    type Msg = RegisterMsg<u64, char, Replication>;
    type State = char;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> char {
        '-'
    }

    fn on_msg(&self, id: Id, value: &mut Cow<char>, src: Id, msg: Self::Msg, out: &mut Out<Self>) {
        use {RegisterMsg::*, Replication::*};
        let (primary, backup) = (Id::from(0), Id::from(1));
        let (client, request, written) = match msg {
            Put(request, written) => (src, request, Some(written)),
            Get(request) => (src, request, None),
            Internal(Forward(client, request, written)) => (client, request, written),
            Internal(Update(written)) => return *value.to_mut() = written,
            PutOk(_) | GetOk(..) => return,
        };
        match written {
            None if id == primary || self.backup_serves_reads => {
                out.send(client, GetOk(request, **value));
            }
            Some(written) if id == primary => {
                *value.to_mut() = written;
                out.send(backup, Internal(Update(written)));
                out.send(client, PutOk(request));
            }
            _ => out.send(primary, Internal(Forward(client, request, written))),
        }
    }
}

pub type Tester = LinearizabilityTester<Id, Register<char>>;

pub fn register(
    network_name: &str,
    clients: usize,
    backup_serves_reads: bool,
) -> ActorModel<RegisterActor<Replica>, (), Tester> {
    let replica = Replica {
        backup_serves_reads,
    };
    let client = RegisterActor::Client {
        put_count: 1,
        server_count: 2,
    };
    ActorModel::new((), LinearizabilityTester::new(Register('-')))
        .actors(vec![RegisterActor::Server(replica); 2])
        .actors(vec![client; clients])
        .init_network(network(network_name))
        .record_msg_in(RegisterMsg::record_returns)
        .record_msg_out(RegisterMsg::record_invocations)
        .property(Always, "linearizable", |_, state| {
            state.history.serialized_history().is_some()
        })
        .property(Sometimes, "the backup is updated", |_, state| {
            format!("{:?}", state.actor_states[1]).contains('A')
        })
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Upload {
    Write,
    Ack,
}

/// Repeats a write until it is acknowledged.
#[derive(Clone)]
pub struct Client;

impl Actor for Client {
    type Msg = Upload;
    type State = bool;
    type Timer = ();
    type Storage = u8;
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<u8>, out: &mut Out<Self>) -> bool {
        out.send(Id::from(1), Upload::Write);
        out.set_timer((), model_timeout());
        false
    }

    fn on_timeout(&self, id: Id, _: &mut Cow<bool>, (): &(), out: &mut Out<Self>) {
        self.on_start(id, &None, out);
    }

    fn on_msg(&self, _: Id, is_acked: &mut Cow<bool>, _: Id, _: Upload, out: &mut Out<Self>) {
        out.cancel_timer(());
        *is_acked.to_mut() = true;
    }

    fn name(&self) -> String {
        "client".to_owned()
    }
}

#[derive(Clone)]
pub struct Server {
    saves: bool,
}

impl Actor for Server {
    type Msg = Upload;
    type State = u8;
    type Timer = ();
    type Storage = u8;
    type Random = ();

    fn on_start(&self, _: Id, saved: &Option<u8>, _: &mut Out<Self>) -> u8 {
        saved.unwrap_or(0)
    }

    fn on_msg(&self, _: Id, value: &mut Cow<u8>, src: Id, _: Upload, out: &mut Out<Self>) {
        *value.to_mut() = 7;
        if self.saves {
            out.save(7);
        }
        out.send(src, Upload::Ack);
    }

    fn name(&self) -> String {
        "server".to_owned()
    }
}

pub type Peer = choice![Client, Server];

pub fn is_acked(state: &ActorModelState<Peer>) -> bool {
    *state.actor_states[0] == Choice::L(true)
}

/// The boundary excludes states only if the network does not duplicate.
pub fn upload(network_name: &str, saves: bool) -> ActorModel<Peer> {
    ActorModel::<Peer>::new((), ())
        .actor(Choice::new(Client))
        .actor(Choice::new(Server { saves }).or())
        .init_network(network(network_name))
        .within_boundary(|_, state| state.network.len() <= 3)
        .property(Always, "durable", |_, state| {
            !is_acked(state) || *state.actor_states[1] == Choice::R(Choice::L(7))
        })
        .property(Sometimes, "acknowledged", |_, state| is_acked(state))
}

/// Throws a die with three faces, and sends the result to the other player.
#[derive(Clone)]
pub struct Player;

impl Actor for Player {
    type Msg = u8;
    /// Its own throw and the other player's; 0 if unknown.
    type State = [u8; 2];
    type Timer = ();
    type Storage = ();
    type Random = u8;

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> [u8; 2] {
        out.choose_random("die", vec![1, 2, 3]);
        [0, 0]
    }

    fn on_random(&self, id: Id, throws: &mut Cow<[u8; 2]>, face: &u8, out: &mut Out<Self>) {
        throws.to_mut()[0] = *face;
        out.send(Id::from(1 - usize::from(id)), *face);
    }

    fn on_msg(&self, _: Id, throws: &mut Cow<[u8; 2]>, _: Id, face: u8, _: &mut Out<Self>) {
        throws.to_mut()[1] = face;
    }
}

pub fn dice(network_name: &str) -> ActorModel<Player> {
    ActorModel::new((), ())
        .actors([Player, Player])
        .init_network(network(network_name))
        .property(Always, "no tie", |_, state| {
            let [own, other] = *state.actor_states[0];
            own == 0 || own != other
        })
        .property(Sometimes, "a four", |_, state| {
            state.actor_states[0].contains(&4)
        })
}

/// A value whose `Debug` output is this text.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Raw(pub &'static str);

impl Debug for Raw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

/// Sends its messages at every start. Its state and its storage are the last message received.
#[derive(Clone)]
pub struct Greeter(pub Vec<(usize, Raw)>);

pub const IDLE: Raw = Raw("idle");
/// A greeter panics if it receives this message or has to send it to itself.
pub const POISON: Raw = Raw("poison");

impl Actor for Greeter {
    type Msg = Raw;
    type State = Raw;
    type Timer = ();
    type Storage = Raw;
    type Random = ();

    fn on_start(&self, id: Id, saved: &Option<Raw>, out: &mut Out<Self>) -> Raw {
        assert!(!self.0.contains(&(id.into(), POISON)), "poisoned at once");
        for &(to, message) in &self.0 {
            out.send(to.into(), message);
        }
        saved.unwrap_or(IDLE)
    }

    fn on_msg(&self, _: Id, last: &mut Cow<Raw>, _: Id, message: Raw, out: &mut Out<Self>) {
        assert!(message != POISON, "poisoned by a message");
        *last.to_mut() = message;
        out.save(message);
    }
}

/// Actor 0 sends these messages. Actors 1 and 2 send nothing.
pub fn greeting(network_name: &str, messages: &[(usize, Raw)]) -> ActorModel<Greeter> {
    ActorModel::new((), ())
        .actors([messages, &[], &[]].map(|messages| Greeter(messages.to_vec())))
        .init_network(network(network_name))
}
