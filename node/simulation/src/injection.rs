//! Carries out the faults of a plan.

use std::io::ErrorKind;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use quorate_node::environment::{sleep, timeout};

use crate::cluster::{Cluster, Node, until};
use crate::events::Event;
use crate::faults::{Command, Fault, Kind, Target};
use crate::outcome::count;
use crate::settings::{Settings, pick};
use crate::world::disk::Condition::{Fails, FailsJobs, FailsSyncs, Lags, NearlyFull, Slow};
use crate::world::machine::{FIRST_CLIENT, HARNESS, MACHINES, Machine, OPERATOR, Undo};
use crate::world::network::Condition::{Broken, Delayed, Dropped, Partitioned, Resets, Throttled};
use crate::world::network::{Link, links_of};
use crate::world::{clock, disk, network, scheduler, triggers};

/// How long a crash waits for a write that it can interrupt.
const FUSE: Duration = Duration::from_millis(50);
/// The time for each byte at 200 kbit/s, which is about 400 short writes a second.
pub(crate) const CONGESTED: Duration = Duration::from_micros(40);

/// The parts of faults that depend on the protocol. The defaults suit fixed members.
pub(crate) trait Subject: Clone + 'static {
    fn cluster(&self) -> &Rc<Cluster>;

    fn leader(&self) -> Option<Machine> {
        None
    }

    /// Whether a majority remains if one more node loses its data.
    fn can_lose_node(&self) -> bool {
        self.cluster().is_intact()
    }

    /// Prepares to start a node on an empty disk. `None` if nothing could detect that.
    fn before_wipe(&self, _node: &Node, _rng: &mut Rng) -> Option<Undo> {
        Some(Undo::all([]))
    }

    async fn operate(&self, command: Command, _node: Rc<Node>, _rng: &mut Rng) {
        unreachable!("only plans for the key-value store have {command:?}")
    }
}

impl Subject for Rc<Cluster> {
    fn cluster(&self) -> &Rc<Cluster> {
        self
    }
}

/// Injects the plan's faults into a cluster with fixed members. All have ended when this returns.
pub async fn inject_faults(cluster: &Rc<Cluster>) {
    inject_all(cluster).await;
}

pub(crate) async fn inject_all(subject: &impl Subject) {
    let plan = &subject.cluster().plan;
    for (number, fault) in plan.faults.clone() {
        let subject = subject.clone();
        scheduler::spawn(
            OPERATOR,
            Box::pin(async move {
                sleep(fault.at).await;
                let rng = &mut Rng::with_seed(fault.seed);
                if let Some(node) = choose(&subject, fault.target, rng).await {
                    tracing::warn!(
                        "{number}: {}",
                        fault.describe(format_args!("node {}", node.id))
                    );
                    let id = node.id;
                    let event = (fault.kind.event()).map(|it| triggers::announce_lasting(id, it));
                    let is_done = inject(&subject, &fault, node, rng).await.is_some();
                    drop(event);
                    triggers::announce(id, Event::FaultEnded);
                    tracing::info!("{number}: {}", if is_done { "ended" } else { "skipped" });
                }
            }),
        );
    }
    sleep(plan.period).await;
    scheduler::kill(OPERATOR);
    sleep(Duration::from_nanos(1)).await;
    tracing::warn!("the period of faults has ended");
}

async fn choose(subject: &impl Subject, target: Target, rng: &mut Rng) -> Option<Rc<Node>> {
    let id = match target {
        Target::Any => rng.choice(subject.cluster().nodes())?.id,
        Target::Leader => subject.leader()?,
        Target::After(event) | Target::Beside(event) | Target::LeaderAfter(event) => {
            let (id, cluster) = (triggers::next(event).await, subject.cluster());
            let Settings {
                disk_latency,
                network_latency,
                ..
            } = cluster.plan.settings;
            let round = disk_latency + 2 * network_latency;
            sleep(pick(
                rng,
                &[Duration::ZERO, Duration::ZERO, disk_latency, 3 * round],
            ))
            .await;
            let others = cluster.nodes().into_iter().filter(|node| node.id != id);
            match target {
                Target::Beside(_) => rng.choice(Vec::from_iter(others))?.id,
                Target::LeaderAfter(_) => subject.leader()?,
                _ => id,
            }
        }
    };
    subject.cluster().node(id)
}

