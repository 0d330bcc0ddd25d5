//! Registers that are written once, above Paxos: the service, and the commands of its clients.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use bytes::Bytes;
use futures_util::future::{LocalBoxFuture, join_all};
use quorate::protocol::ProcessId;
use quorate_command::load::Sample;
use quorate_node::registers::{self, Client, PROTOCOL, RegisterSettings, Status};
use quorate_node::transport::CallError;
use quorate_servers::Server;

use super::{SERVES_WITHIN, Service, all_answer, disk};
use crate::bench::workload::{Bench, LoadClient, PATIENCE, for_each_key};
use crate::client::{ClientArguments, values};
use crate::config::validation::{WrongSetting, expect_positive};
use crate::config::{Cluster, PaxosSettings};
use crate::output::{Exit, Rows, note};
use crate::runtime::single_threaded;
use crate::serve::host::Host;
use crate::services;

/// The service.
pub(crate) struct Registers;

impl Service for Registers {
    fn objects(&self) -> &'static str {
        "registers"
    }

    fn handshake(&self) -> &'static str {
        PROTOCOL
    }

    fn examples(&self) -> [&'static str; 3] {
        ["write greeting hello", "read greeting", "status"]
    }

    fn check(&self, cluster: &Cluster) -> Result<(), WrongSetting> {
        let quorums = quorate::paxos::Quorums::majorities(cluster.nodes.len());
        quorums.map_err(|error| WrongSetting::new("nodes", error))?;
        let PaxosSettings {
            campaign_milliseconds,
            resend_milliseconds,
        } = cluster.paxos;
        expect_positive("paxos.campaign-milliseconds", campaign_milliseconds)?;
        expect_positive("paxos.resend-milliseconds", resend_milliseconds)
    }

    fn run<'a>(&self, host: Host<'a>) -> LocalBoxFuture<'a, Result<()>> {
        let settings = &host.cluster.paxos;
        let service = registers::Service::new(RegisterSettings {
            campaign: Duration::from_millis(settings.campaign_milliseconds),
            resend: Duration::from_millis(settings.resend_milliseconds),
        });
        let service = service.with_disk(host.disk());
        Box::pin(async move {
            let protocol = quorate::registers::Registers::new(host.cluster.nodes.len())?;
            let store = host.open()?;
            host.run(store, protocol, service, Server::paxos).await
        })
    }

    fn serves<'a>(&self, cluster: &'a Cluster, lost: &'a [u16]) -> LocalBoxFuture<'a, bool> {
        let client = client(cluster, SERVES_WITHIN);
        Box::pin(all_answer(cluster, lost, async move |node| {
            super::is_response(client.status(node).await)
        }))
    }

    fn status(&self, cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
        single_threaded()?.block_on(status(cluster, arguments))
    }

    fn measure<'a>(&self, bench: &'a Bench<'a>) -> LocalBoxFuture<'a, Result<Vec<Sample>>> {
        Box::pin(load(bench))
    }

    fn has_history(&self) -> bool {
        true
    }

    fn client(
        &self,
        cluster: &Cluster,
        node: ProcessId,
        patience: Duration,
    ) -> Option<Box<dyn services::Client>> {
        Some(Box::new(client(cluster, patience).starting_at(node)))
    }

    fn is_write_once(&self) -> bool {
        true
    }
}

impl services::Client for Client {
    fn write(&mut self, name: String, number: u64) -> LocalBoxFuture<'_, Result<bool, CallError>> {
        Box::pin(async move {
            let value = Bytes::from(number.to_string());
            let held = Client::write(self, name, value.clone()).await?;
            Ok(held == value)
        })
    }

    fn read(&mut self, name: String) -> LocalBoxFuture<'_, Result<Option<u64>, CallError>> {
        Box::pin(async move {
            let value = Client::read(self, name).await?;
            value.as_ref().map(services::number).transpose()
        })
    }
}

