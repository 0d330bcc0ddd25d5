//! The flags of `quorate bench`, and the defaults that depend on other flags.

use std::collections::BTreeSet;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, bail};
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, RangedU64ValueParser, TypedValueParser};
use quorate::protocol::ProcessSet;
use quorate::timing::ROUND_TRIP_MAX;
use quorate_command::load::{Pacing, free_ports};
use quorate_node::key_value::VALUE_MAX;

use super::failover::Victim;
use super::partition::Way;
use super::snapshots::SAMPLE_WITHIN;
use super::sweep::Sweep;
use super::workload::Workload;
use crate::certificates::credentials;
use crate::config::{Cluster, ObjectArguments, ObjectKind, Protocol, TlsSettings};
use crate::output::Format;

/// The flags of experiments that have their own loads and results.
const EXPERIMENTS: [&str; 4] = ["cut", "failover", "snapshots", "replacement"];
/// The protocols of `--protocol all`.
const ALL: [Protocol; 4] = [
    Protocol::Raft,
    Protocol::MultiPaxos,
    Protocol::Paxos,
    Protocol::TwoPhaseCommit,
];
/// With a longer delay, Raft's clients would resend requests that are merely slow.
const DELAY_MILLISECONDS_MAX: f64 = 200.0;
const CLIENTS_MAX: u64 = 100_000;
/// A node accepts 1,024 connections, and the benchmark needs a few for itself.
pub(super) const CONNECTIONS_MAX: u64 = 1000;
const KEYS_MAX: u64 = 1_000_000_000;
const SECONDS_MAX: f64 = 86_400.0;

