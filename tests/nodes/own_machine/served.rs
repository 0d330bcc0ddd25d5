//! The nodes of a `state_machine::Cluster`, behind blocking methods.

use std::collections::BTreeMap;

use quorate_node::state_machine::{Client, Cluster, Error, Node, ProcessId, StateMachine, Status};
use quorate_test_support::{PATIENCE, eventually, free_addresses};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use super::jobs::{Command, Jobs};

#[derive(Clone, Copy)]
pub enum Log {
    Raft,
    MultiPaxos,
}

impl Log {
    pub fn at(self, addresses: &[String]) -> Cluster<Jobs> {
        let cluster = match self {
            Self::Raft => Cluster::raft("jobs", addresses),
            Self::MultiPaxos => Cluster::multi_paxos("jobs", addresses),
        };
        cluster.unwrap().timeout(PATIENCE)
    }

    pub fn of(self, nodes: u16) -> Cluster<Jobs> {
        self.at(&free_addresses(nodes))
    }
}

/// Turns each function of a [`Log`] into two tests.
macro_rules! on_both_logs {
    ($($(#[$attribute:meta])* $name:ident,)+) => {$(
        mod $name {
            use crate::own_machine::served::Log;

            #[test]
            $(#[$attribute])*
            fn on_raft() {
                super::$name(Log::Raft);
            }

            #[test]
            $(#[$attribute])*
            fn on_multi_paxos() {
                super::$name(Log::MultiPaxos);
            }
        }
    )+};
}
pub(super) use on_both_logs;

pub struct Served<M = Jobs> {
    pub cluster: Cluster<M>,
    pub client: Client<M>,
    pub nodes: BTreeMap<u16, Node<M>>,
    pub directory: TempDir,
    runtime: Runtime,
}

impl<M: StateMachine> Served<M> {
    /// Creates all stores, and starts the first `running` nodes.
    pub fn new(cluster: Cluster<M>, running: u16) -> Self {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        cluster.create(&directory).unwrap();
        let client = cluster.client().unwrap();
        let mut served = Self {
            cluster,
            client,
            nodes: BTreeMap::new(),
            directory,
            runtime: Runtime::new().unwrap(),
        };
        for node in 0..running {
            served.start(node).unwrap();
        }
        served
    }

    #[track_caller]
    pub fn run<F: Future>(&self, future: F) -> F::Output {
        let limited = async { tokio::time::timeout(PATIENCE, future).await };
        self.runtime.block_on(limited).unwrap()
    }

    /// Starts or restarts a node.
    pub fn start(&mut self, id: u16) -> Result<(), Error> {
        self.stop(id);
        let node = self.run(self.cluster.start(ProcessId(id), &self.directory))?;
        self.nodes.insert(id, node);
        Ok(())
    }

    pub fn stop(&mut self, id: u16) {
        if let Some(node) = self.nodes.remove(&id) {
            self.run(node.shutdown()).unwrap();
        }
    }
}

impl Served {
    /// Returns the number of jobs.
    #[track_caller]
    pub fn execute(&self, command: Command) -> u64 {
        self.run(self.client.execute(&command)).unwrap().count
    }

    pub fn status(&self, node: u16) -> Status {
        let client = self.cluster.client().unwrap();
        self.run(client.status(ProcessId(node))).unwrap()
    }

    pub fn elect(&self, node: u16) {
        let node = ProcessId(node);
        eventually(|| {
            self.run(self.client.transfer_leadership(Some(node)))
                .is_ok_and(|leader| leader == node)
        });
    }

    /// Executes commands that change nothing, until the condition holds.
    #[track_caller]
    pub fn write_until(&self, holds: impl Fn() -> bool) {
        eventually(|| {
            self.execute(Command::Fetch(0));
            holds()
        });
    }

    /// Waits until a node's snapshot covers all commands so far.
    pub fn await_snapshot(&self, node: u16) {
        let commit = self.nodes.keys().map(|it| self.status(*it).commit).max();
        self.write_until(|| Some(self.status(node).snapshot) >= commit);
    }
}
