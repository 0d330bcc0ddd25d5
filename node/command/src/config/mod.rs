//! A cluster's file: the same for its nodes and its clients.

use std::fmt::{self, Display};
use std::fs::File;
use std::io::Write;
use std::net::SocketAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::{Args, ValueEnum};
use quorate::protocol::ProcessId;
use quorate_node::storage::{Disks, FixedSettings, Incarnation};
use quorate_node::tls::{Mode, Tls};
use quorate_node::transport::{Address, Roster, TransportSettings};
use serde::de::{DeserializeOwned, IntoDeserializer};
use serde::{Deserialize, Deserializer, Serialize};

pub(crate) mod saved_settings;
pub(crate) mod validation;

/// The cluster file that commands use without `--config`.
pub(crate) const DEFAULT_FILE: &str = "quorate-data/cluster.toml";
/// The default directory of the certificates, beside the cluster file.
pub(crate) const TLS_DIRECTORY: &str = "tls";
/// The client that `quorate` creates with a cluster.
pub(crate) const ADMIN: &str = "admin";

/// A cluster.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Cluster {
    /// Its name, by which its nodes and clients know each other.
    pub(crate) name: String,
    /// The protocol that the nodes run.
    #[serde(default, deserialize_with = "in_any_case")]
    pub(crate) protocol: Protocol,
    /// The address of each node, in the order of their numbers, which begin with 0.
    pub(crate) nodes: Vec<Address>,
    /// The incarnation of each node's data, as `quorate cluster` has made it. A node is not started on other data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) disks: Vec<Incarnation>,
    /// Each node's metrics address. An empty list disables metrics.
    #[serde(default)]
    pub(crate) metrics: Vec<Address>,
    /// Whether other addresses than loopback are allowed even without TLS.
    #[serde(default)]
    pub(crate) allow_remote: bool,
    /// The bytes that each new node preallocates. Its log can grow beyond them, but more slowly.
    #[serde(default = "room_bytes")]
    pub(crate) room_bytes: u64,
    /// A node accepts no writes of clients, except deletes of keys, while its disk has fewer free bytes than this.
    #[serde(default = "disk_reserve_bytes")]
    pub(crate) disk_reserve_bytes: u64,
    /// The limits of clients.
    #[serde(default)]
    pub(crate) clients: ClientSettings,
    /// How Raft or Multi-Paxos is run.
    #[serde(default)]
    pub(crate) raft: RaftSettings,
    /// How atomic commit is run.
    #[serde(default)]
    pub(crate) commit: CommitSettings,
    /// How Paxos is run.
    #[serde(default)]
    pub(crate) paxos: PaxosSettings,
    /// The settings of replicated objects.
    #[serde(default)]
    pub(crate) objects: ObjectSettings,
    /// `None` for a cluster in plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) tls: Option<TlsSettings>,
    /// The path of the cluster file. It is empty for a new cluster.
    #[serde(skip)]
    pub(crate) file: PathBuf,
    /// The certificate of this process, once it has been loaded.
    #[serde(skip)]
    pub(crate) credentials: Option<Tls>,
    /// The contents of the roster file, if the members have changed.
    #[serde(skip)]
    pub(crate) roster: Option<Roster>,
}

/// As much as a log has between two snapshots, and as much again.
pub(crate) fn room_bytes() -> u64 {
    2 * RaftSettings::default().snapshot_bytes
}

/// As much as a log and a snapshot may grow until somebody has made room.
fn disk_reserve_bytes() -> u64 {
    256 << 20
}

/// A protocol that nodes run.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Protocol {
    /// Key-value store on Raft.
    #[default]
    Raft,
    /// Key-value store on Multi-Paxos; fixed members.
    MultiPaxos,
    /// Sharded accounts; blocks if node 0 is down.
    #[value(alias = "2pc")]
    TwoPhaseCommit,
    /// Sharded accounts; atomic only under synchrony.
    #[value(alias = "3pc")]
    ThreePhaseCommit,
    /// Write-once registers on single-decree Paxos.
    Paxos,
    /// Registers with node 0 as primary; no failover.
    PrimaryBackup,
    /// Registers; reads may be stale if node 0 is slow.
    TConnected,
    /// Linearizable registers (Attiya, Bar-Noy, Dolev).
    Abd,
    /// Last-writer-wins registers on R/W quorums.
    Quorum,
    /// Causally consistent registers (causal memory).
    Causal,
    /// State-based CRDTs: registers, sets or counters.
    Crdt,
}