/// Measures throughput and latency.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Compare the kinds of replication, from the strongest to the weakest.
    #[arg(long, conflicts_with_all = ["protocol", "reads", "replication", "quorums", "objects", "port", "history", "plot"])]
    pub(super) kinds: bool,
    /// Partition a cluster of each kind or --protocol, and then heal it.
    ///
    /// Reports each side's throughput, and checks the protocol's guarantees.
    #[arg(long, conflicts_with_all = ["kinds", "port", "history", "metrics", "value_bytes", "connections"])]
    pub(super) cut: bool,
    /// Measure how long clients wait when a node fails.
    ///
    /// Raft and Multi-Paxos get 15 transfers, 15 graceful stops and 15 kills.
    ///
    /// Other protocols, --kill, --plot or --seconds give a timeline instead.
    ///
    /// It kills and restarts one node, and then verifies all writes.
    #[arg(long, conflicts_with_all = ["kinds", "cut", "history", "metrics", "value_bytes", "connections"])]
    pub(super) failover: bool,
    /// With --failover: the node to kill [default: leader,follower].
    #[arg(
        long,
        value_name = "NODE",
        value_delimiter = ',',
        requires = "failover"
    )]
    pub(super) kill: Vec<Victim>,
    /// Measure the effect of large Raft snapshots on clients.
    #[arg(long, conflicts_with_all = ["kinds", "cut", "failover", "protocol", "reads", "replication", "quorums", "objects", "history", "plot"])]
    pub(super) snapshots: bool,
    /// Measure how long clients wait while Raft members are replaced.
    ///
    /// Replaces a follower that was killed, and then the leader.
    #[arg(long, conflicts_with_all = ["kinds", "cut", "failover", "protocol", "reads", "replication",
        "quorums", "objects", "history", "metrics", "plot"])]
    pub(super) replacement: bool,
    /// The number of keys, registers or shared accounts.
    ///
    /// With --snapshots or --replacement, the default is 1000000.
    ///
    /// With a list of --value-bytes, it is 1000, or as many as fit in 64 MiB.
    ///
    /// [default: 10000 with Raft or Multi-Paxos, otherwise 1000]
    #[arg(long, conflicts_with_all = ["cut", "failover"], value_parser = clap::value_parser!(u64).range(1..=KEYS_MAX))]
    keys: Option<u64>,
    /// With --cut: how to connect the nodes.
    ///
    /// [default: namespaces if permitted, otherwise proxies]
    #[arg(long, requires = "cut")]
    pub(super) network: Option<Way>,
    /// The numbers of clients, each with one outstanding request.
    ///
    /// With --cut, --failover and --snapshots, the defaults are 4, 8 and 64.
    ///
    /// With --replacement, the default is 8. With --rate, it is 256.
    ///
    /// With a list of protocols or sizes, --config or --delay-ms, it is 1,64.
    ///
    /// [default: 1,64,256,1000]
    #[arg(long, value_delimiter = ',', value_parser = size(1, CLIENTS_MAX))]
    pub(super) clients: Vec<usize>,
    /// The number of connections that the clients share.
    #[arg(long, default_value_t = 8, value_parser = size(1, CONNECTIONS_MAX))]
    pub(super) connections: usize,
    /// The duration of each measurement, excluding the warm-up.
    ///
    /// With --cut or --failover: the duration of each of the three phases.
    ///
    /// [default: 5; with --failover: 2; to compare a list of values: 1]
    #[arg(long, value_parser = seconds)]
    seconds: Option<Duration>,
    /// Repeat all measurements, and report medians and ranges.
    ///
    /// [default: 5 with a baseline, 3 with such a list, otherwise 1]
    #[arg(long, conflicts_with_all = EXPERIMENTS, value_parser = clap::value_parser!(u16).range(1..=1000))]
    rounds: Option<u16>,
    /// Start this many operations per second, in an open loop.
    ///
    /// Latency counts from the intended start of an operation.
    #[arg(long, conflicts_with_all = EXPERIMENTS)]
    pub(super) rate: Option<NonZeroU32>,
    /// Measure one mix of writes and reads, with this share of reads.
    #[arg(long, value_name = "PERCENT", conflicts_with_all = EXPERIMENTS, value_parser = clap::value_parser!(u8).range(..=100))]
    pub(super) read_percent: Option<u8>,
    /// Choose keys by Zipf's distribution, such as with 0.99.
    ///
    /// With 2PC and 3PC, clients then share accounts, and retry conflicts.
    #[arg(long, value_name = "EXPONENT", conflicts_with_all = EXPERIMENTS, value_parser = exponent)]
    pub(super) skew: Option<f64>,
    /// Delay each message between nodes by this many milliseconds.
    ///
    /// Compares the latency with the protocol's number of message delays.
    ///
    /// The nodes' timeouts grow with the delay, except with --failover.
    ///
    /// A list, such as 0,1,10, measures each delay, and plots against it.
    #[arg(long, value_name = "MS", value_delimiter = ',', conflicts_with_all = ["cut", "snapshots", "replacement"], value_parser = delay)]
    pub(super) delay_ms: Vec<Duration>,
    /// Measure the running key-value cluster of this cluster file.
    ///
    /// Writes only keys under a new prefix, and deletes them afterwards.
    #[arg(long, value_name = "FILE", conflicts_with_all = EXPERIMENTS, conflicts_with_all = ["kinds", "protocol", "reads",
        "replication", "quorums", "objects", "nodes", "tls", "directory", "port", "delay_ms"])]
    pub(super) config: Option<PathBuf>,
    /// With --config and TLS: the client's name.
    ///
    /// [default: `identity` in the file]
    #[arg(long, value_name = "NAME", requires = "config", value_parser = credentials::client_name)]
    pub(super) identity: Option<String>,
    /// The size of a value in bytes.
    ///
    /// A list, such as 256,65536, measures each size, and plots against it.
    #[arg(long, default_value = "256", value_delimiter = ',', value_parser = size(0, VALUE_MAX as u64))]
    pub(super) value_bytes: Vec<usize>,
    /// The protocol, or a list such as raft,2pc,3pc [default: raft].
    #[arg(long, value_delimiter = ',', value_parser = protocols())]
    protocol: Vec<Selection>,
    #[command(flatten)]
    pub(super) objects: ObjectArguments,
    /// The number of nodes. With 2PC and 3PC, all but node 0 are shards.
    ///
    /// A list, such as 3,5,7, measures each size, and plots against it.
    #[arg(long, default_value = "3", value_delimiter = ',',
        value_parser = clap::value_parser!(u16).range(1..=ProcessSet::PROCESSES_MAX as i64))]
    pub(super) nodes: Vec<u16>,
    /// Also count syncs and messages, at a small cost in performance.
    ///
    /// Without --config, a list or a baseline always counts them.
    #[arg(long)]
    pub(super) metrics: bool,
    /// Use mutual TLS for all connections.
    #[arg(long, conflicts_with_all = ["cut", "failover", "snapshots", "replacement"])]
    pub(super) tls: bool,
    /// A new directory on a real disk, which is removed afterwards.
    #[arg(long, default_value = "quorate-bench")]
    pub(super) directory: PathBuf,
    /// The first node's port [default: any free port].
    #[arg(long)]
    port: Option<u16>,
    /// The output format.
    #[arg(long, default_value = "text", default_value_if("json", "true", "json"))]
    pub(super) format: Format,
    /// Short for `--format json`.
    #[arg(long, conflicts_with = "format")]
    pub(super) json: bool,
    /// Write a plot of the results to this SVG file.
    #[arg(long, conflicts_with_all = ["format", "json"])]
    pub(super) plot: Option<PathBuf>,
    /// Write the results, plots, machine and command to this HTML file.
    #[arg(long, value_name = "FILE", conflicts_with_all = EXPERIMENTS)]
    pub(super) report: Option<PathBuf>,
    /// Save the results in this file, for a later --baseline.
    #[arg(long, value_name = "FILE", conflicts_with_all = EXPERIMENTS)]
    pub(super) save_baseline: Option<PathBuf>,
    /// Compare the results with a file that --save-baseline wrote.
    #[arg(long, value_name = "FILE", conflicts_with_all = EXPERIMENTS)]
    pub(super) baseline: Option<PathBuf>,
    /// Record the clients' history in this file (keys and registers only).
    ///
    /// `quorate-models history` checks the file. Recording slows the clients.
    #[arg(long)]
    pub(super) history: Option<PathBuf>,
}

