//! The command line.

use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use clap::{Parser, ValueEnum};

use crate::workload::{Protocol, Workload};
use crate::zookeeper::DEBIAN_CLASS_PATH;

/// Compares the throughput and latency of Quorate with those of other systems.
#[derive(Debug, Parser)]
pub struct Arguments {
    /// The systems to measure [default: all that support the other flags]
    #[arg(long, value_delimiter = ',')]
    systems: Vec<System>,
    /// The protocols of Quorate to measure. etcd, ZooKeeper and the floor are compared with Raft.
    #[arg(long, value_delimiter = ',', default_value = "raft")]
    #[arg(conflicts_with = "failover")]
    protocols: Vec<Protocol>,
    /// The `quorate` program under test [default: a release build of this source]
    #[arg(long, value_name = "PROGRAM")]
    pub quorate: Option<PathBuf>,
    /// A second `quorate` program to compare with, such as an earlier release.
    #[arg(long, value_name = "PROGRAM")]
    pub old_quorate: Option<PathBuf>,
    /// The etcd server.
    #[arg(long, value_name = "PROGRAM", default_value = "etcd")]
    pub etcd: PathBuf,
    /// The Java class path of the ZooKeeper server.
    #[arg(long, value_name = "CLASS_PATH", default_value = DEBIAN_CLASS_PATH)]
    pub zookeeper: OsString,
    /// The seconds of load before ZooKeeper's first round, in which the JVM compiles its code.
    #[arg(long, value_name = "SECONDS", default_value = "60", value_parser = seconds)]
    pub zookeeper_warm_up: Duration,
    /// The numbers of clients, each with one outstanding request.
    #[arg(long, value_delimiter = ',', default_value = "1,64,256,1000")]
    clients: Vec<NonZeroUsize>,
    /// The number of connections that the clients share.
    #[arg(long, default_value = "8")]
    connections: NonZeroUsize,
    /// The duration of each measurement in seconds.
    #[arg(long, default_value = "5", value_parser = seconds)]
    seconds: Duration,
    /// The longest duration to which a system's puts are extended, so that they include a snapshot.
    #[arg(long, value_name = "SECONDS", default_value = "60", value_parser = seconds)]
    pub seconds_max: Duration,
    /// The number of rounds. The table shows the median.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: u32,
    /// The size of a value in bytes.
    #[arg(long, default_value_t = 256)]
    pub value_bytes: usize,
    /// A new directory on a real disk, which is removed afterwards.
    #[arg(long, default_value = "cluster-bench")]
    pub directory: PathBuf,
    /// Write a plot of latency against throughput to this SVG file.
    #[arg(long)]
    pub plot: Option<PathBuf>,
    /// Also print a Markdown table for each system that Quorate is compared with.
    #[arg(long, conflicts_with = "failover")]
    pub markdown: bool,
    /// Measure the downtime after the leader is killed, instead of throughput.
    #[arg(long)]
    pub failover: bool,
    /// Use mutual TLS in Quorate and etcd, and also compare Quorate with its plain throughput.
    #[arg(long, conflicts_with = "failover")]
    pub tls: bool,
    /// Let the Quorate under test read from leases.
    #[arg(long, conflicts_with_all = ["failover", "plot", "protocols"])]
    pub leases: bool,
    /// Set by `cargo bench`, but not by `cargo test`.
    #[arg(long, hide = true)]
    bench: bool,
    /// Run as a node of the floor, with its log in this file.
    #[arg(long, hide = true, requires = "floor_ports")]
    pub floor_node: Option<PathBuf>,
    /// The port of this node of the floor, followed by the ports of its followers.
    #[arg(long, hide = true, requires = "floor_node")]
    pub floor_ports: Vec<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
pub enum System {
    /// The program of --quorate.
    Quorate,
    /// The program of --old-quorate.
    OldQuorate,
    /// The program of --etcd.
    Etcd,
    /// The server of --zookeeper.
    Zookeeper,
    /// Three bare processes that forward, append and sync the puts of one client.
    Floor,
}

impl Arguments {
    /// Under `cargo test`, the benchmark only checks that every system runs.
    pub fn shorten_for_test(&mut self) {
        if !self.bench {
            eprintln!("without --bench, this is a test: one short round with 1 and 8 clients");
            self.clients = [1, 8].into_iter().filter_map(NonZeroUsize::new).collect();
            self.seconds = Duration::from_millis(500);
            self.zookeeper_warm_up = self.seconds;
            self.seconds_max = self.seconds;
            self.rounds = 1;
        }
    }

    /// Fails if the other flags exclude a system that `--systems` names.
    pub fn chosen_systems(&self) -> Result<Vec<System>> {
        let mut chosen = Vec::new();
        for &system in System::value_variants() {
            let is_named = self.systems.contains(&system);
            let is_default = system != System::OldQuorate || self.old_quorate.is_some();
            let is_wanted = is_named || (self.systems.is_empty() && is_default);
            let value = system.to_possible_value().expect("no variant is skipped");
            let name = value.get_name();
            match self.obstacle(system) {
                _ if !is_wanted => {}
                None => chosen.push(system),
                Some(reason) if is_named => bail!("cannot measure {name}: {reason}"),
                Some(reason) => eprintln!("not measuring {name}: {reason}"),
            }
        }
        ensure!(
            self.old_quorate.is_none() || chosen.contains(&System::OldQuorate),
            "--old-quorate is given, but --systems does not include old-quorate"
        );
        Ok(chosen)
    }

    /// The reason why the other flags exclude this system.
    fn obstacle(&self, system: System) -> Option<&'static str> {
        match system {
            System::OldQuorate if self.old_quorate.is_none() => Some("it needs --old-quorate"),
            System::Quorate | System::OldQuorate => None,
            _ if !self.protocols.contains(&Protocol::Raft) => {
                Some("it is compared with Raft, which --protocols does not include")
            }
            System::Etcd => None,
            _ if self.tls => Some("--tls covers only Quorate and etcd"),
            _ if self.failover => Some("--failover covers only Quorate and etcd"),
            System::Floor if !self.clients.contains(&NonZeroUsize::MIN) => {
                Some("it serves one client, and --clients does not include 1")
            }
            System::Zookeeper | System::Floor => None,
        }
    }

    /// Each protocol with each number of clients.
    pub fn workloads(&self) -> Vec<Workload> {
        let of_protocol = |&protocol| {
            self.clients.iter().map(move |clients| Workload {
                protocol,
                clients: clients.get(),
                connections: self.connections.get(),
                time: self.seconds,
                put_time: self.seconds,
                value_bytes: self.value_bytes,
            })
        };
        self.protocols.iter().flat_map(of_protocol).collect()
    }
}

fn seconds(text: &str) -> Result<Duration> {
    let time = Duration::try_from_secs_f64(text.parse()?)?;
    ensure!(!time.is_zero(), "the duration must be positive");
    Ok(time)
}
