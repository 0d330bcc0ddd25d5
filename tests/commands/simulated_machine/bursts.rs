//! Bursts of faults and crowds of requests, on fast links and disks. Whenever no fault is in effect,
//! responses must keep coming within a few election timeouts.

use std::cell::Cell;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use quorate_node::environment::{sleep, timeout};
use quorate_node::state_machine::{CallError, Client};
use quorate_simulation::harness::{self, Defects, MachineCluster};
use quorate_simulation::{Outcome, Protocol};

use super::journal::{Append, Journal};

const EPISODES: usize = 24;
const ELECTION_MILLISECONDS: [u64; 2] = [300, 3000];
const CROWD_SIZES: [usize; 4] = [1, 1, 8, 64];
const REPLY_BYTES: [usize; 3] = [100, 10_000, 1_000_000];

struct Run {
    cluster: MachineCluster<Journal>,
    client: Client<Journal>,
    election: Duration,
    commands: Cell<usize>,
}

pub fn run(seed: u64, protocol: Protocol) -> Outcome {
    let election = Duration::from_millis(ELECTION_MILLISECONDS[seed as usize % 2]);
    harness::simulate(seed, Defects::default(), async move {
        let plan = harness::fast_plan(seed, protocol);
        let cluster = MachineCluster::start(plan, 3, |cluster| {
            cluster
                .election_timeout(election)
                .timeout(Duration::from_secs(120))
        });
        let run = Run {
            client: cluster.description.client().unwrap(),
            cluster,
            election,
            commands: Cell::new(0),
        };
        run.serve_crowd("the start").await;
        for _ in 0..EPISODES {
            let burst = run.inject_burst().await;
            run.serve_crowd(&burst).await;
            sleep(election * fastrand::u32(..3)).await;
        }
    })
}

impl Run {
    /// Sends a short command or query whose reply has this many bytes.
    async fn request(&self, is_command: bool, bytes: usize) -> Result<(), CallError> {
        let text = bytes.to_string();
        let reply = if is_command {
            let id = self.commands.replace(self.commands.get() + 1);
            self.client.execute(&Append { id, text }).await?
        } else {
            self.client.query(&text).await?
        };
        assert_eq!(reply.echo.len(), bytes);
        Ok(())
    }

    async fn inject_burst(&self) -> String {
        let load = async {
            loop {
                // Any request may fail during faults.
                let _ = self.request(true, 100).await;
                sleep(Duration::from_millis(fastrand::u64(1..200))).await;
            }
        };
        tokio::select! {
            biased;
            burst = self.cluster.inject_burst() => burst,
            never = load => never,
        }
    }

    async fn serve_crowd(&self, after: &str) {
        let bound = self.cluster.recovery_bound(self.election).await;
        let size = fastrand::choice(CROWD_SIZES).unwrap();
        let (is_command, bytes) = (fastrand::bool(), fastrand::choice(REPLY_BYTES).unwrap());
        let mut crowd =
            FuturesUnordered::from_iter((0..size).map(|_| self.request(is_command, bytes)));
        while !crowd.is_empty() {
            let Ok(result) = timeout(bound, crowd.next()).await else {
                panic!(
                    "no response for {bound:.1?}, with {} of {size} replies of {bytes} bytes \
                     missing, after {after}",
                    crowd.len()
                );
            };
            result.unwrap().unwrap();
        }
    }
}