/// The protocols that one value of `--protocol` stands for.
#[derive(Clone, Debug)]
struct Selection(Vec<Protocol>);

fn protocols() -> impl TypedValueParser<Value = Selection> {
    let all = PossibleValue::new("all").help("Raft, Multi-Paxos, Paxos and two-phase commit");
    let each = Protocol::value_variants().iter();
    let values = [all]
        .into_iter()
        .chain(each.filter_map(Protocol::to_possible_value));
    PossibleValuesParser::new(values).map(|name| match Protocol::from_str(&name, false) {
        Ok(protocol) => Selection(vec![protocol]),
        Err(_) => Selection(ALL.to_vec()),
    })
}

fn size(min: u64, max: u64) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(min..=max)
}

fn seconds(text: &str) -> Result<Duration, String> {
    match text.parse() {
        Ok(seconds @ 0.001..=SECONDS_MAX) => Ok(Duration::from_secs_f64(seconds)),
        _ => Err(format!("expected 0.001 to {SECONDS_MAX} seconds")),
    }
}

fn exponent(text: &str) -> Result<f64, String> {
    let exponent = text.parse().ok().filter(|it| (0.0..=10.0).contains(it));
    exponent.ok_or_else(|| "expected a number from 0 to 10".to_owned())
}

fn delay(text: &str) -> Result<Duration, String> {
    match text.parse() {
        Ok(0.0) => Ok(Duration::ZERO),
        Ok(milliseconds @ 0.1..=DELAY_MILLISECONDS_MAX) => {
            Ok(Duration::from_secs_f64(milliseconds / 1e3))
        }
        _ => Err(format!(
            "expected 0, or 0.1 to {DELAY_MILLISECONDS_MAX} milliseconds"
        )),
    }
}

fn has_repetition<T: Ord>(values: &[T]) -> bool {
    BTreeSet::from_iter(values).len() < values.len()
}

