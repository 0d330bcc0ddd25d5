//! The nodes of a run. Each has a supervisor, which restarts it as a service manager would.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use quorate::protocol::{ProcessId, Protocol};
use quorate_node::environment::sleep;
use quorate_node::runtime::{self, Assembly, Readiness, Service, Site};
use quorate_node::storage::{
    self, Contradiction, DiskSpace, FILE_NAME, Identity, LOG_FILE_NAME, Store,
};
use quorate_node::transport::{Address, Listener, listen};
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::durability::Records;
use crate::events::Event;
use crate::observer::{Observed, Observer};
use crate::outcome::{Violation, count, violate};
use crate::plan::Plan;
use crate::world::disk::DIRECTORY;
use crate::world::machine::{HARNESS, Machine, Undo};
use crate::world::{disk, network, pipe, scheduler, triggers, tuning};

/// The name of the cluster.
pub const CLUSTER: &str = "simulated";
/// The time between two looks of the harness at a condition that it waits for.
pub(crate) const POLL: Duration = Duration::from_millis(10);
/// The time after which a supervisor restarts a node that has exited with an error.
pub(crate) const RESTART_DELAY: Duration = Duration::from_millis(300);

/// Why a node has exited.
#[derive(Debug)]
#[non_exhaustive]
pub enum Exit {
    /// The node is no longer a member.
    Removed,
    /// The node cannot listen, join or preallocate at present.
    Retry(String),
    /// The store is missing or damaged.
    DataLoss(String),
    /// The store has failed in another way.
    Disk(String),
    /// The node has found that its store is not the cluster's.
    OtherDisk,
    /// A worker has caught a panic.
    Panicked,
    /// Any other error.
    Failed(String),
}

impl From<runtime::Error> for Exit {
    fn from(error: runtime::Error) -> Self {
        match &error {
            runtime::Error::Storage(it) if matches!(**it, storage::Error::Panicked) => {
                Self::Panicked
            }
            runtime::Error::Storage(it) if matches!(**it, storage::Error::NoRoom { .. }) => {
                Self::Retry(it.to_string())
            }
            runtime::Error::Storage(it) if it.is_data_loss() => Self::DataLoss(it.to_string()),
            runtime::Error::Storage(it) => match **it {
                storage::Error::Contradicted(
                    Contradiction::OtherStore(_) | Contradiction::Unknown,
                ) => Self::OtherDisk,
                // The simulation rolls no disk back.
                storage::Error::Contradicted(_) => Self::Failed(format!("a false alarm: {it}")),
                storage::Error::Stopped => Self::Failed(format!("an exit without a cause: {it}")),
                _ => Self::Disk(it.to_string()),
            },
            _ => Self::Failed(error.to_string()),
        }
    }
}

impl From<storage::Error> for Exit {
    fn from(error: storage::Error) -> Self {
        runtime::Error::from(error).into()
    }
}

/// The process of a node.
pub type Running = LocalBoxFuture<'static, Result<(), Exit>>;

/// A node, across its restarts.
#[derive(Debug, Default)]
pub(crate) struct Node {
    pub(crate) id: Machine,
    /// The number of faults that keep the node down.
    holds: watch::Sender<usize>,
    /// The signal to stop, while the node has a process.
    pub(crate) stop: RefCell<Option<CancellationToken>>,
    /// Whether the node has ever got past its introduction.
    pub(crate) has_run: Cell<bool>,
    /// Whether the node never runs again.
    pub(crate) is_retired: Cell<bool>,
    pub(crate) is_damaged: Cell<bool>,
    /// Whether the node runs on an empty disk in place of its own.
    pub(crate) is_wiped: Cell<bool>,
}

impl Node {
    /// Keeps the supervisor from starting the node.
    pub(crate) fn hold(self: &Rc<Self>) -> Undo {
        let node = Rc::clone(self);
        node.holds.send_modify(|holds| *holds += 1);
        Undo::new(move || node.holds.send_modify(|holds| *holds -= 1))
    }

    pub(crate) fn request_stop(&self) {
        self.stop.borrow().iter().for_each(|stop| stop.cancel());
    }

    /// Kills the node, and keeps it down.
    pub(crate) fn kill(self: &Rc<Self>) -> Undo {
        scheduler::kill(self.id);
        self.hold()
    }

