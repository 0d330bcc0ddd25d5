//! The services that nodes offer, one for each protocol that they run: all that the command line knows of them.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_command::load::Sample;
use quorate_node::cluster_name;
use quorate_node::storage::DiskDelay;
use quorate_node::tls::Principal;
use quorate_node::transport::CallError;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::bench::workload::Bench;
use crate::client::values::read_at_most;
use crate::client::{ClientArguments, values};
use crate::config::validation::{WrongSetting, expect, expect_positive};
use crate::config::{Cluster, ObjectKind, Protocol, RaftSettings};
use crate::members::roster_file::RosterFile;
use crate::output::{Exit, Format, note};
use crate::serve::host::Host;

pub(crate) mod keys;
pub(crate) mod ledger;
pub(crate) mod objects;
pub(crate) mod registers;

use keys::Keys;
use ledger::Accounts;
use objects::Objects;
use registers::Registers;

/// A service that nodes offer.
pub(crate) trait Service {
    /// Its objects, as clients call them.
    fn objects(&self) -> &'static str;

    /// The name of the protocol in the handshakes of nodes and clients.
    fn handshake(&self) -> &'static str;

    /// Commands to begin with.
    fn examples(&self) -> [&'static str; 3];

    /// Refuses a cluster whose nodes or settings make no sense for it.
    fn check(&self, cluster: &Cluster) -> Result<(), WrongSetting>;

    /// Runs a node until it is stopped.
    fn run<'a>(&self, host: Host<'a>) -> LocalBoxFuture<'a, Result<()>>;

    /// Waits until the cluster serves without the `lost` nodes. Returns false after too long.
    fn serves<'a>(&self, cluster: &'a Cluster, lost: &'a [u16]) -> LocalBoxFuture<'a, bool>;

    /// Prints the status of each node.
    fn status(&self, cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit>;

    /// Measures its operations under load.
    fn measure<'a>(&self, bench: &'a Bench<'a>) -> LocalBoxFuture<'a, Result<Vec<Sample>>>;

    /// Whether a load on it can be recorded as a history.
    fn has_history(&self) -> bool;

    /// A client for experiments. It stays at a node where others may not have seen yet what that one has shown. Merged sets and
    /// counters have none.
    fn client(
        &self,
        cluster: &Cluster,
        node: ProcessId,
        patience: Duration,
    ) -> Option<Box<dyn Client>>;

    /// Whether an object takes only the first of all writes.
    fn is_write_once(&self) -> bool {
        false
    }
}

/// A client that writes numbers to objects, and reads them.
pub(crate) trait Client {
    /// Writes an object. Returns whether it holds the number: one that is written only once may hold another.
    fn write(&mut self, name: String, number: u64) -> LocalBoxFuture<'_, Result<bool, CallError>>;

