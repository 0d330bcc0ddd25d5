//! The directory and ports of a cluster on loopback, and the commands that start its nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;
use std::{fs, io};

use tempfile::TempDir;

use crate::http;
use crate::ports::Reservation;
use crate::process::Running;
use crate::program::{quorate, serve};

mod clients;

/// The text of a cluster file that ends with these settings.
pub fn cluster_file(name: &str, addresses: &[SocketAddr], settings: &str) -> String {
    let nodes = Vec::from_iter(addresses.iter().map(SocketAddr::to_string));
    format!("name = {name:?}\nnodes = {nodes:?}\n{settings}\n")
}

/// Creates a link from each node to each other node. The keys are `(from, to)`.
pub async fn mesh<L, F: Future<Output = io::Result<L>>>(
    addresses: &[SocketAddr],
    link_to: impl Fn(SocketAddr) -> F,
) -> BTreeMap<(usize, usize), L> {
    let mut links = BTreeMap::new();
    for from in 0..addresses.len() {
        for to in (0..addresses.len()).filter(|to| *to != from) {
            links.insert((from, to), link_to(addresses[to]).await.unwrap());
        }
    }
    links
}

/// A cluster of three nodes, unless flags say otherwise. The test owns the processes.
#[derive(Debug)]
pub struct Cluster {
    directory: TempDir,
    ports: Reservation,
}

impl Cluster {
    /// Reserves an empty directory and ten ports.
    #[expect(clippy::new_without_default, reason = "it acquires resources")]
    pub fn new() -> Self {
        Self {
            directory: tempfile::tempdir().unwrap(),
            ports: Reservation::new(),
        }
    }

    /// A path for the test's own use.
    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// The directory of the cluster file and the nodes.
    pub fn data(&self) -> PathBuf {
        self.path("data")
    }

    /// The path of the cluster file.
    pub fn file(&self) -> PathBuf {
        self.data().join("cluster.toml")
    }

    /// The cluster's name, which is drawn when it is made.
    pub fn name(&self) -> String {
        let text = fs::read_to_string(self.file()).unwrap();
        let mut names = text.lines().filter_map(|line| line.strip_prefix("name = "));
        names.next().unwrap().trim_matches('"').to_owned()
    }

    /// The address at this offset from the first port. The ports for metrics follow the nodes' own.
    pub fn address(&self, offset: u16) -> SocketAddr {
        ([127, 0, 0, 1], self.ports.first + offset).into()
    }

    /// The addresses of the first three nodes.
    pub fn addresses(&self) -> Vec<SocketAddr> {
        (0..3).map(|node| self.address(node)).collect()
    }

    /// Writes the cluster file, instead of leaving that to `quorate cluster`.
    pub fn describe(&self, name: &str, addresses: &[SocketAddr], settings: &str) {
        fs::create_dir_all(self.data()).unwrap();
        fs::write(self.file(), cluster_file(name, addresses, settings)).unwrap();
    }

    /// `quorate cluster`.
    pub fn command(&self) -> Command {
        let mut command = quorate(["cluster", "--metrics", "--directory"]);
        command.arg(self.data());
        command.args(["--port", &self.ports.first.to_string()]);
        command
    }

    /// Starts [`Self::command`], and waits until three nodes serve.
    pub fn run(&self) -> Running {
        self.run_with(&[])
    }

    /// Like [`Self::run`], with more flags.
    pub fn run_with(&self, arguments: &[&str]) -> Running {
        let mut command = self.command();
        command.args(arguments);
        Running::start_until(command, "3 nodes serve")
    }

    /// Runs a new cluster with these flags and no preallocated space.
    pub fn running(flags: &[&str]) -> (Self, Running) {
        let cluster = Self::new();
        let mut command = cluster.command();
        command.args(flags).args(["--room-bytes", "0"]);
        let running = Running::start_until(command, "nodes serve clients");
        (cluster, running)
    }

    /// Like [`Self::running`], and stops the cluster.
    #[cfg(unix)]
    pub fn made(flags: &[&str]) -> Self {
        let (cluster, mut running) = Self::running(flags);
        running.stop();
        cluster
    }

    /// Replaces text in the cluster's file.
    pub fn edit(&self, from: &str, to: &str) {
        let text = fs::read_to_string(self.file()).unwrap();
        assert!(text.contains(from), "{text}");
        fs::write(self.file(), text.replace(from, to)).unwrap();
    }

    /// The directory of a node.
    pub fn node(&self, node: usize) -> PathBuf {
        self.data().join(format!("node-{node}"))
    }

    /// Starts a node, and waits until it serves.
    pub fn start(&self, node: usize) -> Running {
        Running::start_until(self.serve(node), "serving")
    }

    /// A command that starts one of its nodes.
    pub fn serve(&self, node: usize) -> Command {
        serve(&self.file(), node, &self.node(node))
    }

    /// All nodes, each started by itself.
    pub fn serve_all(&self) -> Vec<Running> {
        (0..3).map(|node| self.start(node)).collect()
    }

    /// Starts three nodes with `--new`, and waits until they serve. New nodes wait for each other.
    pub fn serve_new(&self) -> [Running; 3] {
        let mut nodes = [0, 1, 2].map(|node| {
            let mut command = self.serve(node);
            command.arg("--new");
            Running::start(command)
        });
        for node in &mut nodes {
            node.says("serving");
        }
        nodes
    }

    /// A node's whole response to a request on its port for metrics.
    pub fn prometheus(&self, node: u16, path: &str) -> String {
        self.prometheus_at(3 + node, path)
    }

    /// The same, at this offset from the cluster's first port.
    pub fn prometheus_at(&self, offset: u16, path: &str) -> String {
        let request = format!("GET {path} HTTP/1.1\r\nHost: localhost");
        http::send(self.address(offset), &request)
    }
}
