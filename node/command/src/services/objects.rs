//! Replicated objects: the services, and the commands of their clients.

use std::cell::Cell;
use std::fmt::Display;
use std::num::NonZeroU16;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::{LocalBoxFuture, join_all};
use futures_util::stream::FuturesUnordered;
use quorate::protocol::{ProcessId, Protocol as AnyProtocol};
use quorate::replication::operation_based::{self, OperationBased};
use quorate::replication::primary_backup::{self, PrimaryBackup};
use quorate::replication::quorum::{self, QuorumRegisters};
use quorate::replication::state_based::{self, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{Output, Request, SetWrite};
use quorate_command::load::Sample;
use quorate_node::replication::{
    CAUSAL_REGISTERS, Client, Counters, Limit, MERGED_COUNTERS, MERGED_REGISTERS, MERGED_SETS,
    Objects as Kind, PRIMARY_BACKUP_REGISTERS, QUORUM_REGISTERS, Registers, ReplicationSettings,
    Service as NodeService, Sets, Status, T_CONNECTED_REGISTERS, set_has_room,
};
use quorate_node::transport::CallError;
use quorate_servers::Server;
use tokio::time::{Instant, sleep};

use super::{SERVES_WITHIN, Service, all_answer, disk, print_register, registers};
use crate::bench::workload::{Bench, LoadClient, PATIENCE, for_each_key};
use crate::client::values::{self, ValueArguments};
use crate::client::{ClientArguments, ObjectClientArguments};
use crate::config::validation::{WrongSetting, expect_positive};
use crate::config::{Cluster, ObjectSettings, Protocol, Reads, Replication};
use crate::output::{Exit, Format, Rows};
use crate::runtime::single_threaded;
use crate::serve::host::Host;
use crate::services;

/// The service, by the protocol and the kind of its objects.
pub(crate) enum Objects {
    /// Registers at a primary.
    PrimaryBackup,
    /// Registers whose writes a centre orders.
    TConnected,
    /// Registers at quorums.
    Quorum,
    /// Registers of causal memory.
    Causal,
    /// Registers whose copies are merged.
    MergedRegisters,
    /// Sets, likewise.
    MergedSets,
    /// Counters, likewise.
    MergedCounters,
}

impl Service for Objects {
    fn objects(&self) -> &'static str {
        match self {
            Self::PrimaryBackup
            | Self::TConnected
            | Self::Quorum
            | Self::Causal
            | Self::MergedRegisters => "registers",
            Self::MergedSets => "sets",
            Self::MergedCounters => "counters",
        }
    }

    fn handshake(&self) -> &'static str {
        match self {
            Self::PrimaryBackup => PRIMARY_BACKUP_REGISTERS,
            Self::TConnected => T_CONNECTED_REGISTERS,
            Self::Quorum => QUORUM_REGISTERS,
            Self::Causal => CAUSAL_REGISTERS,
            Self::MergedRegisters => MERGED_REGISTERS,
            Self::MergedSets => MERGED_SETS,
            Self::MergedCounters => MERGED_COUNTERS,
        }
    }

    fn examples(&self) -> [&'static str; 3] {
        match self {
            Self::MergedSets => ["add colours blue", "read colours", "remove colours blue"],
            Self::MergedCounters => ["count visits", "count visits 5", "read visits"],
            _ => [
                "write greeting hello",
                "read greeting",
                "read greeting --node 2",
            ],
        }
    }

    fn check(&self, cluster: &Cluster) -> Result<(), WrongSetting> {
        let resend = cluster.objects.resend_milliseconds;
        expect_positive("objects.resend-milliseconds", resend)?;
        let (setting, protocol) = match self {
            Self::PrimaryBackup => ("nodes", primary_backup(cluster).map(drop)),
            Self::Quorum => ("objects", quorums(cluster).map(drop)),
            _ => ("nodes", processes(cluster).map(drop)),
        };
        protocol.map_err(|error| WrongSetting::new(setting, error))
    }

    fn run<'a>(&self, host: Host<'a>) -> LocalBoxFuture<'a, Result<()>> {
        let cluster = host.cluster;
        match self {
            Self::PrimaryBackup => {
                serve::<Registers, _>(host, primary_backup(cluster), |_, _| true)
            }
            Self::TConnected => {
                let protocol = processes(cluster).map(TConnected::<String, Bytes>::new);
                serve::<Registers, _>(host, protocol, |_, _| true)
            }
            Self::Quorum => serve::<Registers, _>(host, quorums(cluster), |_, _| true),
            Self::Causal => {
                let protocol = processes(cluster)
                    .map(OperationBased::<String, operation_based::Register<Bytes>>::new);
                serve::<Registers, _>(host, protocol, |_, _| true)
            }
            Self::MergedRegisters => {
                let protocol = processes(cluster)
                    .map(StateBased::<String, state_based::LastWriterWins<Bytes>>::new);
                serve::<Registers, _>(host, protocol, |_, _| true)
            }
            Self::MergedSets => {
                let protocol = processes(cluster)
                    .map(StateBased::<String, state_based::ObservedRemoveSet<Bytes>>::new);
                serve::<Sets, _>(host, protocol, set_has_room)
            }
            Self::MergedCounters => {
                let protocol =
                    processes(cluster).map(StateBased::<String, state_based::Counter>::new);
                serve::<Counters, _>(host, protocol, |_, _| true)
            }
        }
    }

    fn serves<'a>(&self, cluster: &'a Cluster, lost: &'a [u16]) -> LocalBoxFuture<'a, bool> {
        match self {
            Self::MergedSets => Box::pin(all_serve::<Sets>(cluster, lost)),
            Self::MergedCounters => Box::pin(all_serve::<Counters>(cluster, lost)),
            _ => Box::pin(all_serve::<Registers>(cluster, lost)),
        }
    }

    fn status(&self, cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
        match self {
            Self::MergedSets => status::<Sets>(cluster, arguments),
            Self::MergedCounters => status::<Counters>(cluster, arguments),
            _ => status::<Registers>(cluster, arguments),
        }
    }

    fn measure<'a>(&self, bench: &'a Bench<'a>) -> LocalBoxFuture<'a, Result<Vec<Sample>>> {
        match self {
            Self::MergedSets => {
                let add = || SetWrite::Add(vec![fastrand::u8(ELEMENTS)].into());
                Box::pin(load::<Sets>(bench, "add", add, |set| {
                    let is_added = |it: &Bytes| matches!(it[..], [it] if ELEMENTS.contains(&it));
                    !set.is_empty() && set.iter().all(is_added)
                }))
            }
            Self::MergedCounters => Box::pin(load::<Counters>(bench, "count", || 1, |it| *it > 0)),
            _ => Box::pin(load_registers(bench)),
        }
    }

    fn has_history(&self) -> bool {
        self.objects() == "registers"
    }

    fn client(
        &self,
        cluster: &Cluster,
        node: ProcessId,
        patience: Duration,
    ) -> Option<Box<dyn services::Client>> {
        let client = self
            .has_history()
            .then(|| client::<Registers>(cluster, node, patience));
        client.map(|client| Box::new(client) as Box<dyn services::Client>)
    }
}