    async fn on_exit(&self, exit: Exit, was_starting: bool, may_be_removed: bool) {
        let has_disk_failed = disk::take_failure(self.id);
        match exit {
            Exit::Retry(_) => {}
            Exit::Disk(_) if has_disk_failed => triggers::announce(self.id, Event::DiskError),
            Exit::Panicked => violate(Violation::Panic, format!("a worker of node {}", self.id)),
            Exit::OtherDisk | Exit::DataLoss(_) if self.is_wiped.get() => {
                count(Event::WipedNodeRefused);
                until(|| !self.is_wiped.get()).await;
            }
            Exit::Removed if may_be_removed => {
                count(Event::Removed);
                self.is_retired.set(true);
            }
            Exit::DataLoss(_) if self.is_damaged.get() => {
                count(match was_starting {
                    true => Event::DamageAtStart,
                    false => Event::DamageInRead,
                });
                self.is_retired.set(true);
            }
            _ => {
                violate(
                    Violation::NodeFailure,
                    format!("node {}: {exit:?}", self.id),
                );
                self.is_retired.set(true);
            }
        }
        sleep(RESTART_DELAY).await;
    }
}

pub(crate) async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        sleep(POLL).await;
    }
}

/// The nodes of a run.
#[expect(missing_debug_implementations, reason = "the program has none")]
pub struct Cluster {
    pub(crate) plan: Plan,
    /// The addresses in the cluster file.
    pub addresses: Vec<Address>,
    nodes: RefCell<BTreeMap<Machine, Rc<Node>>>,
    /// The node of each request to remove or replace one, unless the request has had no effect.
    pub(crate) removals: RefCell<Vec<Machine>>,
    program: Box<dyn Fn(Boot) -> Running>,
}

impl Cluster {
    /// Starts the first nodes. Each start of a node calls `program`.
    pub fn start(plan: Plan, size: u16, program: impl Fn(Boot) -> Running + 'static) -> Rc<Self> {
        tracing::info!("{:?}", plan.settings);
        tuning::reset(plan.seed, plan.settings.percent_lowered);
        network::set_latency(plan.settings.network_latency);
        let cluster = Rc::new(Self {
            plan,
            addresses: (0..size).map(|node| pipe::address(node, true)).collect(),
            nodes: RefCell::default(),
            removals: RefCell::default(),
            program: Box::new(program),
        });
        (0..size).for_each(|id| cluster.add(id));
        cluster
    }

    /// Starts a node, unless it has a supervisor already.
    pub(crate) fn add(self: &Rc<Self>, id: Machine) {
        self.nodes.borrow_mut().entry(id).or_insert_with(|| {
            let node = Rc::new(Node {
                id,
                ..Node::default()
            });
            disk::configure(id, &self.plan.settings);
            scheduler::spawn(
                HARNESS,
                Box::pin(Rc::clone(self).supervise(Rc::clone(&node))),
            );
            node
        });
    }

    /// All nodes that were ever started.
    pub(crate) fn all(&self) -> Vec<Rc<Node>> {
        self.nodes.borrow().values().cloned().collect()
    }

    /// The nodes that are not retired.
    pub(crate) fn nodes(&self) -> Vec<Rc<Node>> {
        self.all()
            .into_iter()
            .filter(|node| !node.is_retired.get())
            .collect()
    }

    pub(crate) fn node(&self, id: Machine) -> Option<Rc<Node>> {
        self.nodes().into_iter().find(|node| node.id == id)
    }

    /// Kills a node, and keeps it down until the result is dropped.
    pub fn kill(&self, id: Machine) -> impl Sized + use<> {
        self.node(id).map(|node| node.kill())
    }

    /// Signals a node to stop, and keeps it down until the result is dropped.
    pub fn stop(&self, id: Machine) -> impl Sized + use<> {
        self.node(id)
            .inspect(|node| node.request_stop())
            .map(|node| node.hold())
    }

    /// Whether no node has lost its data.
    pub(crate) fn is_intact(&self) -> bool {
        self.all().iter().all(|node| !node.is_damaged.get())
    }

    /// Whether the first nodes have all met. Until then, the cluster needs all of them.
    pub(crate) fn is_founded(&self) -> bool {
        let mut first = self.all().into_iter().take(self.addresses.len());
        first.all(|node| node.has_run.get() || node.is_retired.get())
    }

    async fn supervise(self: Rc<Self>, node: Rc<Node>) {
        loop {
            sleep(Duration::from_micros(fastrand::u64(1..5000))).await;
            drop(node.holds.subscribe().wait_for(|holds| *holds == 0).await);
            if node.is_retired.get() {
                return;
            }
            let result = self.run_once(&node).await;
            node.stop.take();
            let interrupted = triggers::take_crash_events(node.id);
            match result {
                Some(Ok(())) => count(Event::CleanStop),
                Some(Err(exit)) => {
                    let was_starting = interrupted.contains(&Event::CrashInStart);
                    let may_be_removed = self.removals.borrow().contains(&node.id);
                    node.on_exit(exit, was_starting, may_be_removed).await
                }
                None => {
                    tracing::info!("node {} has crashed", node.id);
                    interrupted.into_iter().for_each(count);
                    triggers::announce(node.id, Event::Crash);
                }
            }
        }
    }

