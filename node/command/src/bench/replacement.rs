//! The replacement of members under load: how long it takes, and how long clients wait.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use bytes::Bytes;
use comfy_table::Table;
use futures_util::future::try_join_all;
use quorate::protocol::ProcessId;
use quorate_command::load::free_ports;
use quorate_node::key_value::{Change, Client, Session};
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::Arguments;
use super::local::LocalCluster;
use super::runner::{Runner, show_finished};
use super::snapshots::{key, write_keys};
use super::workload::PATIENCE;
use crate::config::Cluster;
use crate::output::{Format, note, print_json, print_table};

/// The default number of clients.
const CLIENTS: usize = 8;
/// The time within which a replacement must finish.
const REPLACED_WITHIN: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The member that is replaced.
#[derive(Clone, Copy, Debug)]
enum Case {
    /// The clients run for `--seconds`, for comparison.
    None,
    DeadFollower,
    Leader,
}

#[derive(Debug, Serialize)]
struct Outcome {
    replaced: &'static str,
    seconds: f64,
    puts_per_second: f64,
    longest_wait_milliseconds: f64,
    /// The number of elections. Replacing the leader takes one.
    terms: u64,
}

/// Measures, and prints the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, cluster: &Cluster) -> Result<()> {
    let mut outcomes = Vec::new();
    let measured = runner.run(measure_all(arguments, cluster, &mut outcomes));
    show_finished(measured, &outcomes, |it| print(arguments.format, it))
}

fn print(format: Format, outcomes: &[Outcome]) -> Result<()> {
    if format == Format::Json {
        return print_json(outcomes);
    }
    let mut table = Table::new();
    table.set_header([
        "replaced",
        "duration",
        "puts/s",
        "longest wait",
        "new terms",
    ]);
    for outcome in outcomes {
        table.add_row([
            outcome.replaced.to_owned(),
            format!("{:.1} s", outcome.seconds),
            format!("{:.0}", outcome.puts_per_second),
            format!("{:.1} ms", outcome.longest_wait_milliseconds),
            outcome.terms.to_string(),
        ]);
    }
    print_table(&table, 1)
}

async fn measure_all(
    arguments: &Arguments,
    cluster: &Cluster,
    outcomes: &mut Vec<Outcome>,
) -> Result<()> {
    let nodes = LocalCluster::start(arguments, cluster, None).await?;
    let connections = (0..arguments.connections).map(|_| Arc::new(cluster.key_client(PATIENCE)));
    let connections = Vec::from_iter(connections);
    let value = Bytes::from(vec![b'x'; arguments.value_bytes_max()]);
    note(format_args!("writing {} keys", arguments.many_keys()));
    write_keys(&connections, arguments.many_keys(), &value).await?;
    let clients = arguments.clients.first().copied().unwrap_or(CLIENTS);
    let sessions = connections.iter().cycle().take(clients);
    let mut sessions = try_join_all(sessions.map(Client::session)).await?;
    let mut bench = Bench {
        arguments,
        operator: cluster.key_client(PATIENCE),
        nodes,
    };
    for case in [Case::None, Case::DeadFollower, Case::Leader] {
        outcomes.push(bench.measure(case, &mut sessions, &value).await?);
    }
    bench.nodes.remove().await
}

struct Bench<'a> {
    arguments: &'a Arguments,
    operator: Client,
    nodes: LocalCluster,
}

impl Bench<'_> {
    async fn measure(
        &mut self,
        case: Case,
        sessions: &mut [Session],
        value: &Bytes,
    ) -> Result<Outcome> {
        let (keys, term) = (self.arguments.many_keys(), self.term().await?);
        let (is_over, puts) = (Cell::new(false), Cell::new(0_u32));
        let longest = Cell::new(Duration::ZERO);
        let writers = sessions.iter_mut().map(async |session| {
            while !is_over.get() {
                let begin = Instant::now();
                let key = key(fastrand::u64(..keys));
                session.put(key, value.clone()).await?;
                longest.set(longest.get().max(begin.elapsed()));
                puts.set(puts.get() + 1);
            }
            Ok(())
        });
        let begin = Instant::now();
        let change = async {
            let replaced = self.replace(case).await;
            is_over.set(true);
            replaced
        };
        let (replaced, _) = tokio::try_join!(change, try_join_all(writers))?;
        let seconds = begin.elapsed().as_secs_f64();
        Ok(Outcome {
            replaced,
            seconds,
            puts_per_second: f64::from(puts.get()) / seconds,
            longest_wait_milliseconds: longest.get().as_secs_f64() * 1e3,
            terms: self.term().await? - term,
        })
    }

    /// Returns the name of the case.
    async fn replace(&mut self, case: Case) -> Result<&'static str> {
        let overview = self.operator.overview().await?;
        let (node, name) = match case {
            Case::None => {
                sleep(self.arguments.seconds()).await;
                return Ok("none");
            }
            Case::DeadFollower => {
                let mut voters = overview.roster.membership.voters.iter();
                let follower = voters.find(|voter| *voter != overview.leader);
                let follower = follower.expect("there are at least three voters");
                self.nodes.running.end(follower.0, true).await?;
                (follower, "dead follower")
            }
            Case::Leader => (overview.leader, "leader"),
        };
        let address = Some(SocketAddr::from((Ipv4Addr::LOCALHOST, free_ports(1))).into());
        let replace = self.operator.change(Change::Replace { node, address });
        let ProcessId(new) = replace.await?;
        self.nodes.join(new)?;
        let deadline = Instant::now() + REPLACED_WITHIN;
        while !self.operator.overview().await?.roster.is_removed(node) {
            if Instant::now() > deadline {
                bail!("node {new} has not caught up in {REPLACED_WITHIN:?}");
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(name)
    }

    /// The latest term of any member that is up.
    async fn term(&self) -> Result<u64> {
        let status = async |node| self.operator.status(node).await;
        let statuses = self.operator.ask_members(status).await.into_iter();
        let terms = statuses.filter_map(|(.., status)| Some(status.ok()?.term));
        match terms.max() {
            Some(term) => Ok(term),
            None => bail!("no node has reported its status"),
        }
    }
}