impl services::Client for Client<Registers> {
    fn write(&mut self, name: String, number: u64) -> LocalBoxFuture<'_, Result<bool, CallError>> {
        Box::pin(async move {
            Client::write(self, name, number.to_string().into()).await?;
            Ok(true)
        })
    }

    fn read(&mut self, name: String) -> LocalBoxFuture<'_, Result<Option<u64>, CallError>> {
        Box::pin(async move {
            let value = Client::read(self, name).await?;
            value.as_ref().map(services::number).transpose()
        })
    }
}

fn processes(cluster: &Cluster) -> Result<NonZeroU16> {
    let nodes = u16::try_from(cluster.nodes.len()).ok();
    let nodes = nodes.and_then(NonZeroU16::new);
    nodes.context("a cluster needs at least one node")
}

/// The first node is the primary, and each other one a backup.
fn primary_backup(cluster: &Cluster) -> Result<PrimaryBackup<String, Bytes>> {
    let ObjectSettings {
        reads, replication, ..
    } = cluster.objects;
    let processes = processes(cluster)?.get();
    Ok(PrimaryBackup::new(primary_backup::Configuration {
        processes,
        backups: processes - 1,
        replication: match replication {
            Replication::Synchronous => primary_backup::Replication::Synchronous,
            Replication::Asynchronous => primary_backup::Replication::Asynchronous,
        },
        reads: match reads {
            Reads::Primary => primary_backup::Reads::Primary,
            Reads::Any => primary_backup::Reads::Any,
        },
    })?)
}