    /// Runs one process of a node. Returns `None` if it crashes.
    async fn run_once(self: &Rc<Self>, node: &Rc<Node>) -> Option<Result<(), Exit>> {
        let (stop, id) = (CancellationToken::new(), node.id);
        node.stop.replace(Some(stop.clone()));
        disk::take_failure(id);
        disk::evict_lost_pages(id);
        let process = (self.program)(Boot {
            cluster: Rc::clone(self),
            node: Rc::clone(node),
            stop,
        });
        let (sender, receiver) = oneshot::channel();
        let converts = fastrand::u8(..100) < self.plan.settings.conversions;
        let process = async move {
            tracing::info!("starting");
            triggers::count_on_crash(Event::CrashInStart, true);
            let result = async {
                if converts && disk::has_file(id, FILE_NAME) {
                    convert(id)?;
                }
                process.await
            }
            .await;
            if !scheduler::is_killed(id) {
                tracing::info!(?result, "exited");
                sender.send(result).expect("the supervisor waits");
                scheduler::kill(id);
            }
        };
        scheduler::spawn(id, Box::pin(process));
        receiver.await.ok()
    }
}

/// Converts a node's store from format 4, or to it.
fn convert(node: Machine) -> Result<(), storage::Error> {
    triggers::count_on_crash(Event::CrashInConversion, true);
    match disk::has_file(node, LOG_FILE_NAME) {
        true => Store::remove_log_file(Path::new(DIRECTORY)),
        false => Store::add_log_file(Path::new(DIRECTORY), 4096),
    }?;
    triggers::count_on_crash(Event::CrashInConversion, false);
    count(Event::Converted);
    Ok(())
}

/// One start of a node.
#[expect(missing_debug_implementations, reason = "the cluster has none")]
pub struct Boot {
    pub(crate) cluster: Rc<Cluster>,
    pub(crate) node: Rc<Node>,
    pub(crate) stop: CancellationToken,
}

impl Boot {
    pub(crate) fn me(&self) -> ProcessId {
        ProcessId(self.node.id)
    }

    /// Whether the operator passes `--new`.
    pub(crate) fn is_new(&self) -> bool {
        self.me().index() < self.cluster.addresses.len()
            && (!self.node.has_run.get() || self.node.is_wiped.get())
            && !disk::has_file(self.node.id, FILE_NAME)
    }

    pub(crate) fn disk(&self) -> DiskSpace {
        DiskSpace::watch(Path::new(DIRECTORY), self.cluster.plan.settings.reserve)
    }

    /// The site of one of the first nodes, at its address in the cluster file.
    pub async fn site(&self, handshake: &str) -> Result<Site, Exit> {
        let listener = listen(&self.cluster.addresses[self.me().index()], false).await;
        let listener = listener.map_err(|error| Exit::Retry(error.to_string()))?;
        let identity = self.identity(handshake);
        let (directory, room) = (Path::new(DIRECTORY), self.cluster.plan.settings.room);
        let store = match self.is_new() {
            true => Store::create(directory, &identity, room)?,
            false => Store::open(directory, &identity)?.0,
        };
        Ok(self.site_with(handshake, store, listener))
    }

    pub(crate) fn site_with(&self, handshake: &str, store: Store, listener: Listener) -> Site {
        let nodes = self.cluster.addresses.clone();
        let mut site = Site::new(CLUSTER, handshake, self.me(), nodes, store, listener);
        site.settings = self.cluster.plan.settings.node.clone();
        site
    }

    /// Runs the node until it is stopped.
    pub async fn run<P: Protocol, S: Service<P>>(&self, node: Assembly<P, S>) -> Result<(), Exit> {
        self.run_observed(node, ()).await
    }

    pub(crate) async fn run_observed<P: Protocol, S: Service<P>>(
        &self,
        node: Assembly<P, S>,
        observer: impl Observer<P>,
    ) -> Result<(), Exit> {
        self.node.has_run.set(true);
        triggers::count_on_crash(Event::CrashInStart, false);
        triggers::announce(self.node.id, Event::Started);
        let records = Records::of::<P>(self.identity(node.node.hello.protocol_without_leases()));
        let node = node.map(|protocol, service| (protocol, Observed(service, observer, records)));
        Ok(node.run(self.stop.clone(), &Readiness::default()).await?)
    }

    fn identity(&self, handshake: &str) -> Identity {
        Identity {
            cluster: CLUSTER.to_owned(),
            node: self.node.id.into(),
            protocol: handshake.to_owned(),
        }
    }
}
