//! The failover time of Raft and Multi-Paxos: how long clients wait when the leader transfers leadership, is stopped, or is killed.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Result, bail};
use comfy_table::Table;
use futures_util::future::{LocalBoxFuture, try_join_all};
use quorate::protocol::ProcessId;
use quorate_node::key_value::Client;
use serde::Serialize;
use tokio::time::{Instant, sleep, timeout};

use super::Arguments;
use super::delay;
use super::local::{node_file, start};
use super::runner::{Runner, show_finished};
use super::target::{Target, title};
use super::workload::PATIENCE;
use crate::cluster::creation::make;
use crate::cluster::processes::Running;
use crate::config::{Cluster, Protocol};
use crate::output::{Format, note, print_json, print_table};

/// The number of failovers of each kind.
const ROUNDS: usize = 15;
/// The default number of clients.
const CLIENTS: usize = 8;
/// The number of answered writes after which the cluster counts as available.
const ANSWERS: u64 = 100;
/// The same for each client, if messages are delayed.
const DELAYED_ANSWERS: u64 = 8;

/// A kind of failover.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Way {
    /// The leader transfers leadership.
    HandsOver,
    /// The leader's node is stopped.
    Stopped,
    /// The leader's node is killed.
    Killed,
}

impl Way {
    fn name(self) -> &'static str {
        match self {
            Self::HandsOver => "leadership transfer",
            Self::Stopped => "leader stopped",
            Self::Killed => "leader killed",
        }
    }
}

/// The result for a kind of failover: for how long no client was answered.
#[derive(Debug, Serialize)]
struct Outcome {
    protocol: Protocol,
    the_leader: Way,
    rounds: usize,
    median_milliseconds: f64,
    longest_milliseconds: f64,
}

/// The answers to all clients.
#[derive(Debug)]
struct Answers {
    count: u64,
    last: Instant,
    /// The longest time without an answer.
    longest: Duration,
}

/// Measures, and prints the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    let clients = arguments.clients.first().copied().unwrap_or(CLIENTS);
    let directory = arguments.directory.join("cluster");
    let mut outcomes = Vec::new();
    let measured = targets
        .iter()
        .try_for_each(|Target { cluster, delay, .. }| {
            let log = arguments.log();
            runner.run(measure(
                &directory,
                &log,
                cluster,
                clients,
                *delay,
                &mut outcomes,
            ))
        });
    show_finished(measured, &outcomes, |it| print(arguments.format, it))
}

fn print(format: Format, outcomes: &[Outcome]) -> Result<()> {
    if format == Format::Json {
        return print_json(outcomes);
    }
    let mut table = Table::new();
    table.set_header(["protocol", "event", "median downtime", "maximum downtime"]);
    for outcome in outcomes {
        table.add_row([
            title(outcome.protocol).to_owned(),
            outcome.the_leader.name().to_owned(),
            format!("{:.0} ms", outcome.median_milliseconds),
            format!("{:.0} ms", outcome.longest_milliseconds),
        ]);
    }
    print_table(&table, 2)
}

async fn measure(
    directory: &Path,
    log: &Path,
    cluster: &Cluster,
    clients: usize,
    delay: Option<Duration>,
    outcomes: &mut Vec<Outcome>,
) -> Result<()> {
    fs::create_dir(directory)?;
    let file = directory.join("cluster.toml");
    let network = match delay {
        Some(delay) => Some(delay::network(cluster, delay)?),
        None => None,
    };
    let running = start(
        &make(cluster, directory, &file)?,
        network.as_ref(),
        directory,
        log,
    )?;
    if !cluster.service().serves(cluster, &[]).await {
        bail!("the cluster did not become ready in time");
    }
    let answers = Arc::new(Mutex::new(Answers {
        count: 0,
        last: Instant::now(),
        longest: Duration::ZERO,
    }));
    let client = || Arc::new(cluster.key_client(PATIENCE));
    let writers: Vec<LocalBoxFuture<'_, Result<()>>> = (0..clients)
        .map(|_| Box::pin(write(client(), Arc::clone(&answers))) as _)
        .collect();
    let mut leader = Leader {
        running,
        directory: directory.to_owned(),
        answers_min: delay.map_or(ANSWERS, |_| DELAYED_ANSWERS * clients as u64),
        log: log.to_owned(),
        client: client(),
        answers,
    };
    let measured = tokio::select! {
        measured = leader.goes(cluster.protocol, outcomes) => measured,
        ended = try_join_all(writers) => ended.and_then(|_| bail!("no client is writing")),
    };
    leader.running.stop().await;
    fs::remove_dir_all(directory)?;
    measured
}