impl Protocol {
    /// Whether its nodes offer the key-value store.
    pub(crate) fn has_keys(self) -> bool {
        matches!(self, Self::Raft | Self::MultiPaxos)
    }
}

impl Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Raft => "raft",
            Self::MultiPaxos => "multi-paxos",
            Self::TwoPhaseCommit => "two-phase-commit",
            Self::ThreePhaseCommit => "three-phase-commit",
            Self::Paxos => "paxos",
            Self::PrimaryBackup => "primary-backup",
            Self::TConnected => "t-connected",
            Self::Abd => "abd",
            Self::Quorum => "quorum",
            Self::Causal => "causal",
            Self::Crdt => "crdt",
        })
    }
}

/// The `[tls]` table.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TlsSettings {
    #[serde(deserialize_with = "in_any_case")]
    pub(crate) mode: Mode,
    /// The certificates and keys, relative to the cluster file.
    pub(crate) directory: PathBuf,
    /// The client that commands act as, unless they have `--identity`.
    pub(crate) identity: String,
    /// Whether the HTTP port requires TLS and a certificate.
    pub(crate) metrics: bool,
}

impl Default for TlsSettings {
    fn default() -> Self {
        Self {
            mode: Mode::Require,
            directory: TLS_DIRECTORY.into(),
            identity: ADMIN.to_owned(),
            metrics: false,
        }
    }
}

/// The limits of all clients of a node together.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ClientSettings {
    /// The highest number of connections. Other nodes need none of them.
    pub(crate) connections: usize,
    /// The time without requests after which a connection is closed, in seconds.
    pub(crate) idle_seconds: u64,
    /// Bytes of long requests that arrive, and of answers that are not read.
    pub(crate) bytes: usize,
}

impl Default for ClientSettings {
    fn default() -> Self {
        let settings = TransportSettings::default();
        Self {
            connections: settings.connections_max,
            idle_seconds: settings.idle_max.as_secs(),
            bytes: settings.clients_bytes_max,
        }
    }
}

impl ClientSettings {
    /// The settings of a node's transport.
    pub(crate) fn transport(&self) -> TransportSettings {
        TransportSettings {
            connections_max: self.connections,
            idle_max: Duration::from_secs(self.idle_seconds),
            clients_bytes_max: self.bytes,
            ..TransportSettings::default()
        }
    }
}

/// How Raft or Multi-Paxos is run.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RaftSettings {
    /// The heartbeat interval, in milliseconds.
    pub(crate) heartbeat_milliseconds: u64,
    /// How long a follower waits at least, and at most half as long again, until it campaigns, in milliseconds.
    pub(crate) election_milliseconds: u64,
    /// After so many bytes of commands, and at most half as many more, a snapshot takes the log's place. A short command counts as
    /// the size of its entry in memory.
    pub(crate) snapshot_bytes: u64,
    /// How a leader confirms a read. The default is not written, so that older releases can read
    /// the file.
    #[serde(
        deserialize_with = "in_any_case",
        skip_serializing_if = "LeaderReads::is_round"
    )]
    pub(crate) reads: LeaderReads,
}

/// How a Raft leader makes sure that a read is current.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LeaderReads {
    #[default]
    Round,
    Lease,
}

impl LeaderReads {
    fn is_round(&self) -> bool {
        *self == Self::Round
    }
}

impl Default for RaftSettings {
    fn default() -> Self {
        Self {
            heartbeat_milliseconds: 50,
            election_milliseconds: 300,
            snapshot_bytes: 64 << 20,
            reads: LeaderReads::default(),
        }
    }
}