/// Each node has a replica.
fn quorums(cluster: &Cluster) -> Result<QuorumRegisters<String, Bytes>> {
    let linearizable = quorum::Configuration::linearizable(processes(cluster)?.get());
    let configuration = match cluster.protocol {
        Protocol::Quorum => quorum::Configuration {
            read_quorum: cluster.objects.read_quorum,
            write_quorum: cluster.objects.write_quorum,
            tags: quorum::Tags::Clock,
            repair: quorum::Repair::Background,
            hands_off: true,
            ..linearizable
        },
        _ => linearizable,
    };
    Ok(QuorumRegisters::new(configuration)?)
}

/// Runs a node.
fn serve<'a, K, P>(
    host: Host<'a>,
    protocol: Result<P>,
    has_room: Limit<P::State, K::Write>,
) -> LocalBoxFuture<'a, Result<()>>
where
    K: Kind,
    P: AnyProtocol<Request = Request<String, K::Write>, Output = Output<K::Value>> + Send + 'static,
    P::State: Send + 'static,
{
    Box::pin(async move {
        let store = host.open()?;
        let settings = ReplicationSettings {
            resend: Duration::from_millis(host.cluster.objects.resend_milliseconds),
        };
        let service = NodeService::<K, P::State>::new(settings, store.opened());
        let service = service.with_limit(has_room).with_disk(host.disk());
        host.run(store, protocol?, service, Server::new).await
    })
}

/// A client that stays at a node.
pub(crate) fn client<K: Kind>(cluster: &Cluster, node: ProcessId, patience: Duration) -> Client<K> {
    let (name, protocol) = (&cluster.name, cluster.service().handshake());
    Client::new(name, protocol, cluster.nodes.clone(), node, patience)
        .with_tls(cluster.credentials.clone())
}

async fn all_serve<K: Kind>(cluster: &Cluster, lost: &[u16]) -> bool {
    let client = client::<K>(cluster, ProcessId(0), SERVES_WITHIN);
    all_answer(cluster, lost, async |node| {
        super::is_response(client.status(node).await)
    })
    .await
}

/// Writes a register.
pub(crate) fn write(
    arguments: &ObjectClientArguments,
    name: String,
    value: ValueArguments,
) -> Result<Exit> {
    let cluster = Cluster::read_with(&arguments.client, &["registers"])?;
    let value = value.read(false)?;
    if cluster.protocol == Protocol::Paxos {
        return registers::write(any_node(arguments)?, name, value);
    }
    change::<Registers>(arguments, &cluster, name, value)
}

/// Adds an element to a set.
pub(crate) fn add(
    arguments: &ObjectClientArguments,
    name: String,
    element: String,
) -> Result<Exit> {
    let cluster = Cluster::read_with(&arguments.client, &["sets"])?;
    change::<Sets>(arguments, &cluster, name, SetWrite::Add(element.into()))
}

/// Removes an element from a set.
pub(crate) fn remove(
    arguments: &ObjectClientArguments,
    name: String,
    element: String,
) -> Result<Exit> {
    let cluster = Cluster::read_with(&arguments.client, &["sets"])?;
    change::<Sets>(arguments, &cluster, name, SetWrite::Remove(element.into()))
}

/// Adds a number to a counter.
pub(crate) fn count(arguments: &ObjectClientArguments, name: String, number: i64) -> Result<Exit> {
    let cluster = Cluster::read_with(&arguments.client, &["counters"])?;
    change::<Counters>(arguments, &cluster, name, number)
}

/// Prints an object.
pub(crate) fn read(arguments: &ObjectClientArguments, name: String) -> Result<Exit> {
    let kinds = ["registers", "sets", "counters"];
    let cluster = Cluster::read_with(&arguments.client, &kinds)?;
    if cluster.protocol == Protocol::Paxos {
        return registers::read(any_node(arguments)?, name);
    }
    match cluster.service().objects() {
        "sets" => show::<Sets>(arguments, &cluster, name, print_set),
        "counters" => show::<Counters>(arguments, &cluster, name, print_number),
        _ => show::<Registers>(arguments, &cluster, name, print_register),
    }
}

