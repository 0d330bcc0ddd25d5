//! The phases of a run. A failed check panics, which the simulation reports as a violation.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use futures_util::future::{join, join_all};
use quorate::codec::VALUE_BYTES_MAX;
use quorate_node::environment::{elapsed, now, sleep};
use quorate_node::state_machine::{CallError, Client, ProcessId};
use quorate_node::transport::TransportSettings;
use quorate_simulation::harness::{self, Defects, MachineCluster};
use quorate_simulation::{Outcome, Plan, Protocol};

use super::history::History;
use super::journal::{APPLIED, Append, Id, Journal};

const NODES: u16 = 3;
const SNAPSHOT_BYTES: usize = 1 << 20;
/// The simulated time within which a cluster without faults must reach each goal.
const PATIENCE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Bug {
    /// A client sends a command with an unknown outcome again, under a new sequence number.
    RenumbersRetries,
    NeverSyncs,
}

struct Run {
    cluster: MachineCluster<Journal>,
    history: RefCell<History>,
    bug: Option<Bug>,
}

pub fn run(seed: u64, protocol: Protocol, bug: Option<Bug>) -> Outcome {
    let mut defects = Defects::default();
    defects.ignores_syncs = bug == Some(Bug::NeverSyncs);
    APPLIED.take();
    harness::simulate(seed, defects, async move {
        let cluster = MachineCluster::start(Plan::new(seed, protocol), NODES, |cluster| {
            cluster
                .version(1, [0])
                .snapshot_bytes(SNAPSHOT_BYTES as u64)
        });
        let history = RefCell::default();
        let run = Run {
            cluster,
            history,
            bug,
        };
        run.transfer_long_snapshot().await;
        run.work_during_faults().await;
        run.audit().await;
        (0..NODES).for_each(harness::cut_power);
        run.audit().await;
    })
}

async fn eventually<T>(goal: &str, attempt: impl AsyncFn() -> Option<T>) -> T {
    let began = now();
    loop {
        if let Some(result) = attempt().await {
            return result;
        }
        assert!(elapsed(began) < PATIENCE, "timed out waiting for {goal}");
        sleep(Duration::from_millis(100)).await;
    }
}

async fn sleep_up_to(milliseconds: u64) {
    sleep(Duration::from_millis(fastrand::u64(1..=milliseconds))).await;
}

/// The period is prime, so that a misplaced block changes the text.
fn draw_text(bytes: usize) -> String {
    let period = String::from_iter((0..13).map(|_| fastrand::alphabetic()));
    period.repeat(bytes / period.len())
}

impl Run {
    fn client(&self, timeout: Duration) -> Client<Journal> {
        let description = self.cluster.description.clone();
        description.timeout(timeout).client().unwrap()
    }

    async fn append(&self, client: &Client<Journal>, bytes: usize) -> Result<Id, CallError> {
        let id = self.history.borrow_mut().invoke_command();
        let observed = self.history.borrow().observed();
        let command = Append {
            id,
            text: draw_text(bytes),
        };
        let mut result = client.execute(&command).await;
        if self.bug == Some(Bug::RenumbersRetries)
            && matches!(result, Err(CallError::Unknown { .. }))
        {
            result = self.client(PATIENCE).execute(&command).await;
        }
        let mut history = self.history.borrow_mut();
        if let Err(CallError::NotDone { .. }) = result {
            history.refuse(id);
        }
        let reply = result?;
        assert!(reply.echo == command.text, "command {id} has a wrong echo");
        history.check_reply(observed, Some(id), reply.journal);
        Ok(id)
    }

    async fn read(&self, client: &Client<Journal>, bytes: usize) -> Result<(), CallError> {
        let (observed, text) = (self.history.borrow().observed(), draw_text(bytes));
        let reply = client.query(&text).await?;
        assert!(reply.echo == text, "a query has a wrong echo");
        self.history
            .borrow_mut()
            .check_reply(observed, None, reply.journal);
        Ok(())
    }

    /// Reads the replica of one node, by making that node the leader.
    async fn read_at(&self, node: u16) {
        let (client, id) = (self.client(Duration::from_secs(5)), ProcessId(node));
        eventually(&format!("node {node} to catch up and serve"), async || {
            client.transfer_leadership(Some(id)).await.ok()?;
            self.append(&client, 0).await.ok()?;
            self.read(&client, 0).await.ok()?;
            let status = client.status(id).await.ok()?;
            (status.leader == Some(id)).then_some(())
        })
        .await;
    }

    /// A node misses two commands whose replies together exceed a frame. Their sessions stay idle,
    /// so this snapshot and all later ones have a chunk of that size.
    async fn transfer_long_snapshot(&self) {
        let client = self.client(PATIENCE);
        self.append(&client, 0).await.unwrap();
        let absent = fastrand::u16(..NODES);
        let down = self.cluster.nodes.kill(absent);
        let total = TransportSettings::default().frame_max + 100_000;
        let first = fastrand::choice([total / 2, VALUE_BYTES_MAX - 32]).unwrap();
        self.append(&self.client(PATIENCE), first).await.unwrap();
        let missed = self
            .append(&self.client(PATIENCE), total - first)
            .await
            .unwrap();
        for node in (0..NODES).filter(|node| *node != absent).map(ProcessId) {
            sleep(Duration::from_secs(1)).await;
            let last = client.status(node).await.unwrap().last;
            eventually("a snapshot", async || {
                if client.status(node).await.ok()?.snapshot >= last {
                    return Some(());
                }
                self.append(&client, 2 * SNAPSHOT_BYTES).await.unwrap();
                sleep(Duration::from_secs(2)).await;
                None
            })
            .await;
        }
        // A leader retains older snapshots and compacted entries for followers, until it restarts.
        sleep(Duration::from_secs(1)).await;
        (0..NODES).for_each(harness::cut_power);
        drop(down);
        // This may interrupt the transfer at either end.
        sleep_up_to(1500).await;
        harness::cut_power(fastrand::u16(..NODES));
        self.read_at(absent).await;
        let has_applied = APPLIED.with_borrow(|applied| applied.contains(&(absent, missed)));
        assert!(!has_applied, "node {absent} has not needed the snapshot");
    }

    async fn work_during_faults(&self) {
        let have_ended = Cell::new(false);
        let faults = async {
            // A plan need not have a partition. One of these isolates the leader.
            for node in 0..NODES {
                let _partition = harness::isolate(node);
                sleep(Duration::from_secs(1)).await;
            }
            self.cluster.inject_faults().await;
            have_ended.set(true);
        };
        let (hasty, patient) = (
            self.client(Duration::from_millis(300)),
            self.client(Duration::from_secs(8)),
        );
        // Tasks that share a client also share its sessions.
        let tasks =
            [&hasty, &hasty, &patient, &patient].map(|client| self.work(client, &have_ended));
        join(faults, join_all(tasks)).await;
    }

    async fn work(&self, client: &Client<Journal>, have_faults_ended: &Cell<bool>) {
        while !have_faults_ended.get() {
            let bytes_max = if fastrand::u8(..16) == 0 {
                2 * SNAPSHOT_BYTES
            } else {
                100
            };
            let bytes = fastrand::usize(..bytes_max);
            // Any request may fail during faults.
            if fastrand::u8(..3) == 0 {
                let _ = self.read(client, bytes).await;
            } else {
                let _ = self.append(client, bytes).await;
            }
            sleep_up_to(400).await;
        }
        eventually("a command after the faults", async || {
            self.append(client, 0).await.ok()
        })
        .await;
    }

    async fn audit(&self) {
        for node in 0..NODES {
            self.read_at(node).await;
        }
    }
}
