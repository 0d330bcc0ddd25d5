//! An ordinary Stateright actor model, with Quorate's command line and Explorer.
//!
//! `cargo run -p quorate-checker-examples --example election`
//!
//! Two candidates request each other's vote. The election is safe, but the votes can be split
//! forever. Stateright's own search misses this livelock, because the run never ends.

use std::borrow::Cow;
use std::process::ExitCode;

use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, Network, Out, model_timeout};

struct Node {
    peer: Id,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Msg {
    RequestVote,
    Grant,
    Refuse,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
struct Campaign;

#[derive(Clone, Debug, Hash, PartialEq)]
enum Role {
    Waiting,
    Candidate,
    Follower,
    Leader,
}

impl Actor for Node {
    type Msg = Msg;
    type Timer = Campaign;
    type State = Role;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Role {
        out.set_timer(Campaign, model_timeout());
        Role::Waiting
    }

    fn on_timeout(&self, _: Id, role: &mut Cow<Role>, _: &Campaign, out: &mut Out<Self>) {
        out.send(self.peer, Msg::RequestVote);
        *role.to_mut() = Role::Candidate;
    }

    fn on_msg(&self, id: Id, role: &mut Cow<Role>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match msg {
            Msg::RequestVote if **role == Role::Waiting => {
                out.cancel_timer(Campaign);
                out.send(src, Msg::Grant);
                *role.to_mut() = Role::Follower;
            }
            Msg::RequestVote => out.send(src, Msg::Refuse),
            Msg::Grant => *role.to_mut() = Role::Leader,
            Msg::Refuse => *role.to_mut() = self.on_start(id, &None, out),
        }
    }

    fn name(&self) -> String {
        "node".to_owned()
    }
}

fn leaders(state: &ActorModelState<Node>) -> usize {
    let roles = state.actor_states.iter();
    roles.filter(|role| ***role == Role::Leader).count()
}

fn main() -> ExitCode {
    let model = ActorModel::new((), ())
        .actors([1, 0].map(|peer| Node { peer: peer.into() }))
        .init_network(Network::new_ordered([]))
        .property(Always, "at most one leader", |_, s| leaders(s) <= 1)
        .property(Sometimes, "a node can win", |_, s| leaders(s) == 1)
        .property(Eventually, "the election ends", |_, s| leaders(s) == 1);
    quorate_checker::actors(model).main()
}