    /// Reads an object; `None` before the first write.
    fn read(&mut self, name: String) -> LocalBoxFuture<'_, Result<Option<u64>, CallError>>;
}

/// The number that was written as text.
fn number(value: &Bytes) -> Result<u64, CallError> {
    let number = str::from_utf8(value)
        .ok()
        .and_then(|text| text.parse().ok());
    number.ok_or_else(|| CallError::NotDone {
        why: "the object does not hold a number".into(),
    })
}

/// The state of a node's disk, as `status` shows it.
fn disk(is_low: bool, delay: Option<DiskDelay>) -> Value {
    match delay {
        _ if is_low => "nearly full".into(),
        Some(DiskDelay::Shrinking(time)) => format!("shrinking ({} s)", time.as_secs()).into(),
        Some(DiskDelay::Slow(time)) => format!("slow ({} ms)", time.as_millis()).into(),
        _ => "ok".into(),
    }
}

/// Prints the value of a register, if it was written.
fn print_register(format: Format, value: Option<Bytes>) -> Result<Exit> {
    let Some(value) = value else {
        note("quorate: the register has not been written");
        return Ok(Exit::Absent);
    };
    format.print(&value, values::object([("value", &value[..])]))?;
    Ok(Exit::Done)
}

impl Cluster {
    /// The service that its nodes offer.
    pub(crate) fn service(&self) -> &'static dyn Service {
        match (self.protocol, self.objects.kind) {
            (Protocol::Raft, _) => &Keys::OnRaft,
            (Protocol::MultiPaxos, _) => &Keys::OnMultiPaxos,
            (Protocol::TwoPhaseCommit, _) => &Accounts::InTwoPhases,
            (Protocol::ThreePhaseCommit, _) => &Accounts::InThreePhases,
            (Protocol::Paxos, _) => &Registers,
            (Protocol::PrimaryBackup, _) => &Objects::PrimaryBackup,
            (Protocol::TConnected, _) => &Objects::TConnected,
            (Protocol::Abd | Protocol::Quorum, _) => &Objects::Quorum,
            (Protocol::Causal, _) => &Objects::Causal,
            (Protocol::Crdt, ObjectKind::Registers) => &Objects::MergedRegisters,
            (Protocol::Crdt, ObjectKind::Sets) => &Objects::MergedSets,
            (Protocol::Crdt, ObjectKind::Counters) => &Objects::MergedCounters,
        }
    }

    /// Reads a cluster's file.
    pub(crate) fn read(file: &Path) -> Result<Self> {
        let cluster = Self::read_edited(file)?;
        if cluster.roster.is_some() {
            RosterFile::beside(file, &cluster).check_nodes()?;
        }
        Ok(cluster)
    }

    /// Like [`Cluster::read`], but accepts `nodes` that contradict the roster file.
    pub(crate) fn read_edited(file: &Path) -> Result<Self> {
        let what = || {
            format!(
                "cannot load the cluster file {} (choose one with --config FILE)",
                file.display()
            )
        };
        let text = read_text(file).with_context(what)?;
        let mut cluster: Self = toml::from_str(&text).with_context(what)?;
        cluster.file = file.to_owned();
        if let Err(wrong) = cluster.check() {
            let file = file.display();
            let place = wrong.line(&text);
            let place =
                place.map_or_else(|| file.to_string(), |line| format!("{file}, line {line}"));
            return Err(wrong).context(place);
        }
        if cluster.protocol == Protocol::Raft {
            cluster.roster = RosterFile::beside(file, &cluster).read();
        }
        Ok(cluster)
    }

    /// Reads the file of a cluster that has these objects for its clients, and loads the client's
    /// certificate.
    pub(crate) fn read_with(arguments: &ClientArguments, wanted: &[&str]) -> Result<Self> {
        let file = &arguments.config;
        let mut cluster = Self::read(file)?;
        let offers = cluster.service().objects();
        if !wanted.contains(&offers) {
            bail!(
                "{} describes a {} cluster, which has {offers} and no {}: see `quorate --help`",
                file.display(),
                cluster.protocol,
                wanted.join(" or ")
            );
        }
        cluster.load_client(file, arguments.identity.as_deref())?;
        Ok(cluster)
    }

    /// Like [`Cluster::read_with`], for a command that only Raft has.
    pub(crate) fn read_of_raft(arguments: &ClientArguments, command: &str) -> Result<Self> {
        let cluster = Self::read_with(arguments, &["keys"])?;
        if cluster.protocol != Protocol::Raft {
            bail!(
                "`{command}` needs Raft, but {} describes a {} cluster: to switch, run \
                 `quorate backup` and `quorate restore --protocol raft`",
                arguments.config.display(),
                cluster.protocol
            );
        }
        Ok(cluster)
    }