/// How atomic commit is run.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct CommitSettings {
    /// How long work, and votes, may take, in milliseconds.
    pub(crate) deadline_milliseconds: u64,
    /// After how many milliseconds it is said again what may have been lost.
    pub(crate) resend_milliseconds: u64,
    /// Three-phase commit: after how many milliseconds a process from which nothing was heard is taken to have failed.
    pub(crate) suspect_milliseconds: u64,
    /// Three-phase commit: whether it is assumed that it then has.
    pub(crate) assume_synchronous: bool,
}

impl Default for CommitSettings {
    fn default() -> Self {
        Self {
            deadline_milliseconds: 2000,
            resend_milliseconds: 200,
            suspect_milliseconds: 5000,
            assume_synchronous: false,
        }
    }
}

/// How Paxos is run.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PaxosSettings {
    /// How long a proposer that was rejected waits at least, and at most twice as long, until it tries again, in milliseconds.
    pub(crate) campaign_milliseconds: u64,
    /// After how many milliseconds it is said again, or asked again, what may have been lost.
    pub(crate) resend_milliseconds: u64,
}

impl Default for PaxosSettings {
    fn default() -> Self {
        Self {
            campaign_milliseconds: 50,
            resend_milliseconds: 200,
        }
    }
}

/// The nodes that answer reads of a primary's registers.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Reads {
    /// Only the primary.
    #[default]
    Primary,
    /// The node that the client contacts.
    Any,
}

/// The time at which a primary acknowledges a write.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Replication {
    /// After all backups have synced the write.
    #[default]
    Synchronous,
    /// After the primary has synced the write.
    Asynchronous,
}

/// A kind of objects whose copies are merged.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ObjectKind {
    /// Last-writer-wins registers.
    #[default]
    Registers,
    /// Observed-remove sets: an add wins over a remove.
    Sets,
    /// Counters that keep all concurrent updates.
    Counters,
}

/// The settings of replicated objects.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ObjectSettings {
    /// The time after which a node resends what may have been lost, in milliseconds. T-connected: also the time that a node waits for node 0.
    pub(crate) resend_milliseconds: u64,
    /// Primary-backup: the nodes that answer reads.
    #[serde(deserialize_with = "in_any_case")]
    pub(crate) reads: Reads,
    /// Primary-backup: the time at which a write is acknowledged.
    #[serde(deserialize_with = "in_any_case")]
    pub(crate) replication: Replication,
    /// Quorum: the replicas that a read waits for.
    pub(crate) read_quorum: u16,
    /// Quorum: the replicas that a write waits for.
    pub(crate) write_quorum: u16,
    /// CRDT: the kind of objects.
    #[serde(deserialize_with = "in_any_case")]
    pub(crate) kind: ObjectKind,
}

impl Default for ObjectSettings {
    fn default() -> Self {
        Self {
            resend_milliseconds: 100,
            reads: Reads::default(),
            replication: Replication::default(),
            read_quorum: 1,
            write_quorum: 1,
            kind: ObjectKind::default(),
        }
    }
}

/// The values of `--reads`.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum ReadsFlag {
    /// Raft: a majority confirms each read.
    Round,
    /// Raft: no round, but stale if clocks drift by over 5%.
    Lease,
    /// Primary-backup: only the primary serves reads.
    Primary,
    /// Primary-backup: any node serves reads.
    Any,
}

impl ReadsFlag {
    /// The protocol that this value applies to, if `chosen` is not one.
    pub(crate) fn protocol(self, chosen: Protocol) -> Protocol {
        match self {
            Self::Round if chosen.has_keys() => chosen,
            Self::Round | Self::Lease => Protocol::Raft,
            Self::Primary | Self::Any => Protocol::PrimaryBackup,
        }
    }

    fn apply_to(self, cluster: &mut Cluster) {
        match self {
            Self::Round => cluster.raft.reads = LeaderReads::Round,
            Self::Lease => cluster.raft.reads = LeaderReads::Lease,
            Self::Primary => cluster.objects.reads = Reads::Primary,
            Self::Any => cluster.objects.reads = Reads::Any,
        }
    }

    fn is_setting_of(self, cluster: &Cluster) -> bool {
        match self {
            Self::Round => cluster.raft.reads == LeaderReads::Round,
            Self::Lease => cluster.raft.reads == LeaderReads::Lease,
            Self::Primary => cluster.objects.reads == Reads::Primary,
            Self::Any => cluster.objects.reads == Reads::Any,
        }
    }
}