/// The arguments of a client that any node will do for.
fn any_node(arguments: &ObjectClientArguments) -> Result<&ClientArguments> {
    if arguments.node.is_some() {
        bail!("--node does not apply to Paxos, because all nodes return the same value");
    }
    Ok(&arguments.client)
}

fn change<K: Kind>(
    arguments: &ObjectClientArguments,
    cluster: &Cluster,
    name: String,
    write: K::Write,
) -> Result<Exit> {
    ask::<K>(arguments, cluster, async |client| {
        client.write(name, write).await?;
        arguments.client.format.print_done()?;
        Ok(Exit::Done)
    })
}

fn show<K: Kind>(
    arguments: &ObjectClientArguments,
    cluster: &Cluster,
    name: String,
    print: fn(Format, K::Value) -> Result<Exit>,
) -> Result<Exit> {
    ask::<K>(arguments, cluster, async |client| {
        print(arguments.client.format, client.read(name).await?)
    })
}

/// Asks the node that is given. The default is node 0, so that successive commands stay with one
/// node. ABD is linearizable at every node, so its default is the node that answers first.
fn ask<K: Kind>(
    arguments: &ObjectClientArguments,
    cluster: &Cluster,
    what: impl AsyncFnOnce(Client<K>) -> Result<Exit>,
) -> Result<Exit> {
    let patience = arguments.client.timeout;
    let at = |node| client::<K>(cluster, node, patience);
    let count = u16::try_from(cluster.nodes.len())?;
    let runtime = single_threaded()?;
    match arguments.node {
        Some(node) if node >= count => {
            bail!(
                "there is no node {node}: the cluster has nodes 0 to {}",
                count - 1
            )
        }
        Some(node) => runtime.block_on(what(at(ProcessId(node)))),
        None if cluster.protocol == Protocol::Abd => runtime.block_on(async {
            let clients = (0..count).map(ProcessId).map(at);
            what(first_to_answer(clients).await?).await
        }),
        None => runtime.block_on(what(at(ProcessId(0)))).context(
            "at node 0, the default (--node N selects another node, which may lack your earlier \
             writes)",
        ),
    }
}

/// The client whose node answers first. If none does, the error is a denial, or has each
/// node's reason.
async fn first_to_answer<K: Kind>(
    clients: impl Iterator<Item = Client<K>>,
) -> Result<Client<K>, CallError> {
    let attempts = clients.enumerate();
    let mut attempts: FuturesUnordered<_> = attempts
        .map(async |(node, client)| (node, client.connect().await, client))
        .collect();
    let (mut reasons, mut denial) = (Vec::new(), None);
    while let Some((node, connected, client)) = attempts.next().await {
        match connected {
            Ok(()) => return Ok(client),
            Err(error) if error.is_denied() => denial = Some(error),
            Err(error) => reasons.push(format!("node {node}: {}", error.why())),
        }
    }
    reasons.sort();
    Err(denial.unwrap_or_else(|| CallError::NotDone {
        why: reasons.join("; ").into(),
    }))
}

/// Prints the elements of a set, one in each line.
fn print_set(format: Format, elements: impl IntoIterator<Item = Bytes>) -> Result<Exit> {
    for element in elements {
        format.print(&element, values::object([("element", &element[..])]))?;
    }
    Ok(Exit::Done)
}

fn print_number(format: Format, number: impl Display) -> Result<Exit> {
    // JSON has no bound on numbers, but readers have.
    let text = number.to_string();
    format.print(&text, serde_json::json!({"value": text}))?;
    Ok(Exit::Done)
}

/// Prints the status of each node.
fn status<K: Kind>(cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
    let runtime = single_threaded()?;
    let client = client::<K>(cluster, ProcessId(0), arguments.timeout);
    let nodes: Vec<_> = client.nodes().collect();
    let all = runtime.block_on(join_all(nodes.iter().map(|(node, _)| client.status(*node))));
    let mut rows = Rows::new(&["node", "address", "pending requests", "disk"]);
    let is_well = |status: &Result<Status, _>| status.as_ref().is_ok_and(|it| !it.is_disk_low);
    let failure = Exit::unanswered(all.iter().filter_map(|status| status.as_ref().err()));
    let are_well = all.iter().all(is_well);
    for ((node, address), status) in nodes.iter().zip(all) {
        let cells = status.map(|status| {
            [
                status.pending.into(),
                disk(status.is_disk_low, client.disk_delay(*node)),
            ]
        });
        rows.add_node(*node, address, cells);
    }
    rows.print(arguments.format)?;
    Ok(Exit::done_if(are_well, failure))
}

