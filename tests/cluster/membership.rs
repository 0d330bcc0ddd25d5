//! Every member is replaced, and the cluster grows from three to five and shrinks again, while
//! nodes are killed or partitioned and clients write. The nodes are processes of `quorate serve`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate::raft::Stage;
use quorate_node::key_value::{Change, Client};
use quorate_test_support::{Cluster, PATIENCE, Process, quorate};
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::clients::Clients;
use crate::failure::Failure;
use crate::gate::Gate;
use crate::place::CLUSTER;

/// The number of nodes in the cluster file.
const FIRST: u16 = 3;
/// The three first nodes, their three replacements, and two more.
const IDS: u16 = 8;
/// The most faults during one change. Without a limit, a slow machine might never finish it.
const FAULTS_MAX: usize = 2;
const POLL_INTERVAL: Duration = Duration::from_millis(10);

struct Members {
    /// The members that have been started. A killed one has no process.
    members: BTreeMap<u16, Option<Process>>,
    site: Cluster,
    /// The gate in front of each node. Peers and clients know only its address.
    gates: Vec<Gate>,
    isolated: watch::Sender<Option<u16>>,
    operator: Arc<Client>,
    /// Receives the id of the member that the current change adds.
    added: Option<oneshot::Receiver<ProcessId>>,
    faults: usize,
}

impl Members {
    async fn start() -> Self {
        let isolated = watch::Sender::new(None);
        let (site, mut gates) = (Cluster::new(), Vec::new());
        for node in 0..IDS {
            gates.push(Gate::to(node, site.address(node), isolated.subscribe()).await);
        }
        let first = gates.iter().take(FIRST.into()).map(|gate| gate.address);
        let operator = Client::new(CLUSTER, first.clone(), Duration::from_secs(2));
        let settings = "room-bytes = 0\n[raft]\nheartbeat-milliseconds = 30\n\
                        election-milliseconds = 250\nsnapshot-bytes = 20000";
        site.describe(CLUSTER, &Vec::from_iter(first), settings);
        let mut cluster = Self {
            members: BTreeMap::new(),
            site,
            operator: Arc::new(operator),
            isolated,
            added: None,
            faults: 0,
            gates,
        };
        (0..FIRST).for_each(|node| cluster.run(node));
        cluster
    }

    fn addresses(&self) -> Vec<SocketAddr> {
        let nodes = self.members.keys();
        Vec::from_iter(nodes.map(|node| self.gates[usize::from(*node)].address))
    }

    fn run(&mut self, node: u16) {
        let data = self.site.node(node.into());
        let mut command = self.site.serve(node.into());
        let listen = self.gates[usize::from(node)].target.to_string();
        command.args(["--listen", &listen]);
        command.args((node < FIRST && !data.exists()).then_some("--new"));
        command.args((node >= FIRST).then_some("--join"));
        let mut log = File::options();
        command.stderr(
            log.create(true)
                .append(true)
                .open(self.site.path("log"))
                .unwrap(),
        );
        let process = Process::start(&mut command);
        self.members.insert(node, Some(process));
    }