/// The flags of a new cluster that apply to only one protocol.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct ObjectArguments {
    /// How reads are served [default: round, or primary].
    #[arg(long)]
    pub(crate) reads: Option<ReadsFlag>,
    /// Primary-backup: when to acknowledge writes [default: synchronous].
    #[arg(long)]
    pub(crate) replication: Option<Replication>,
    /// Quorum: the read and write quorum sizes [default: 1,1].
    #[arg(long, value_name = "R,W", value_parser = quorums)]
    pub(crate) quorums: Option<(u16, u16)>,
    /// CRDT: the object type [default: registers].
    #[arg(long)]
    pub(crate) objects: Option<ObjectKind>,
}

fn quorums(text: &str) -> Result<(u16, u16), String> {
    let sizes = text.split_once(',');
    let sizes = sizes.and_then(|(read, write)| Some((read.parse().ok()?, write.parse().ok()?)));
    sizes.ok_or_else(|| "expected two numbers, such as 2,2".to_owned())
}

impl ObjectArguments {
    /// Changes the settings of a new cluster.
    pub(crate) fn apply_to(&self, cluster: &mut Cluster) -> Result<()> {
        let protocol = cluster.protocol;
        if let Some(reads) = self.reads.filter(|it| it.protocol(protocol) != protocol) {
            let its = reads.protocol(protocol);
            bail!(
                "--reads {} applies to {its}, not to {protocol}: omit it, or pass --protocol {its}",
                name(reads)
            );
        }
        let flags = [
            (
                "--replication",
                self.replication.is_some(),
                Protocol::PrimaryBackup,
            ),
            ("--quorums", self.quorums.is_some(), Protocol::Quorum),
            ("--objects", self.objects.is_some(), Protocol::Crdt),
        ];
        let mut strange = flags
            .into_iter()
            .filter(|(_, is_given, its)| *is_given && *its != protocol);
        if let Some((flag, _, its)) = strange.next() {
            bail!("{flag} applies to {its}, not to {protocol}: omit it, or pass --protocol {its}");
        }
        let default = ObjectSettings::default();
        let (read_quorum, write_quorum) = self
            .quorums
            .unwrap_or((default.read_quorum, default.write_quorum));
        cluster.objects = ObjectSettings {
            replication: self.replication.unwrap_or(default.replication),
            read_quorum,
            write_quorum,
            kind: self.objects.unwrap_or(default.kind),
            ..default
        };
        if let Some(reads) = self.reads {
            reads.apply_to(cluster);
        }
        Ok(())
    }

    /// Each flag, and whether it asks for another cluster than this one.
    pub(crate) fn differences(&self, cluster: &Cluster) -> [(&'static str, bool); 4] {
        let settings = &cluster.objects;
        let quorums = (settings.read_quorum, settings.write_quorum);
        [
            (
                "--reads",
                self.reads
                    .is_some_and(|reads| !reads.is_setting_of(cluster)),
            ),
            (
                "--replication",
                self.replication
                    .is_some_and(|replication| replication != settings.replication),
            ),
            (
                "--quorums",
                self.quorums.is_some_and(|sizes| sizes != quorums),
            ),
            (
                "--objects",
                self.objects.is_some_and(|kind| kind != settings.kind),
            ),
        ]
    }
}

impl Cluster {
    /// A cluster of so many nodes on this machine, at ports from this one on.
    pub(crate) fn local(
        name: &str,
        protocol: Protocol,
        nodes: u16,
        port: u16,
        metrics: bool,
    ) -> Result<Self> {
        let ports = |first: u16| -> Result<Vec<Address>> {
            let ports = (0..nodes).map(|node| first.checked_add(node));
            let ports: Option<Vec<_>> = ports.collect();
            let ports = ports.context("the nodes need ports above 65535: use a lower --port")?;
            let addresses = ports.into_iter().map(|port| ([127, 0, 0, 1], port));
            let addresses = addresses.map(|address| SocketAddr::from(address).into());
            Ok(addresses.collect())
        };
        let metrics = match metrics {
            true => ports(port.saturating_add(nodes))?,
            false => Vec::new(),
        };
        Ok(Self {
            name: name.to_owned(),
            protocol,
            nodes: ports(port)?,
            disks: Vec::new(),
            metrics,
            allow_remote: false,
            room_bytes: room_bytes(),
            disk_reserve_bytes: disk_reserve_bytes(),
            clients: ClientSettings::default(),
            raft: RaftSettings::default(),
            commit: CommitSettings::default(),
            paxos: PaxosSettings::default(),
            objects: ObjectSettings::default(),
            tls: None,
            file: PathBuf::new(),
            credentials: None,
            roster: None,
        })
    }

