//! The failover time of Raft and Multi-Paxos: how long clients wait when the leader transfers leadership, is stopped, or is killed.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use comfy_table::Table;
use futures_util::future::try_join_all;
use quorate_node::key_value::Client;
use serde::Serialize;
use tokio::time::{sleep, timeout};

use super::{Answers, clients, leader};
use crate::bench::Arguments;
use crate::bench::local::LocalCluster;
use crate::bench::runner::{Runner, show_finished};
use crate::bench::target::{Target, title};
use crate::bench::workload::PATIENCE;
use crate::config::Protocol;
use crate::output::{Format, note, print_json, print_table};

/// The number of failovers of each kind.
const ROUNDS: usize = 15;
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

/// Measures, and prints the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    let mut outcomes = Vec::new();
    let measure_target = |target| runner.run(measure(arguments, target, &mut outcomes));
    let measured = targets.iter().try_for_each(measure_target);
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
    arguments: &Arguments,
    target: &Target,
    outcomes: &mut Vec<Outcome>,
) -> Result<()> {
    let nodes = LocalCluster::start(arguments, &target.cluster, target.delay).await?;
    let clients = clients(arguments);
    let answers = &Answers::new();
    let client = || Arc::new(target.cluster.key_client(PATIENCE));
    let writers = (0..clients).map(|_| write(client(), answers));
    let mut leader = Leader {
        nodes,
        answers_min: target
            .delay
            .map_or(ANSWERS, |_| DELAYED_ANSWERS * clients as u64),
        client: client(),
        answers,
    };
    let measured = tokio::select! {
        measured = leader.goes(target.cluster.protocol, outcomes) => measured,
        ended = try_join_all(writers) => ended.and_then(|_| bail!("no client is writing")),
    };
    leader.nodes.remove().await?;
    measured
}

/// Writes one value after the other.
async fn write(client: Arc<Client>, answers: &Answers) -> Result<()> {
    let mut session = client.session().await?;
    loop {
        session.put("key".into(), "value".into()).await?;
        answers.note();
    }
}

/// A cluster whose leader fails again and again, and its clients' answers.
struct Leader<'a> {
    nodes: LocalCluster,
    /// The number of answered writes after which the cluster counts as available.
    answers_min: u64,
    client: Arc<Client>,
    answers: &'a Answers,
}

impl Leader<'_> {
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
        let leader = leader(&self.client).await?;
        self.serves().await?;
        self.answers.longest_wait.set(Duration::ZERO);
        match way {
            Way::HandsOver => {
                self.client.transfer_leadership(None).await?;
            }
            Way::Stopped => self.nodes.running.end(leader, false).await?,
            Way::Killed => self.nodes.running.end(leader, true).await?,
        }
        self.serves().await?;
        let longest = self.answers.longest_wait.get();
        if !matches!(way, Way::HandsOver) {
            self.nodes.start_node(leader)?;
        }
        Ok(longest)
    }

    /// Waits for `answers_min` further answers.
    async fn serves(&self) -> Result<()> {
        let count = self.answers.count.get() + self.answers_min;
        let again = async {
            while self.answers.count.get() < count {
                sleep(Duration::from_millis(1)).await;
            }
        };
        Ok(timeout(PATIENCE, again).await?)
    }
}