    /// Refuses settings that make no sense.
    pub(crate) fn check(&self) -> Result<(), WrongSetting> {
        cluster_name::check(&self.name).map_err(|why| WrongSetting::new("name", why))?;
        let nodes = self.nodes.len();
        expect(nodes > 0, "nodes", "a cluster needs at least one node")?;
        let max = ProcessSet::PROCESSES_MAX;
        let too_many = format!("{nodes} nodes are too many: the maximum is {max}");
        expect(nodes <= max, "nodes", too_many)?;
        let mut known = BTreeSet::new();
        for (setting, addresses, allows_remote, tls) in [
            (
                "nodes",
                &self.nodes,
                self.allows_remote_nodes(),
                "mode = \"require\"",
            ),
            (
                "metrics",
                &self.metrics,
                self.allows_remote_metrics(),
                "metrics = true",
            ),
        ] {
            for address in addresses {
                let is_twice = format!("{address} appears twice: each node needs its own address");
                expect(known.insert(address), setting, is_twice)?;
                let is_remote = format!(
                    "{address} can be reached from other machines, but traffic is neither \
                     encrypted nor authenticated: use loopback addresses, set {tls} in [tls], \
                     or set allow-remote = true on a trusted network"
                );
                expect(address.is_local() || allows_remote, setting, is_remote)?;
            }
        }
        expect(
            self.disks.is_empty() || self.disks.len() == nodes,
            "disks",
            "`disks` must be empty or have one entry per node, as written by `quorate cluster`",
        )?;
        expect(
            self.metrics.is_empty() || self.metrics.len() == nodes,
            "metrics",
            "`metrics` must be empty or have one address per node",
        )?;
        if let Some(tls) = &self.tls {
            let checked = Principal::check_name(&tls.identity);
            checked.map_err(|why| WrongSetting::new("tls.identity", why))?;
        }
        expect_positive("clients.connections", self.clients.connections as u64)?;
        expect_positive("clients.idle-seconds", self.clients.idle_seconds)?;
        let RaftSettings {
            heartbeat_milliseconds,
            election_milliseconds,
            ..
        } = self.raft;
        expect_positive("raft.heartbeat-milliseconds", heartbeat_milliseconds)?;
        expect(
            election_milliseconds / 2 >= heartbeat_milliseconds,
            "raft.election-milliseconds",
            "election-milliseconds is less than twice heartbeat-milliseconds: followers would \
             start elections against a healthy leader",
        )?;
        let protocol = self.protocol;
        expect(
            !self.has_leases() || protocol == Protocol::Raft,
            "raft.reads",
            format!("reads = \"lease\" needs raft, because {protocol} has no leases"),
        )?;
        self.service().check(self)
    }
}

/// How long they have until they serve.
const SERVES_WITHIN: Duration = Duration::from_secs(60);

/// A denial shows that a node runs, so `quorate cluster` also starts with a revoked identity.
pub(crate) fn is_response<T>(result: Result<T, CallError>) -> bool {
    result.map_or_else(|error| error.is_denied(), |_| true)
}

/// Waits until each voter but the `lost` ones answers, or for too long: then it returns false.
pub(crate) async fn all_answer(
    cluster: &Cluster,
    lost: &[u16],
    answers: impl AsyncFn(ProcessId) -> bool,
) -> bool {
    let deadline = Instant::now() + SERVES_WITHIN;
    for node in cluster
        .voters()
        .into_iter()
        .filter(|node| !lost.contains(node))
    {
        while !answers(ProcessId(node)).await {
            if Instant::now() > deadline {
                return false;
            }
            sleep(Duration::from_millis(20)).await;
        }
    }
    true
}

/// The text of a cluster's file.
fn read_text(file: &Path) -> Result<String> {
    // Far more than the settings of any cluster take.
    const BYTES_MAX: usize = 1 << 20;
    let bytes = read_at_most(File::open(file)?, BYTES_MAX)?;
    let bytes = bytes.with_context(|| format!("the file is longer than {BYTES_MAX} bytes"))?;
    Ok(String::from_utf8(bytes)?)
}
