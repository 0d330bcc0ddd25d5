//! Multi-Paxos commits in a star, whose centre lacks an entry that all other servers have.
//!
//! The other servers reach only the centre, so only the centre can collect a majority. Pre-Vote keeps
//! them from beginning ballots that would interrupt it. Timeouts are accurate, and nothing else
//! fails.

use std::borrow::Cow;

use quorate::multi_paxos::{Durable, Extensions, MultiPaxos, Record, State};
use quorate::protocol::DiskState;
use quorate::replicated_log::{Batch, Entry, Limits, Register, Timer};
use quorate_actors::adapter::{DefaultTimeouts, MessageOf, Node, names};
use quorate_actors::guard::is_accurate;
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, ModelCheck, Property};
use stateright::actor::{Actor, ActorModel, ActorModelState, Command, Id, Network, Out};

type Protocol = MultiPaxos<Register>;

const SERVERS: usize = 4;
const CENTRE: usize = 0;

/// The ballot of an earlier leader, which all servers have promised.
const OLD_BALLOT: u64 = 2;
/// All servers but the centre have accepted this entry in the first slot, so it is chosen.
const CHOSEN: Entry<u8> = Entry::Command {
    origin: None,
    command: 9,
};

const KEEPS: &str = "No server commits another entry than the chosen one";
const COMMITS: &str = "All servers eventually commit the entry that the centre lacked";

/// A server that begins with the earlier leader's records, and has only the links of the star.
struct Server(Node<Protocol>);

impl Server {
    fn forward(id: Id, commands: Out<Node<Protocol>>, out: &mut Out<Self>) {
        let is_linked = |to: Id| id == CENTRE.into() || to == CENTRE.into() || to == SERVERS.into();
        for command in commands {
            match command {
                Command::Send(to, message) if is_linked(to) => out.send(to, message),
                Command::SetTimer(timer, durations) => out.set_timer(timer, durations),
                Command::CancelTimer(timer) => out.cancel_timer(timer),
                // No server crashes, so none needs its disk again.
                Command::Send(..) | Command::Save(_) | Command::ChooseRandom(..) => {}
            }
        }
    }
}

impl Actor for Server {
    type Msg = MessageOf<Protocol>;
    type State = State<Register>;
    type Storage = ();
    type Timer = Timer;
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Self::State {
        let (mut disk, mut commands) = (Durable::default(), Out::new());
        disk.apply(&Record::Promised {
            ballot: OLD_BALLOT,
            commit: 0,
        });
        if id != CENTRE.into() {
            let entries = Batch::new(OLD_BALLOT, vec![CHOSEN]).into();
            disk.apply(&Record::Accepted { after: 0, entries });
        }
        let state = self.0.on_start(id, &Some(disk), &mut commands);
        Self::forward(id, commands, out);
        state
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<'_, Self::State>,
        src: Id,
        message: Self::Msg,
        out: &mut Out<Self>,
    ) {
        let mut commands = Out::new();
        self.0.on_msg(id, state, src, message, &mut commands);
        Self::forward(id, commands, out);
    }

    fn on_timeout(
        &self,
        id: Id,
        state: &mut Cow<'_, Self::State>,
        timer: &Timer,
        out: &mut Out<Self>,
    ) {
        let mut commands = Out::new();
        self.0.on_timeout(id, state, timer, &mut commands);
        Self::forward(id, commands, out);
    }
}

pub fn check() -> Box<dyn AnyModel> {
    let extensions = Extensions {
        pre_vote: true,
        ..Extensions::default()
    };
    let protocol = Protocol::new(SERVERS, Limits::default()).expect("there are servers");
    let protocol = protocol.with_extensions(extensions);
    let nodes = Node::all(&protocol, |_, _| true, DefaultTimeouts::of(&protocol));
    let names = names(&nodes);
    let model = ActorModel::new((), ())
        .actors(nodes.into_iter().map(Server))
        .init_network(Network::new_unordered_nonduplicating([]));
    let all_commit = Condition::eventually_always(|_, actors: &ActorModelState<Server>| {
        actors.actor_states.iter().all(|server| server.commit > 0)
    });
    let check = ModelCheck::erased(model)
        .actor_names(names)
        .always(KEEPS, |all, ()| {
            all.iter()
                .all(|it| it.commit == 0 || begins_with_chosen(it))
        })
        .property(Property::holds(COMMITS, all_commit));
    let guard =
        Guard::new(SERVERS).due(move |all, owner, timer| is_accurate(&protocol, all, owner, timer));
    Box::new(check.guarded(guard))
}

fn begins_with_chosen(server: &State<Register>) -> bool {
    server
        .log
        .votes()
        .next()
        .is_some_and(|(_, _, entry)| *entry == CHOSEN)
}