impl Arguments {
    /// Refuses the combinations that the parser cannot.
    pub(super) fn check(&self) -> Result<()> {
        if self.failover && self.delay_ms.iter().any(|it| *it > ROUND_TRIP_MAX / 2) {
            bail!(
                "--failover keeps the default timeouts, which support a --delay-ms of at most {}",
                ROUND_TRIP_MAX.as_millis() / 2
            );
        }
        if self.history.is_some() && (self.has_list() || self.rounds() > 1) {
            bail!("--history records one cluster: use one --protocol and --rounds 1");
        }
        self.check_lists()?;
        self.check_experiments()
    }

    fn check_lists(&self) -> Result<()> {
        let lengths = [
            self.nodes.len(),
            self.delay_ms.len(),
            self.value_bytes.len(),
        ];
        if lengths.iter().filter(|length| **length > 1).count() > 1 {
            bail!("only one of --nodes, --delay-ms and --value-bytes may have a list of values");
        }
        if has_repetition(&self.nodes)
            || has_repetition(&self.delay_ms)
            || has_repetition(&self.value_bytes)
        {
            bail!("the list of --nodes, --delay-ms or --value-bytes repeats a value");
        }
        let is_experiment = self.cut || self.failover || self.snapshots || self.replacement;
        if self.sweep().is_some() && (is_experiment || self.history.is_some()) {
            bail!(
                "--cut, --failover, --snapshots, --replacement and --history take only one value \
                 of --nodes, --delay-ms and --value-bytes"
            );
        }
        Ok(())
    }

    fn check_experiments(&self) -> Result<()> {
        let ObjectArguments { reads, objects, .. } = self.objects;
        if (self.cut || self.failover) && objects.is_some_and(|it| it != ObjectKind::Registers) {
            bail!("--cut and --failover support only --objects registers");
        }
        if self.compares_kinds() && reads.is_some() {
            bail!("with --cut, --reads needs --protocol");
        }
        let has_minority = self.nodes[0] >= 3;
        if self.cut && !has_minority {
            bail!("--cut needs at least 3 --nodes, to form a majority and a minority");
        }
        if self.failover && !has_minority {
            bail!("--failover needs at least 3 --nodes, so that a majority outlives the leader");
        }
        if self.replacement && !has_minority {
            bail!("--replacement needs at least 3 nodes, because one of them is killed");
        }
        if self.snapshots && self.seconds() > SAMPLE_WITHIN {
            bail!(
                "with --snapshots, --seconds must be at most {}, because the nodes' latency \
                 metrics expire",
                SAMPLE_WITHIN.as_secs()
            );
        }
        Ok(())
    }

    /// The flag that has a list of values, if any.
    pub(super) fn sweep(&self) -> Option<Sweep> {
        if self.nodes.len() > 1 {
            Some(Sweep::Nodes)
        } else if self.delay_ms.len() > 1 {
            Some(Sweep::Delay)
        } else if self.value_bytes.len() > 1 {
            Some(Sweep::ValueSize)
        } else {
            None
        }
    }

    /// The delays to measure. Without `--delay-ms`, the only one is `None`.
    pub(super) fn delays(&self) -> Vec<Option<Duration>> {
        if self.delay_ms.is_empty() {
            return vec![None];
        }
        self.delay_ms.iter().copied().map(Some).collect()
    }

    /// Whether the run compares several protocols, sizes or delays.
    pub(super) fn compares(&self) -> bool {
        self.has_list() || self.sweep().is_some()
    }

    /// Whether the run has a cluster of each kind, instead of the chosen protocols.
    pub(super) fn compares_kinds(&self) -> bool {
        self.kinds || (self.cut && self.protocol.is_empty())
    }

    /// Whether `--failover` repeats changes of the leader, instead of recording a timeline.
    pub(super) fn has_trials(&self) -> bool {
        let has_leaders = self.protocols().iter().all(|it| it.has_keys());
        has_leaders && self.kill.is_empty() && self.plot.is_none() && self.seconds.is_none()
    }

    pub(super) fn value_bytes_max(&self) -> usize {
        *self.value_bytes.iter().max().expect("there is a default")
    }

    /// The file that collects the logs of all nodes.
    pub(super) fn log(&self) -> PathBuf {
        self.directory.join("nodes.log")
    }

