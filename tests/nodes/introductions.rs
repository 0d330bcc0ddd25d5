//! No wiped node runs: a model of clusters whose nodes are introduced, write, and lose a disk. It steps the code of the nodes.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate_node::storage::{Disks, Incarnation};
use quorate_node::transport::{Hello, Introduction, Speaker};
use stateright::{Checker, Model, Property};

const NODES: u16 = 3;

/// Clusters of three nodes, one of which may lose its disk.
struct Clusters {
    /// The number of nodes that must know each other before one of them runs: all, if the code is right.
    introduced: usize,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
struct Node {
    /// The node's own disk.
    own: Disks,
    introduction: Introduction,
    /// The disks of all nodes, on its disk.
    kept: Option<Disks>,
    runs: bool,
    has_write: bool,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
struct State {
    nodes: Vec<Node>,
    is_acknowledged: bool,
    is_wiped: bool,
}

#[derive(Clone, Debug, PartialEq)]
enum Action {
    /// A new node dials another.
    Meet(usize, usize),
    Run(usize),
    /// A crash, and a restart with the same disk.
    Restart(usize),
    Wipe(usize),
    /// A write is acknowledged by these nodes.
    Write(Vec<usize>),
}

impl Clusters {
    /// A node with a new disk of this name.
    fn new_node(&self, node: usize, disk: &str) -> Node {
        let disk: Incarnation = serde_json::from_value(disk.into()).expect("a name");
        let own = Disks::from([(ProcessId(node as u16), disk)]);
        Node {
            introduction: Introduction::new(own.clone(), self.introduced),
            own,
            kept: None,
            runs: false,
            has_write: false,
        }
    }
}

impl State {
    fn hello(&self, node: usize) -> Hello {
        let Node {
            own, kept, runs, ..
        } = &self.nodes[node];
        let id = ProcessId(node as u16);
        Hello {
            cluster: String::new(),
            protocol: String::new(),
            speaker: match runs {
                true => Speaker::Node(id),
                false => Speaker::NewNode(id),
            },
            disks: kept.as_ref().unwrap_or(own).clone(),
        }
    }

    fn accept_each_other(&self, one: usize, other: usize) -> bool {
        let [one, other] = [one, other].map(|node| self.hello(node));
        one.check(&other).is_ok() && other.check(&one).is_ok()
    }

    /// The majorities that can serve: of nodes that run and accept each other.
    fn majorities(&self) -> impl Iterator<Item = Vec<usize>> {
        let running = (0..self.nodes.len()).filter(|node| self.nodes[*node].runs);
        let majorities = running
            .powerset()
            .filter(|some| 2 * some.len() > self.nodes.len());
        majorities.filter(|some| {
            let mut pairs = some.iter().array_combinations();
            pairs.all(|[one, other]| self.accept_each_other(*one, *other))
        })
    }
}

impl Model for Clusters {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let nodes = ["a", "b", "c"].into_iter().enumerate();
        vec![State {
            nodes: nodes
                .map(|(node, disk)| self.new_node(node, disk))
                .collect(),
            is_acknowledged: false,
            is_wiped: false,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for (id, node) in state.nodes.iter().enumerate() {
            if !node.runs {
                let others = (0..state.nodes.len()).filter(|other| *other != id);
                actions.extend(others.map(|other| Action::Meet(id, other)));
            }
            if !node.runs && node.kept.is_some() && node.introduction.is_over() {
                actions.push(Action::Run(id));
            }
            actions.push(Action::Restart(id));
            if !state.is_wiped {
                actions.push(Action::Wipe(id));
            }
        }
        if !state.is_acknowledged {
            actions.extend(state.majorities().map(Action::Write));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Meet(id, other) => {
                if !state.accept_each_other(id, other) {
                    return None;
                }
                let node = &mut next.nodes[id];
                let other_id = ProcessId(other as u16);
                node.introduction.on_accepted(other_id, &state.hello(other));
                if let Some(disks) = node.introduction.disks() {
                    node.kept = Some(disks.clone());
                }
            }
            Action::Run(id) => next.nodes[id].runs = true,
            Action::Restart(id) => {
                let node = &mut next.nodes[id];
                node.introduction = Introduction::new(node.own.clone(), self.introduced);
                node.runs = node.kept.is_some();
            }
            Action::Wipe(id) => {
                next.nodes[id] = self.new_node(id, "new");
                next.is_wiped = true;
            }
            Action::Write(majority) => {
                majority
                    .into_iter()
                    .for_each(|id| next.nodes[id].has_write = true);
                next.is_acknowledged = true;
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("a majority has the write", |_, state: &State| {
                let mut majorities = state.majorities();
                !state.is_acknowledged
                    || majorities.all(|some| some.iter().any(|id| state.nodes[*id].has_write))
            }),
            Property::sometimes(
                "a majority serves after a disk was lost",
                |_, state: &State| {
                    let served = state.is_acknowledged && state.is_wiped;
                    served && state.majorities().next().is_some()
                },
            ),
        ]
    }
}

#[test]
fn an_acknowledged_write_survives_a_lost_disk_though_its_node_is_started_as_a_new_one() {
    let checker = Clusters {
        introduced: NODES.into(),
    }
    .checker()
    .spawn_bfs()
    .join();
    checker.assert_properties();
    assert!(
        checker.unique_state_count() > 100,
        "{}",
        checker.unique_state_count()
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn it_does_not_if_nodes_run_once_a_majority_knows_each_other() {
    let checker = Clusters { introduced: 2 }.checker().spawn_bfs().join();
    let lost = checker.discovery("a majority has the write");
    println!("{}", lost.expect("a write is lost"));
}

#[test]
fn running_nodes_refuse_each_other_if_their_clusters_differ_in_size() {
    let hello = |speaker, nodes| Hello {
        cluster: "test".to_owned(),
        protocol: "any".to_owned(),
        speaker,
        disks: (0..nodes)
            .map(|node| (ProcessId(node), serde_json::from_str("\"disk\"").unwrap()))
            .collect(),
    };
    let own = hello(Speaker::Node(ProcessId(0)), 3);
    let error = own
        .check(&hello(Speaker::Node(ProcessId(1)), 2))
        .unwrap_err();
    assert!(error.to_string().contains("2 nodes, not 3"), "{error}");
    own.check(&hello(Speaker::NewNode(ProcessId(1)), 1))
        .unwrap();
}