/// Writes a register, unless something is written there.
pub(crate) fn write(arguments: &ClientArguments, name: String, value: Bytes) -> Result<Exit> {
    ask(arguments, async |client| {
        let holds = client.write(name, value.clone()).await?;
        if holds == value {
            arguments.format.print_done()?;
            return Ok(Exit::Done);
        }
        note(format_args!(
            "quorate: the register already holds another value: {}",
            values::escape(&holds)
        ));
        Ok(Exit::NotMet)
    })
}

/// Prints what a register holds.
pub(crate) fn read(arguments: &ClientArguments, name: String) -> Result<Exit> {
    ask(arguments, async |client| {
        super::print_register(arguments.format, client.read(name).await?)
    })
}

/// Prints the status of each node.
async fn status(cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
    let client = client(cluster, arguments.timeout);
    let nodes: Vec<_> = client.nodes().collect();
    let all = join_all(nodes.iter().map(|(node, _)| client.status(*node))).await;
    let is_well = |status: &Result<Status, _>| status.as_ref().is_ok_and(|it| !it.is_disk_low);
    let failure = Exit::unanswered(all.iter().filter_map(|status| status.as_ref().err()));
    let are_well = all.iter().all(is_well);
    let mut rows = Rows::new(&["node", "address", "chosen", "open", "waiting", "disk"])
        .with_headings(&[
            "node",
            "address",
            "chosen",
            "undecided",
            "pending requests",
            "disk",
        ]);
    for ((node, address), status) in nodes.iter().zip(all) {
        let cells = status.map(|status| {
            [
                status.chosen.into(),
                status.open.into(),
                status.waiting.into(),
                disk(status.is_disk_low, client.disk_delay(*node)),
            ]
        });
        rows.add_node(*node, address, cells);
    }
    rows.print(arguments.format)?;
    Ok(Exit::done_if(are_well, failure))
}

/// A client of a cluster that has registers.
pub(crate) fn client(cluster: &Cluster, patience: Duration) -> Client {
    Client::new(&cluster.name, cluster.nodes.clone(), patience)
        .with_tls(cluster.credentials.clone())
}

fn ask(
    arguments: &ClientArguments,
    what: impl AsyncFnOnce(Client) -> Result<Exit>,
) -> Result<Exit> {
    let cluster = Cluster::read_with(arguments, &["registers"])?;
    let runtime = single_threaded()?;
    runtime.block_on(what(client(&cluster, arguments.timeout)))
}

/// Measures writes of new registers, and reads of the earlier ones.
async fn load(bench: &Bench<'_>) -> Result<Vec<Sample>> {
    let (workload, values) = (bench.workload, bench.values());
    let connect =
        |bench: &Bench<'_>| bench.clients(bench.shared(|| client(bench.cluster, PATIENCE)));
    // Earlier measurements may have used the same cluster.
    let (measurement, started) = (fastrand::u32(..), Cell::new(0_u64));
    // A register whose write is under way may still be empty.
    let written = RefCell::new(Vec::new());
    let name = |number: u64| format!("{measurement:x}-{number}");
    let write = async |client: &mut LoadClient<Arc<Client>>| {
        let number = started.replace(started.get() + 1);
        let (name, value) = (name(number), values.of(number));
        let done = client.client.write(name.clone(), value.clone());
        if bench.write(client.process, &name, &value, done).await? != value {
            bail!("another client has written register {name}: use an empty cluster");
        }
        written.borrow_mut().push(number);
        Ok(())
    };
    let read = async |client: &mut LoadClient<Arc<Client>>| {
        let count = (written.borrow().len() as u64).min(workload.keys.unwrap_or(u64::MAX));
        let number = written.borrow()[workload.choose(count) as usize];
        let name = name(number);
        let done = client.client.read(name.clone());
        values.verify(
            &name,
            number,
            bench.read(client.process, &name, done).await?,
        )
    };
    // Without a mix, the measured writes come before the reads.
    if workload.read_percent.is_some() {
        let keys = workload.keys_of(bench.cluster.protocol);
        let write_next = async |client: &mut LoadClient<Arc<Client>>, _| write(client).await;
        for_each_key(&mut connect(&bench.bulk(keys)), keys, write_next).await?;
    }
    bench
        .measure_both(&mut connect(bench), ("write", write), ("read", read))
        .await
}
