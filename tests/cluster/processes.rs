//! Nodes as processes: started, killed, paused, cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_command::namespaces::{Entrance, Namespaces};
use quorate_node::key_value::{Client, Role};
use quorate_node::links::{Condition, Link};
use quorate_node::tls::{Files, Tls};
use quorate_test_support::{Cluster, Process, mesh};
use rustix::process::Signal;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::Program;
use crate::failure::{Failure, Violation};
use crate::place::{CLUSTER, Place};

/// How long to wait for what must come about.
const PATIENCE: Duration = Duration::from_secs(30);

/// The program of the node at a place.
pub type Nodes = Box<dyn Fn(Place) -> Program + Send + Sync>;

/// A cluster of processes on this machine.
pub struct Processes {
    site: Cluster,
    pub addresses: Vec<SocketAddr>,
    links: BTreeMap<(usize, usize), Link>,
    running: BTreeMap<u16, Process>,
    nodes: Nodes,
    /// The way to the last node's side of a network, if it is alone there.
    to_last: Option<Entrance>,
    /// The credentials of clients, if the nodes require TLS.
    pub tls: Option<Tls>,
    /// How long to wait for a leader or a write.
    pub patience: Duration,
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.kill_all();
    }
}

impl Processes {
    /// Starts so many, in plain text.
    pub async fn start(count: u16, nodes: Nodes) -> Self {
        Self::local(count, nodes).await.started()
    }

    /// A cluster on loopback, not started yet.
    pub async fn local(count: u16, nodes: Nodes) -> Self {
        let site = Cluster::new();
        let addresses = (0..count).map(|node| site.address(node)).collect();
        let processes = Self::at(site, addresses, nodes, None);
        processes.with_links(Ipv4Addr::LOCALHOST).await
    }

    /// Three nodes, not started yet. The last is alone at the second side of a network, and this
    /// thread is at the first side.
    pub fn across(namespaces: &Namespaces, nodes: Nodes) -> Self {
        let [first, second] = Namespaces::ADDRESSES;
        let addresses = [first, first, second].into_iter().zip(4100..);
        let addresses = addresses.map(SocketAddr::from).collect();
        Self::at(
            Cluster::new(),
            addresses,
            nodes,
            Some(namespaces.entrance(1)),
        )
    }

    fn at(
        site: Cluster,
        addresses: Vec<SocketAddr>,
        nodes: Nodes,
        to_last: Option<Entrance>,
    ) -> Self {
        site.describe(CLUSTER, &addresses, "");
        Self {
            site,
            addresses,
            links: BTreeMap::new(),
            running: BTreeMap::new(),
            nodes,
            to_last,
            tls: None,
            patience: PATIENCE,
        }
    }

    /// Connects the nodes through proxies that listen on `host`.
    pub async fn with_links(mut self, host: Ipv4Addr) -> Self {
        self.links = mesh(&self.addresses, |to| Link::at(host, to)).await;
        self
    }

    /// Makes the nodes require TLS, with certificates from `quorate certificate`.
    pub fn with_tls(mut self) -> Self {
        self.cluster_file("[tls]");
        for arguments in ["authority", "node", "client admin --role admin"] {
            self.site.does(&format!("certificate {arguments}"));
        }
        let files = Files::of_client(&self.certificates(), "admin");
        self.tls = Some(Tls::for_client(files, CLUSTER).unwrap());
        self
    }

    pub fn started(mut self) -> Self {
        for node in self.all() {
            self.restart(node);
        }
        self
    }

    /// Writes a cluster file that ends with these lines, and returns its path.
    pub fn cluster_file(&self, lines: &str) -> PathBuf {
        self.site.describe(CLUSTER, &self.addresses, lines);
        self.site.file()
    }

    fn certificates(&self) -> PathBuf {
        self.site.data().join("tls")
    }

    /// A client of the key-value store.
    pub fn client(&self, patience: Duration) -> Client {
        Client::new(CLUSTER, self.addresses.clone(), patience).with_tls(self.tls.clone())
    }

    /// The numbers of all nodes.
    pub fn all(&self) -> Range<u16> {
        0..self.addresses.len() as u16
    }

    fn data(&self, node: u16) -> PathBuf {
        self.site.node(node.into())
    }

    fn trace(&self, node: u16) -> PathBuf {
        self.site.path(&format!("trace-{node}"))
    }

    /// Starts a node that is down.
    pub fn restart(&mut self, node: u16) {
        let others = self.all().filter(|other| *other != node);
        let place = Place {
            node,
            address: self.addresses[usize::from(node)],
            peers: others
                .map(|other| {
                    let link = self.links.get(&(node.into(), other.into()));
                    let address =
                        link.map_or(self.addresses[usize::from(other)], |link| link.address);
                    (other, address)
                })
                .collect(),
            directory: self.data(node),
            trace: self.trace(node),
            tls: self.tls.is_some().then(|| self.certificates()),
        };
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .arg(crate::NODE)
            .arg(serde_json::to_string(&(self.nodes)(place)).unwrap())
            .stdin(Stdio::null());
        let child = match &self.to_last {
            Some(entrance) if node + 1 == self.all().end => thread::scope(|scope| {
                let there = scope.spawn(|| {
                    entrance.enter().unwrap();
                    Process::start(&mut command)
                });
                there.join().unwrap()
            }),
            _ => Process::start(&mut command),
        };
        self.running.insert(node, child);
    }

