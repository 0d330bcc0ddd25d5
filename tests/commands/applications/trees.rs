//! An application on `state_machine`. It is a module of these tests, and `tools/build-old-program` also
//! builds it as a program with the libraries of a release. It therefore uses only released items.
//!
//! Usage: `trees raft|multi-paxos ADDRESS,ADDRESS,ADDRESS COMMAND`, with one of the commands
//! `create DIRECTORY`, `serve DIRECTORY NODE`, `plant BRANCHES` and, with one address,
//! `fill DIRECTORY`.

use std::time::Duration;

use quorate_node::state_machine::{Cluster, ProcessId, StateMachine};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) enum Tree {
    Leaf,
    Branch(Box<Tree>),
    Labelled { label: Label, is_alive: bool },
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct Label(String);

/// Replies with the number of its trees.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct Forest(Vec<Tree>);

impl StateMachine for Forest {
    type Command = Tree;
    type Query = ();
    type Reply = usize;
    type Chunk = Tree;

    fn apply(&mut self, tree: &Tree) -> usize {
        self.0.push(tree.clone());
        self.0.len()
    }

    fn query(&self, (): &()) -> usize {
        self.0.len()
    }

    fn snapshot(&self) -> Vec<Tree> {
        self.0.clone()
    }

    fn restore(trees: &[Tree]) -> Option<Self> {
        Some(Self(trees.to_vec()))
    }
}

pub(crate) fn describe(log: &str, addresses: &str) -> Cluster<Forest> {
    let cluster = match log {
        "raft" => Cluster::raft("trees", addresses.split(',')),
        _ => Cluster::multi_paxos("trees", addresses.split(',')),
    };
    cluster.unwrap().timeout(Duration::from_secs(60))
}

/// Creates a store with one tree in a snapshot, and two in the log.
async fn fill(cluster: Cluster<Forest>, directory: &str) {
    let cluster = cluster.snapshot_bytes(10_000);
    cluster.create(directory).unwrap();
    let node = cluster.start(ProcessId(0), directory).await.unwrap();
    let labelled = |length| Tree::Labelled {
        label: Label("x".repeat(length)),
        is_alive: true,
    };
    node.client().execute(&labelled(20_000)).await.unwrap();
    while node.client().status(ProcessId(0)).await.unwrap().snapshot == 0 {}
    node.client().execute(&labelled(1)).await.unwrap();
    node.client().execute(&Tree::Leaf).await.unwrap();
    node.shutdown().await.unwrap();
}

async fn run(cluster: Cluster<Forest>, command: &[&str]) {
    match command {
        ["create", directory] => cluster.create(directory).unwrap(),
        ["fill", directory] => fill(cluster, directory).await,
        ["serve", directory, node] => {
            let node = cluster.start(ProcessId(node.parse().unwrap()), directory);
            let node = node.await.unwrap();
            eprintln!("serving");
            node.wait().await.unwrap();
        }
        ["plant", branches] => {
            let branches = 0..branches.parse::<usize>().unwrap();
            let tree = branches.fold(Tree::Leaf, |tree, _| Tree::Branch(Box::new(tree)));
            let client = cluster.client().unwrap();
            println!("{}", client.execute(&tree).await.unwrap());
        }
        _ => panic!("unknown command: {command:?}"),
    }
}

#[cfg_attr(test, expect(dead_code, reason = "only the released program calls it"))]
#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let arguments = Vec::from_iter(arguments.iter().map(String::as_str));
    run(describe(arguments[0], arguments[1]), &arguments[2..]).await;
}