/// Returns `None` if the fault is skipped, because the cluster does not promise to survive it.
pub(crate) async fn inject(
    subject: &impl Subject,
    fault: &Fault,
    node: Rc<Node>,
    rng: &mut Rng,
) -> Option<()> {
    let (cluster, id) = (subject.cluster(), node.id);
    let undo = match fault.kind {
        Kind::Stop => {
            node.request_stop();
            node.hold()
        }
        Kind::Kill if rng.bool() => node.kill(),
        Kind::Kill => crash_in_write(&node, rng.u32(..12), scheduler::kill).await,
        Kind::PowerCut => cut_power(&node, rng.u32(..12)).await,
        Kind::Blackout => Undo::all(
            join_all(
                cluster
                    .nodes()
                    .iter()
                    .map(|it| cut_power(it, rng.u32(..12))),
            )
            .await,
        ),
        Kind::InterruptStart => {
            scheduler::kill(id);
            interrupt_start(id, rng).await;
            return Some(());
        }
        Kind::Isolate => network::impose(pick(rng, &[Partitioned, Broken]), peer_links(id)),
        Kind::Split => network::impose(Partitioned, split(cluster, rng)),
        Kind::Deafen => network::impose(Partitioned, peer_links(id).filter(|(_, to)| *to == id)),
        Kind::Mute => network::impose(Partitioned, links_of(id).filter(|(from, _)| *from == id)),
        Kind::CutLink => {
            let others = cluster.nodes().into_iter().filter(|other| other.id != id);
            let other = rng.choice(Vec::from_iter(others))?.id;
            network::impose(Partitioned, [(id, other), (other, id)])
        }
        Kind::Clog => {
            let delay = fault.duration / pick(rng, &[1, 4, 16]);
            network::impose(Delayed(delay), links_of(id).filter(|_| rng.bool()))
        }
        Kind::Pause => scheduler::pause(id),
        Kind::Drift if cluster.plan.settings.leases => clock::drift(id, pick(rng, &[95, 105])),
        Kind::Drift => clock::drift(id, pick(rng, &[25, 80, 125, 400])),
        Kind::SlowDisk => disk::impose(id, Slow(fault.duration / pick(rng, &[2, 8, 32]))),
        Kind::NearlyFullDisk => disk::impose(id, NearlyFull(pick(rng, &[99, 30]))),
        Kind::FullDisk => Undo::all(
            [
                NearlyFull(pick(rng, &[99, 0])),
                Fails(ErrorKind::StorageFull),
            ]
            .map(|it| disk::impose(id, it)),
        ),
        Kind::FailingDisk => disk::impose(id, pick(rng, &[Fails(ErrorKind::Other), FailsJobs])),
        Kind::KillBeforeSync => restart_and_cut_power(&node, disk::kill_before_sync(id), rng).await,
        Kind::FailedSync => restart_and_cut_power(&node, disk::impose(id, FailsSyncs), rng).await,
        Kind::TightDisk => {
            let free = cluster.plan.settings.reserve + pick(rng, &[0, 30_000, 100_000, 400_000]);
            let filled = disk::space::leave_free(id, free);
            Undo::new(|| drop(filled))
        }
        Kind::LaggingThread => {
            let thread = pick(rng, &[disk::WRITER, disk::BLOBS]);
            disk::impose(id, Lags(thread, fault.duration / pick(rng, &[1, 4])))
        }
        Kind::Reset => {
            let condition = pick(rng, &[Resets, Resets, Dropped]);
            network::impose(condition, links_of(id).filter(|(from, _)| *from == id))
        }
        Kind::Burst => {
            triggers::announce(id, Event::Burst);
            return Some(());
        }
        Kind::Throttle => network::impose(Throttled(CONGESTED / pick(rng, &[1, 10])), links_of(id)),
        Kind::Overload => {
            triggers::announce(id, Event::Crowd);
            network::impose(Throttled(CONGESTED), all_peer_links())
        }
        Kind::DamageDisk => return damage(subject, &node, rng),
        Kind::Wipe => wipe(subject, node, rng)?,
        Kind::Operator(command) => {
            subject.operate(command, node, rng).await;
            return Some(());
        }
    };
    sleep(fault.duration).await;
    drop(undo);
    if matches!(fault.kind, Kind::Kill | Kind::PowerCut) && rng.u8(..4) == 0 {
        interrupt_start(id, rng).await;
    }
    Some(())
}

/// Crashes a node that is about to create or recover its store.
async fn interrupt_start(node: Machine, rng: &mut Rng) {
    let crash = pick::<disk::Crash>(rng, &[scheduler::kill, disk::cut_power]);
    let _fuse = disk::crash_after(node, rng.u32(..40), crash);
    sleep(FUSE).await;
}

/// Lets a fault end the process of a node. The power fails during or soon after the next start.
async fn restart_and_cut_power(node: &Rc<Node>, fault: Undo, rng: &mut Rng) -> Undo {
    let (hold, is_down) = (node.hold(), || node.stop.borrow().is_none());
    // An idle node does not sync.
    let has_ended = timeout(10 * FUSE, until(is_down)).await.is_ok();
    let _fuse = rng
        .bool()
        .then(|| disk::crash_after(node.id, rng.u32(..60), disk::cut_power));
    drop((fault, hold));
    if has_ended && timeout(10 * FUSE, until(|| !is_down())).await.is_ok() {
        count(Event::CutAfterRestart);
    }
    sleep(pick(rng, &[0, 1, 8]) * FUSE).await;
    cut_power(node, rng.u32(..12)).await
}

