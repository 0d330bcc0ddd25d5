//! Real nodes with their default timeouts, which reach each other through proxies.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::key_value::{Client, Role, Status};
use quorate_node::links::{Condition, Link};
use quorate_test_support::{
    Cluster, PATIENCE, Running, current_program, eventually, mesh, serve_with, words,
};
use tokio::runtime::Runtime;
use toml::{Table, Value};

/// A cluster with a link from each node to each other node. Clients connect directly.
pub struct Linked {
    pub nodes: Vec<Option<Running>>,
    pub links: BTreeMap<(usize, usize), Link>,
    pub settings: Table,
    pub addresses: Vec<SocketAddr>,
    pub cluster: Cluster,
    pub runtime: Runtime,
}

impl Linked {
    /// Creates a cluster with these flags after `--protocol`. No node runs yet.
    pub fn new(flags: &str) -> Self {
        let cluster = Cluster::made(&words(&format!("--protocol {flags}")));
        let settings: Table = fs::read_to_string(cluster.file()).unwrap().parse().unwrap();
        let addresses: Vec<SocketAddr> = settings["nodes"].clone().try_into().unwrap();
        let runtime = Runtime::new().unwrap();
        let links = runtime.block_on(mesh(&addresses, Link::to));
        Self {
            nodes: addresses.iter().map(|_| None).collect(),
            links,
            settings,
            addresses,
            cluster,
            runtime,
        }
    }

    /// Writes a cluster file that has these links in place of the nodes' addresses.
    pub fn file<'a>(&self, name: &str, links: impl Iterator<Item = (usize, &'a Link)>) -> PathBuf {
        let (mut settings, file) = (self.settings.clone(), self.cluster.data().join(name));
        for (to, link) in links {
            settings["nodes"][to] = Value::from(link.address.to_string());
        }
        fs::write(&file, settings.to_string()).unwrap();
        file
    }

    pub fn start(&mut self, nodes: impl IntoIterator<Item = usize>) {
        self.start_with(current_program(), nodes);
    }

    pub fn start_with(&mut self, program: &Path, nodes: impl IntoIterator<Item = usize>) {
        for node in nodes {
            let own = self.links.iter().filter(|((from, _), _)| *from == node);
            let file = self.file(&format!("{node}.toml"), own.map(|(it, link)| (it.1, link)));
            let serve = serve_with(program, &file, node, &self.cluster.node(node));
            self.nodes[node] = Some(Running::start_until(serve, "serving"));
        }
    }

    /// Sets the rate of the links from and to a node, or of all links.
    pub fn limit(&self, node: Option<usize>, megabits: u64, delay: u64) {
        for ((from, to), link) in &self.links {
            if node.is_none_or(|node| node == *from || node == *to) {
                link.limit(NonZeroU64::new(megabits * 125_000));
                link.set(Condition::Slow(Duration::from_millis(delay)));
            }
        }
    }

    /// The bytes that a node has received from its peers.
    pub fn received(&self, node: usize) -> u64 {
        let links = self.links.iter().filter(|((_, to), _)| *to == node);
        links.map(|(_, link)| link.bytes()).sum()
    }

    pub fn total(&self) -> u64 {
        self.links.values().map(Link::bytes).sum()
    }

    pub fn client(&self) -> Arc<Client> {
        let new = match self.settings["protocol"].as_str() {
            Some("raft") => Client::new,
            _ => Client::of_multi_paxos,
        };
        Arc::new(new(&self.cluster.name(), self.addresses.clone(), PATIENCE))
    }

    /// Writes this many values of this size, each to its own key.
    pub fn put(&self, count: u64, bytes: usize) {
        self.runtime.block_on(async {
            let mut session = self.client().session().await.unwrap();
            for key in 0..count {
                let (key, value) = (format!("{bytes}-{key}"), vec![b'x'; bytes]);
                session.put(key.into(), value.into()).await.unwrap();
            }
        });
    }

    pub fn status(&self, node: usize) -> Option<Status> {
        let (client, node) = (self.client(), ProcessId(node as u16));
        self.runtime.block_on(client.status(node)).ok()
    }

    pub fn leader(&self) -> Status {
        let mut leader = None;
        eventually(|| {
            let mut all = (0..self.nodes.len()).filter_map(|node| self.status(node));
            leader = all.find(|it| it.role == Role::Leader);
            leader.is_some()
        });
        leader.unwrap()
    }
}