    /// The chosen protocols, without repetitions.
    pub(super) fn protocols(&self) -> Vec<Protocol> {
        if self.protocol.is_empty() {
            return vec![Protocol::Raft];
        }
        let mut protocols = Vec::new();
        for protocol in self.protocol.iter().flat_map(|selection| &selection.0) {
            if !protocols.contains(protocol) {
                protocols.push(*protocol);
            }
        }
        protocols
    }

    /// Whether `--protocol` names several protocols.
    pub(super) fn has_list(&self) -> bool {
        self.protocols().len() > 1
    }

    pub(super) fn seconds(&self) -> Duration {
        let default = if self.failover {
            2
        } else if self.compares() && !self.cut {
            1
        } else {
            5
        };
        self.seconds.unwrap_or(Duration::from_secs(default))
    }

    pub(super) fn rounds(&self) -> u16 {
        let default = if self.has_baseline() {
            5
        } else if self.compares() {
            3
        } else {
            1
        };
        self.rounds.unwrap_or(default)
    }

    /// Whether the run saves a baseline, or is compared with one.
    pub(super) fn has_baseline(&self) -> bool {
        self.baseline.is_some() || self.save_baseline.is_some()
    }

    /// The number of keys of `--snapshots` and `--replacement`.
    pub(super) fn many_keys(&self) -> u64 {
        self.keys.unwrap_or(1_000_000)
    }

    /// The numbers of clients with which each protocol is measured.
    pub(super) fn client_counts(&self) -> &[usize] {
        if !self.clients.is_empty() {
            &self.clients
        } else if self.rate.is_some() {
            &[256]
        } else if self.kinds
            || self.compares()
            || self.config.is_some()
            || !self.delay_ms.is_empty()
        {
            &[1, 64]
        } else {
            &[1, 64, 256, 1000]
        }
    }

    /// The workload with the largest values.
    pub(super) fn workload(&self) -> Workload {
        let mut pacing = Pacing::default();
        pacing.rate = self.rate;
        if self.compares() {
            pacing.warm_up = pacing.warm_up.min(self.seconds() / 4);
        }
        let mut workload = Workload {
            connections: self.connections,
            time: self.seconds(),
            pacing,
            value_bytes: self.value_bytes_max(),
            keys: self.keys,
            skew: self.skew,
            read_percent: self.read_percent,
            compares_services: self.has_list(),
        };
        if self.value_bytes.len() > 1 && self.keys.is_none() {
            workload.keys = Some(workload.preloadable().min(1000));
        }
        workload
    }

    /// A new local cluster of one of the chosen protocols.
    pub(super) fn cluster(&self, protocol: Protocol, nodes: u16) -> Result<Cluster> {
        let compares = self.compares() && !self.cut && !self.failover;
        let metrics =
            self.metrics || self.kinds || self.snapshots || compares || self.has_baseline();
        let ports = nodes.saturating_mul(1 + u16::from(metrics));
        let port = self.port.unwrap_or_else(|| free_ports(ports));
        let mut cluster = Cluster::local("bench", protocol, nodes, port, metrics)?;
        // The cluster's data is thrown away, so a false suspicion does no harm.
        cluster.commit.assume_synchronous = true;
        self.objects_for(protocol).apply_to(&mut cluster)?;
        cluster.tls = self.tls.then(TlsSettings::default);
        cluster.check()?;
        if self.history.is_some() && !cluster.service().has_history() {
            bail!(
                "--history supports only keys and registers, and {protocol} has {}",
                cluster.service().objects()
            );
        }
        Ok(cluster)
    }

    /// The flags of replicated objects, without those that another listed protocol takes.
    fn objects_for(&self, protocol: Protocol) -> ObjectArguments {
        let keeps = |its| its == protocol || !self.protocols().contains(&its);
        let given = &self.objects;
        ObjectArguments {
            reads: given.reads.filter(|it| keeps(it.protocol(protocol))),
            replication: given.replication.filter(|_| keeps(Protocol::PrimaryBackup)),
            quorums: given.quorums.filter(|_| keeps(Protocol::Quorum)),
            objects: given.objects.filter(|_| keeps(Protocol::Crdt)),
        }
    }
}