/// Crashes a node during a write if there is one soon, and keeps it down.
async fn crash_in_write(node: &Rc<Node>, changes: u32, crash: disk::Crash) -> Undo {
    let (hold, _fuse) = (node.hold(), disk::crash_after(node.id, changes, crash));
    // An idle node crashes after the timeout.
    let _ = timeout(FUSE, until(|| node.stop.borrow().is_none())).await;
    crash(node.id);
    hold
}

/// A machine without power does not even refuse connections.
async fn cut_power(node: &Rc<Node>, changes: u32) -> Undo {
    let hold = crash_in_write(node, changes, disk::cut_power).await;
    Undo::all([hold, network::impose(Partitioned, links_of(node.id))])
}

pub(crate) fn peer_links(node: Machine) -> impl Iterator<Item = Link> {
    links_of(node).filter(|(from, to)| *from < HARNESS && *to < HARNESS)
}

/// Breaks the connections between a node and its peers, until the result is dropped.
pub fn isolate(node: Machine) -> impl Sized {
    network::impose(Broken, peer_links(node))
}

/// Stalls the open connections between a node and its peers, until the result is dropped.
pub fn stall(node: Machine) -> impl Sized {
    network::impose(network::Condition::Stalled, peer_links(node))
}

/// How often the peers of a node have dialled it.
pub fn count_dials(node: Machine) -> u64 {
    let dials = |from| network::traffic((from, node)).dials;
    (0..HARNESS).map(dials).sum()
}

/// Lengthens all round trips between nodes and all syncs of logs, until the result is dropped.
pub fn add_latency(round_trip: Duration, sync_time: Duration) -> impl Sized {
    let disks =
        (0..HARNESS).map(|node| disk::impose(node, disk::Condition::SteadilySlow(sync_time)));
    Undo::all(disks.chain([network::impose(Delayed(round_trip / 2), all_peer_links())]))
}

/// Lengthens the round trips of a test's own clients, until the result is dropped.
pub fn add_client_latency(round_trip: Duration) -> impl Sized {
    network::impose(Delayed(round_trip / 2), links_of(HARNESS))
}

/// Limits the links between a node and its peers, until the result is dropped.
pub fn throttle(node: Machine, bytes_per_second: u32) -> impl Sized {
    network::impose(
        Throttled(Duration::from_secs(1) / bytes_per_second),
        peer_links(node),
    )
}

pub(crate) fn all_peer_links() -> impl Iterator<Item = Link> {
    (0..HARNESS).flat_map(|from| (0..HARNESS).map(move |to| (from, to)))
}

/// The links between two random halves of the machines.
fn split(cluster: &Cluster, rng: &mut Rng) -> Vec<Link> {
    let machines = cluster
        .nodes()
        .into_iter()
        .map(|node| node.id)
        .chain(FIRST_CLIENT..MACHINES);
    let (left, right): (Vec<Machine>, Vec<Machine>) = machines.partition(|_| rng.bool());
    let links = left
        .into_iter()
        .flat_map(|a| right.iter().flat_map(move |&b| [(a, b), (b, a)]));
    links.collect()
}

fn damage(subject: &impl Subject, node: &Node, rng: &mut Rng) -> Option<()> {
    let is_spare = node.is_damaged.get() || subject.can_lose_node();
    // Without a current mark, a damaged last commit looks like a torn one: see docs/operating/operating.md.
    let is_detectable = disk::is_mark_current(node.id);
    (is_spare && is_detectable && subject.cluster().is_founded() && !node.is_wiped.get()).then(
        || {
            node.is_damaged.set(true);
            disk::damage(node.id, rng);
            match rng.u8(..3) {
                0 => scheduler::kill(node.id),
                1 => node.request_stop(),
                _ => {}
            }
        },
    )
}

fn wipe(subject: &impl Subject, node: Rc<Node>, rng: &mut Rng) -> Option<Undo> {
    let cluster = subject.cluster();
    if !cluster.is_founded()
        || !node.has_run.get()
        || cluster.all().iter().any(|it| it.is_wiped.get())
    {
        return None;
    }
    let (prepared, mounted) = (subject.before_wipe(&node, rng)?, disk::mount_empty(node.id));
    node.is_wiped.set(true);
    Some(Undo::all([
        prepared,
        mounted,
        Undo::new(move || node.is_wiped.set(false)),
    ]))
}

/// Kills, pauses or partitions a node.
pub(crate) fn disable(node: &Rc<Node>) -> Undo {
    count(Event::Unhealed);
    let (how, undo) = match fastrand::u8(..3) {
        0 => ("down", node.kill()),
        1 => ("paused", scheduler::pause(node.id)),
        _ => (
            "isolated",
            network::impose(Partitioned, peer_links(node.id)),
        ),
    };
    tracing::warn!("node {} stays {how}", node.id);
    undo
}

/// Cuts the power of all nodes at one instant. They restart at once.
pub(crate) fn power_cycle(cluster: &Cluster) {
    tracing::warn!("all nodes lose their power");
    cluster
        .nodes()
        .iter()
        .for_each(|node| disk::cut_power(node.id));
}