    /// Lets up to this many milliseconds pass, and starts a new member as soon as it is added.
    async fn pause(&mut self, milliseconds: std::ops::Range<u64>) {
        let end = Instant::now() + Duration::from_millis(fastrand::u64(milliseconds));
        while Instant::now() < end {
            if let Some(ProcessId(node)) = self.added.as_mut().and_then(|it| it.try_recv().ok()) {
                self.run(node);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Kills or isolates the leader or any other member for a while.
    async fn inject_fault(&mut self) {
        let leader = match fastrand::bool() {
            true => self.operator.overview().await.ok().map(|it| it.leader.0),
            false => None,
        };
        let running = self.members.iter().filter(|(_, it)| it.is_some());
        let running = Vec::from_iter(running.map(|(node, _)| *node));
        let leader = leader.filter(|leader| running.contains(leader));
        let victim = leader.or(fastrand::choice(running)).unwrap();
        self.faults += 1;
        if fastrand::bool() {
            self.members.insert(victim, None);
            self.pause(50..500).await;
            self.run(victim);
        } else {
            self.isolated.send_replace(Some(victim));
            self.pause(50..700).await;
            self.isolated.send_replace(None);
        }
    }

    /// Completes a change under faults, and checks the resulting voters.
    async fn change(&mut self, change: Change, voters: &[u16]) -> Result<(), String> {
        let (sender, receiver) = oneshot::channel();
        self.added = (!matches!(change, Change::Remove { .. })).then_some(receiver);
        let operator = Arc::clone(&self.operator);
        let task = tokio::spawn(complete(operator, change.clone(), voters.to_vec(), sender));
        let faults_max = self.faults + FAULTS_MAX;
        while !task.is_finished() {
            self.pause(1..200).await;
            if self.faults < faults_max && !task.is_finished() {
                self.inject_fault().await;
            }
        }
        let completed = task.await.map_err(|error| error.to_string())?;
        completed.map_err(|why| format!("{change:?} has not completed: {why}"))?;
        self.members.retain(|node, _| voters.contains(node));
        Ok(())
    }

    async fn change_all(&mut self, clients: &Clients) -> Result<(), String> {
        let address = |node: usize| self.gates[node].address.into();
        let replace = |node, new| Change::Replace {
            node: ProcessId(node),
            address: Some(address(new)),
        };
        let add = |new| Change::Add {
            address: address(new),
        };
        let remove = |node| Change::Remove {
            node: ProcessId(node),
        };
        let changes: [(Change, &[u16]); 7] = [
            (replace(0, 3), &[1, 2, 3]),
            (replace(1, 4), &[2, 3, 4]),
            (replace(2, 5), &[3, 4, 5]),
            (add(6), &[3, 4, 5, 6]),
            (add(7), &[3, 4, 5, 6, 7]),
            (remove(3), &[4, 5, 6, 7]),
            (remove(6), &[4, 5, 7]),
        ];
        are_served(clients).await?;
        // One of the first nodes loses its disk just before its turn.
        let lost = fastrand::u16(..FIRST);
        for (turn, (change, voters)) in (0..).zip(changes) {
            if turn == lost {
                self.members.insert(lost, None);
                fs::remove_dir_all(self.site.node(lost.into())).unwrap();
            }
            self.change(change, voters).await?;
            are_served(clients).await?;
        }
        Ok(())
    }
}

/// Repeats a change, as an operator would, and waits until these are the voters.
async fn complete(
    operator: Arc<Client>,
    change: Change,
    voters: Vec<u16>,
    accepted: oneshot::Sender<ProcessId>,
) -> Result<(), String> {
    let deadline = Instant::now() + PATIENCE;
    let node = loop {
        match operator.change(change.clone()).await {
            Ok(node) => break node,
            Err(error) if Instant::now() > deadline => return Err(error.to_string()),
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    };
    // Nobody waits for the id of a removed member.
    let _ = accepted.send(node);
    let voters = voters.into_iter().map(ProcessId).collect();
    loop {
        let overview = operator.overview().await;
        match overview.as_ref().map(|it| it.roster.membership) {
            Ok(it) if it.stage == Stage::Stable && it.voters == voters => return Ok(()),
            _ if Instant::now() > deadline => return Err(format!("{overview:?}")),
            _ => sleep(POLL_INTERVAL).await,
        }
    }
}

async fn are_served(clients: &Clients) -> Result<(), String> {
    let answered = || clients.counts.answered.load(Ordering::Relaxed);
    let goal = answered() + 50;
    let served = async {
        while answered() < goal {
            sleep(POLL_INTERVAL).await;
        }
    };
    let served = timeout(PATIENCE, served).await;
    served.map_err(|_| "clients are not served".to_owned())
}

/// One round. It ends with a read of every key, so a lost write makes the history nonlinearizable.
pub async fn changes_under_faults() -> Result<(), Failure> {
    let mut cluster = Members::start().await;
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let clients = Clients::start(&cluster.addresses(), None, &kept.join("membership.ndjson"));
    let changed = cluster.change_all(&clients).await;
    let log = kept.join("membership.log");
    fs::copy(cluster.site.path("log"), &log).unwrap();
    changed.map_err(|why| format!("{why}; see {}", log.display()))?;
    let totals = clients.finish(&cluster.addresses()).await.check()?;
    let mut check = quorate(["check", "--timeout", "60", "--config"]);
    check.arg(cluster.site.file());
    let output = tokio::process::Command::from(check).output().await.unwrap();
    if !output.status.success() {
        return Err(format!("the members do not agree: {output:?}").into());
    }
    println!(
        "{} faults; {} operations answered, {} with an unknown outcome",
        cluster.faults, totals.answered, totals.unknown
    );
    Ok(())
}