/// The 16 elements that are added to each set.
const ELEMENTS: RangeInclusive<u8> = b'a'..=b'p';

/// Clients, each at a node, which take turns.
fn clients<K: Kind>(bench: &Bench<'_>) -> Vec<LoadClient<Arc<Client<K>>>> {
    let next = Cell::new(0);
    let nodes = bench.cluster.nodes.len();
    bench.clients(bench.shared(|| {
        let node = next.replace((next.get() + 1) % nodes);
        client::<K>(bench.cluster, ProcessId(node as u16), PATIENCE)
    }))
}

fn name(number: u64) -> String {
    format!("object-{number:04}")
}

/// Measures a write and a read, each of which takes the number of an object. `is_written` tells
/// from an object's value whether a write has reached it.
async fn measure<K: Kind>(
    bench: &Bench<'_>,
    work: &str,
    write: impl AsyncFn(&LoadClient<Arc<Client<K>>>, u64) -> Result<()>,
    read: impl AsyncFn(&LoadClient<Arc<Client<K>>>, u64) -> Result<()>,
    is_written: fn(&K::Value) -> bool,
) -> Result<Vec<Sample>> {
    let keys = bench.workload.keys_of(bench.cluster.protocol);
    let readable = bench.readable(keys);
    if !bench.is_preloaded {
        let write_at = async |client: &mut _, number| write(client, number).await;
        for_each_key(&mut clients::<K>(&bench.bulk(readable)), readable, write_at).await?;
        await_replication::<K>(bench, readable, is_written).await?;
    }
    let any = |keys| bench.workload.choose(keys);
    let write = (work, async |client: &mut _| write(client, any(keys)).await);
    let read = ("read", async |client: &mut _| {
        read(client, any(readable)).await
    });
    bench
        .measure_both(&mut clients::<K>(bench), write, read)
        .await
}

/// Waits until each node shows all objects. Weakly consistent ones replicate after their response.
async fn await_replication<K: Kind>(
    bench: &Bench<'_>,
    keys: u64,
    is_written: fn(&K::Value) -> bool,
) -> Result<()> {
    for node in bench.cluster.numbers() {
        let client = client::<K>(bench.cluster, ProcessId(node), PATIENCE);
        let arrive = async |(): &mut (), number| {
            let deadline = Instant::now() + PATIENCE;
            while !is_written(&client.read(name(number)).await?) {
                if Instant::now() > deadline {
                    bail!("{} has not reached node {node}", name(number));
                }
                sleep(Duration::from_millis(10)).await;
            }
            Ok(())
        };
        for_each_key(&mut vec![(); bench.bulk(keys).clients], keys, arrive).await?;
    }
    Ok(())
}

/// Measures sets or counters. `is_written` accepts only values that `change` can produce.
async fn load<K: Kind>(
    bench: &Bench<'_>,
    work: &str,
    change: fn() -> K::Write,
    is_written: fn(&K::Value) -> bool,
) -> Result<Vec<Sample>> {
    let write = async |client: &LoadClient<Arc<Client<K>>>, number| {
        Ok(client.client.write(name(number), change()).await?)
    };
    let read = async |client: &LoadClient<Arc<Client<K>>>, number| {
        if !is_written(&client.client.read(name(number)).await?) {
            bail!(
                "a read of {} does not show the benchmark's writes",
                name(number)
            );
        }
        Ok(())
    };
    measure::<K>(bench, work, write, read, is_written).await
}

/// Measures registers, whose history can be recorded.
async fn load_registers(bench: &Bench<'_>) -> Result<Vec<Sample>> {
    let values = bench.values();
    let write = async |client: &LoadClient<Arc<Client<Registers>>>, number| {
        let (name, value) = (name(number), values.of(number));
        let done = client.client.write(name.clone(), value.clone());
        bench.write(client.process, &name, &value, done).await
    };
    let read = async |client: &LoadClient<Arc<Client<Registers>>>, number| {
        let name = name(number);
        let done = client.client.read(name.clone());
        values.verify(
            &name,
            number,
            bench.read(client.process, &name, done).await?,
        )
    };
    measure::<Registers>(bench, "write", write, read, Option::is_some).await
}