/// Writes one value after the other.
async fn write(client: Arc<Client>, answers: Arc<Mutex<Answers>>) -> Result<()> {
    let mut session = client.session().await?;
    loop {
        session.put("key".into(), "value".into()).await?;
        let mut answers = answers.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        answers.longest = answers.longest.max(now - answers.last);
        answers.last = now;
        answers.count += 1;
    }
}

/// A cluster whose leader fails again and again, and its clients' answers.
struct Leader {
    running: Running,
    directory: PathBuf,
    /// The number of answered writes after which the cluster counts as available.
    answers_min: u64,
    log: PathBuf,
    client: Arc<Client>,
    answers: Arc<Mutex<Answers>>,
}

impl Leader {
    async fn goes(&mut self, protocol: Protocol, outcomes: &mut Vec<Outcome>) -> Result<()> {
        for way in [Way::HandsOver, Way::Stopped, Way::Killed] {
            note(format_args!(
                "measuring {}: {}, {ROUNDS} times",
                title(protocol),
                way.name()
            ));
            let mut times = Vec::new();
            for _ in 0..ROUNDS {
                times.push(self.goes_once(way).await?.as_secs_f64() * 1000.0);
            }
            times.sort_by(f64::total_cmp);
            outcomes.push(Outcome {
                protocol,
                the_leader: way,
                rounds: ROUNDS,
                median_milliseconds: times[ROUNDS / 2],
                longest_milliseconds: times[ROUNDS - 1],
            });
        }
        Ok(())
    }

    /// Causes one failover. Returns the longest time in which no client was answered.
    async fn goes_once(&mut self, way: Way) -> Result<Duration> {
        let leader = self.leader().await?;
        self.serves().await?;
        self.answers().longest = Duration::ZERO;
        match way {
            Way::HandsOver => {
                self.client.transfer_leadership(None).await?;
            }
            Way::Stopped => self.running.end(leader, false).await?,
            Way::Killed => self.running.end(leader, true).await?,
        }
        self.serves().await?;
        let longest = self.answers().longest;
        if !matches!(way, Way::HandsOver) {
            let (directory, file) = (&self.directory, &node_file(&self.directory, leader));
            self.running
                .start_again(leader, directory, file, Some(&self.log))?;
        }
        Ok(longest)
    }

    fn answers(&self) -> std::sync::MutexGuard<'_, Answers> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for `answers_min` further answers.
    async fn serves(&self) -> Result<()> {
        let count = self.answers().count + self.answers_min;
        let again = async {
            while self.answers().count < count {
                sleep(Duration::from_millis(1)).await;
            }
        };
        Ok(timeout(PATIENCE, again).await?)
    }

    /// The leader, once all nodes agree on it.
    async fn leader(&self) -> Result<u16> {
        let known = async {
            loop {
                let mut leaders = Vec::new();
                let nodes: Vec<ProcessId> = self.client.nodes().map(|(node, _)| node).collect();
                for node in &nodes {
                    let status = self.client.status(*node).await;
                    leaders.extend(status.ok().and_then(|status| status.leader));
                }
                if leaders.len() == nodes.len() && leaders.iter().all(|one| *one == leaders[0]) {
                    return leaders[0].0;
                }
                sleep(Duration::from_millis(10)).await;
            }
        };
        Ok(timeout(PATIENCE, known).await?)
    }
}