    /// Takes the tuning and the TLS settings of a cluster that this one replaces. The certificates
    /// get the default directory, because the other cluster's files must stay unchanged. TLS
    /// is required, because a new cluster has no clients that still use plain text.
    pub(crate) fn inherit(&mut self, earlier: &Self) {
        self.room_bytes = earlier.room_bytes;
        self.disk_reserve_bytes = earlier.disk_reserve_bytes;
        self.clients = earlier.clients.clone();
        self.raft = earlier.raft.clone();
        if self.protocol != Protocol::Raft {
            self.raft.reads = LeaderReads::Round;
        }
        self.tls = earlier.tls.clone().map(|tls| TlsSettings {
            mode: Mode::Require,
            directory: TLS_DIRECTORY.into(),
            identity: earlier.name_of_next_admin(),
            ..tls
        });
    }

    /// The incarnation of each node's data, as far as the file names them.
    pub(crate) fn disks(&self) -> Disks {
        (0..)
            .map(ProcessId)
            .zip(self.disks.iter().cloned())
            .collect()
    }

    /// The settings that safety or the promised consistency depends on. Stores keep these names
    /// and values, so they are a stored format. The store's identity covers the cluster's name and
    /// the kind of its objects.
    pub(crate) fn fixed_settings(&self) -> FixedSettings {
        let objects = self.objects;
        let mut settings = vec![
            ("protocol", self.protocol.to_string()),
            ("nodes", self.nodes.len().to_string()),
        ];
        match self.protocol {
            Protocol::PrimaryBackup => settings.extend([
                ("objects.reads", name(objects.reads)),
                ("objects.replication", name(objects.replication)),
            ]),
            Protocol::Quorum => settings.extend([
                ("objects.read-quorum", objects.read_quorum.to_string()),
                ("objects.write-quorum", objects.write_quorum.to_string()),
            ]),
            Protocol::Raft
            | Protocol::MultiPaxos
            | Protocol::TwoPhaseCommit
            | Protocol::ThreePhaseCommit
            | Protocol::Paxos
            | Protocol::TConnected
            | Protocol::Abd
            | Protocol::Causal
            | Protocol::Crdt => {}
        }
        let settings = settings.into_iter();
        settings
            .map(|(name, value)| (name.to_owned(), value))
            .collect()
    }

    /// Whether leaders serve reads from leases.
    pub(crate) fn has_leases(&self) -> bool {
        self.raft.reads == LeaderReads::Lease
    }

    /// The numbers of its nodes.
    pub(crate) fn numbers(&self) -> Range<u16> {
        0..self.nodes.len() as u16
    }

    /// Writes the file, and syncs it.
    pub(crate) fn write(&self, file: &Path) -> Result<()> {
        let text = toml::to_string(self)?;
        let written = File::create(file).and_then(|mut file| {
            file.write_all(text.as_bytes())?;
            file.sync_all()
        });
        written.with_context(|| format!("cannot write {}", file.display()))
    }
}

/// Reads the name of a variant, whatever its letter case.
fn in_any_case<'de, D: Deserializer<'de>, T: DeserializeOwned>(file: D) -> Result<T, D::Error> {
    let name = String::deserialize(file)?.to_ascii_lowercase();
    T::deserialize(name.into_deserializer())
}

/// The spelling of a value on the command line and in the file.
fn name(value: impl ValueEnum) -> String {
    let value = value.to_possible_value().expect("no value is skipped");
    value.get_name().to_owned()
}
