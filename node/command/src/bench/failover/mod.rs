//! `--failover`: how long clients wait when a node fails.

use std::cell::Cell;
use std::time::{Duration, Instant};

use anyhow::Result;
use quorate_node::key_value::Client;
use tokio::time::{sleep, timeout};

pub(super) use self::outage::Victim;
use super::Arguments;
use super::runner::Runner;
use super::target::Target;
use super::workload::PATIENCE;

mod outage;
mod results;
mod trials;

/// Measures, and prints the results.
pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    if arguments.has_trials() {
        trials::run(arguments, runner, targets)
    } else {
        outage::run(arguments, runner, targets)
    }
}

/// The acknowledged writes of all clients.
struct Answers {
    count: Cell<u64>,
    last: Cell<Instant>,
    /// The longest time without an answer.
    longest_wait: Cell<Duration>,
}

impl Answers {
    fn new() -> Self {
        Self {
            count: Cell::default(),
            last: Cell::new(Instant::now()),
            longest_wait: Cell::default(),
        }
    }

    fn note(&self) {
        let wait = self.last.replace(Instant::now()).elapsed();
        self.longest_wait.update(|longest| longest.max(wait));
        self.count.update(|count| count + 1);
    }
}

fn clients(arguments: &Arguments) -> usize {
    arguments.clients.first().copied().unwrap_or(8)
}

/// The leader, once all nodes agree on it.
async fn leader(client: &Client) -> Result<u16> {
    let known = async {
        loop {
            let mut leaders = Vec::new();
            for (node, _) in Vec::from_iter(client.nodes()) {
                leaders.push(client.status(node).await.ok().and_then(|it| it.leader));
            }
            if let Some(leader) = leaders[0]
                && leaders.iter().all(|it| *it == Some(leader))
            {
                return leader.0;
            }
            sleep(Duration::from_millis(10)).await;
        }
    };
    Ok(timeout(PATIENCE, known).await?)
}