    /// kill -9.
    pub fn kill(&mut self, node: u16) {
        self.running.remove(&node);
    }

    /// All at once, as when the power fails.
    pub fn kill_all(&mut self) {
        for child in self.running.values_mut() {
            child.kill().unwrap();
        }
        self.running.clear();
    }

    /// Replaces the disk of a node that is down by an empty one, or puts the first one back.
    pub fn replace_disk(&self, node: u16, is_replaced: bool) {
        let (data, aside) = (self.data(node), self.data(node).with_extension("aside"));
        match is_replaced {
            true => fs::rename(data, aside).unwrap(),
            false => {
                fs::remove_dir_all(&data).unwrap();
                fs::rename(aside, data).unwrap();
            }
        }
    }

    /// SIGSTOP, or SIGCONT.
    pub fn pause(&self, node: u16, pauses: bool) {
        let signal = match pauses {
            true => Signal::STOP,
            false => Signal::CONT,
        };
        self.running[&node].signal(signal);
    }

    /// Changes the link from one node to another: what the one sends.
    pub fn link_to(&self, from: u16, to: u16, condition: Condition) {
        self.links[&(from.into(), to.into())].set(condition);
    }

    /// Changes the link between two nodes, in both directions.
    pub fn link(&self, one: u16, other: u16, condition: Condition) {
        self.link_to(one, other, condition);
        self.link_to(other, one, condition);
    }

    /// Changes all links of a node.
    pub fn links_of(&self, node: u16, condition: Condition) {
        for other in self.all().filter(|other| *other != node) {
            self.link(node, other, condition);
        }
    }

    /// Slows down all links of a node: what is sent by them arrives so much later.
    pub fn links_slow(&self, node: u16, by: Duration) {
        self.links_of(node, Condition::Slow(by));
    }

    /// Who leads: of those who say so, the one of the latest term.
    pub async fn leader(&self) -> u16 {
        let client = self.client(Duration::from_millis(500));
        let deadline = Instant::now() + self.patience;
        loop {
            let mut leaders = BTreeMap::new();
            for node in self.running.keys() {
                if let Ok(status) = client.status(ProcessId(*node)).await
                    && status.role == Role::Leader
                {
                    leaders.insert(status.term, *node);
                }
            }
            if let Some((_, leader)) = leaders.last_key_value() {
                return *leader;
            }
            assert!(Instant::now() < deadline, "nobody leads");
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Waits until something can be written.
    pub async fn serves(&self) {
        self.try_write().await.unwrap();
    }

    /// Like [`Self::serves`], but returns a timeout as an error.
    pub async fn try_write(&self) -> Result<(), String> {
        let failed = |error| format!("the cluster does not serve: {error}");
        let client = Arc::new(self.client(self.patience));
        let mut session = client.session().await.map_err(failed)?;
        let done = session.put("serves".into(), "yes".into()).await;
        done.map_err(failed)
    }

    /// How many bytes a node has traced.
    pub fn traced(&self, node: u16) -> usize {
        fs::metadata(self.trace(node)).map_or(0, |trace| trace.len() as usize)
    }

    /// For whom a node has voted, and in which term, by its trace from this byte on: where an incarnation begins.
    pub fn votes(&self, node: u16, begin: usize) -> Vec<(u64, u64)> {
        let trace = fs::read(self.trace(node)).unwrap_or_default();
        votes_sent(&String::from_utf8_lossy(&trace[begin..]))
    }

    /// Whether in every term every node has voted for one only, by what they have traced.
    pub fn check_votes(&self) -> Result<usize, Failure> {
        let mut votes: BTreeMap<(u16, u64), BTreeSet<u64>> = BTreeMap::new();
        for node in self.all() {
            for (to, term) in self.votes(node, 0) {
                votes.entry((node, term)).or_default().insert(to);
            }
        }
        match votes.iter().find(|(_, to)| to.len() > 1) {
            Some(((node, term), to)) => {
                let evidence = format!("node {node} has voted for {to:?} in term {term}");
                Err(Violation::DoubleVote.shown_by(evidence))
            }
            None => Ok(votes.len()),
        }
    }
}

/// For whom a node has voted, and in which term: what was held back when it was killed was never sent.
fn votes_sent(trace: &str) -> Vec<(u64, u64)> {
    let mut sent = Vec::new();
    // Of this incarnation: records written, those of them durable, and votes, each with the forced record that it waits for.
    let (mut written, mut durable, mut forced, mut held) = (0, 0, 0, Vec::new());
    for line in trace.lines() {
        // The last line of one that was killed may be cut short.
        let Ok(line) = serde_json::from_str::<Value>(line) else {
            continue;
        };
        if line["input"].get("Start").is_some() {
            (written, durable, forced) = (0, 0, 0);
            held.clear();
        }
        durable += line["durable"].as_u64().unwrap_or(0);
        for effect in line["effects"].as_array().into_iter().flatten() {
            let is_forced = effect.get("Persist").is_some();
            if is_forced || effect.get("Append").is_some() {
                written += 1;
            }
            if is_forced {
                forced = written;
            }
            let vote = &effect["Send"]["message"]["Vote"];
            if vote["granted"] == true {
                let to = effect["Send"]["to"].as_u64().unwrap();
                held.push((forced, (to, vote["term"].as_u64().unwrap())));
            }
        }
        sent.extend(
            held.extract_if(.., |(record, _)| *record <= durable)
                .map(|(_, vote)| vote),
        );
    }
    sent
}
