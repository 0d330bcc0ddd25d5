//! Runs the nodes of an application's own state machine.
//!
//! This module is generic over the machine, so the `quorate` program contains none of it. The
//! machine, its clients and their checks are in `tests/commands/simulated_machine`.

use std::cell::Cell;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join;
use quorate_node::environment::timeout;
use quorate_node::state_machine::{self, Error, Leadership, ProcessId, StateMachine};
use quorate_node::storage::{self, Disks, Identity, Store};
use tokio::sync::watch;

use crate::bounds::Bounds;
use crate::bursts::inject_burst;
use crate::cluster::{Boot, CLUSTER, Cluster, Exit, POLL, Running};
use crate::events::Event;
use crate::faults::Kind;
use crate::injection::{Subject, inject_all};
use crate::plan::Plan;
use crate::protocol::Protocol;
use crate::world::disk::DIRECTORY;
use crate::world::inspection::levels;
use crate::world::machine::{Machine, visit};
use crate::world::{pipe, triggers};

/// The service's own disk reserve, in bytes. Faults fill a disk relative to it.
const RESERVE: u64 = 256 << 20;
/// The name of the level that shows a node's back-off.
const BACK_OFF: &str = "milliseconds of the election timeout";

/// The simulated nodes that replicate `M`.
#[derive(Clone)]
#[expect(missing_debug_implementations, reason = "the cluster has none")]
pub struct MachineCluster<M> {
    /// The supervisors of the nodes.
    pub nodes: Rc<Cluster>,
    /// The description from which nodes start, and which makes clients.
    pub description: state_machine::Cluster<M>,
    /// The leader of the highest term that any node has reported.
    latest: Rc<Cell<Leadership>>,
}

impl<M: StateMachine> MachineCluster<M> {
    /// Creates the stores, with version 0 of the application, and starts the nodes.
    ///
    /// # Panics
    ///
    /// If the plan's protocol is not a replicated log.
    pub fn start(
        mut plan: Plan,
        size: u16,
        configure: impl FnOnce(state_machine::Cluster<M>) -> state_machine::Cluster<M>,
    ) -> Self {
        // These faults need an operator who replaces nodes.
        plan.faults.retain(|_, fault| {
            !matches!(
                fault.kind,
                Kind::Operator(_) | Kind::Wipe | Kind::DamageDisk
            )
        });
        // Buffers of a few bytes would take too many steps for values of megabytes.
        plan.settings.percent_lowered = 0;
        plan.settings.conversions = 0;
        plan.settings.reserve = RESERVE;

        let addresses = (0..size).map(|node| pipe::address(node, true).to_string());
        let (description, handshake) = match plan.protocol {
            Protocol::Raft => (
                state_machine::Cluster::raft(CLUSTER, addresses),
                "raft state machine",
            ),
            Protocol::MultiPaxos => (
                state_machine::Cluster::multi_paxos(CLUSTER, addresses),
                "multi-paxos state machine",
            ),
            other => panic!("{other:?} has no log"),
        };
        let mut description = configure(description.expect("the addresses are valid"));
        if plan.settings.leases {
            description = description.reads_by_lease();
        }
        Self::create_stores(size, handshake).expect("no fault has begun");
        let latest = Rc::default();
        let program = {
            let (description, latest) = (description.clone(), Rc::clone(&latest));
            move |boot: Boot| -> Running {
                Box::pin(Self::serve(boot, description.clone(), Rc::clone(&latest)))
            }
        };
        Self {
            nodes: Cluster::start(plan, size, program),
            description,
            latest,
        }
    }

    /// Injects the plan's faults. All have ended when this returns.
    pub async fn inject_faults(&self) {
        inject_all(self).await;
    }

    /// Injects a random burst of faults. Returns it in words, once it has ended.
    pub async fn inject_burst(&self) -> String {
        inject_burst(self, &mut Rng::with_seed(fastrand::u64(..))).await
    }

    /// The time within which the cluster must serve from now on, if its links and disks are fast.
    /// `election` is its election timeout without back-off.
    pub async fn recovery_bound(&self, election: Duration) -> Duration {
        let mut reached = election;
        for node in self.nodes.nodes() {
            // A node that is still down will start without back-off.
            let Ok(Some(levels)) = timeout(POLL, levels(node.id)).await else {
                continue;
            };
            for level in levels.excess().filter(|it| it.name == BACK_OFF) {
                reached = reached.max(Duration::from_millis(level.amount));
            }
        }
        let bounds = Bounds {
            protocol: self.nodes.plan.protocol,
            settings: &self.nodes.plan.settings,
            backlog: (0, 0),
        };
        bounds.prompt_recovery(reached)
    }

    /// `Cluster::create` would put all stores on one disk, but a simulated disk has one directory.
    fn create_stores(size: u16, handshake: &str) -> Result<(), storage::Error> {
        let (mut stores, mut disks) = (Vec::new(), Disks::new());
        for node in 0..size {
            let identity = Identity {
                cluster: CLUSTER.to_owned(),
                node: node.into(),
                protocol: handshake.to_owned(),
            };
            let store = visit(node, || Store::create(Path::new(DIRECTORY), &identity, 0))?;
            disks.insert(ProcessId(node), visit(node, || store.incarnation())?);
            stores.push(store);
        }
        for (node, store) in (0..).zip(stores) {
            visit(node, || store.keep_disks(ProcessId(node), &disks))?;
            visit(node, || store.close())?;
        }
        Ok(())
    }

    async fn serve(
        boot: Boot,
        description: state_machine::Cluster<M>,
        latest: Rc<Cell<Leadership>>,
    ) -> Result<(), Exit> {
        let (publisher, mut leadership) = watch::channel(Leadership::default());
        let (directory, stop) = (Path::new(DIRECTORY), boot.stop.clone());
        let node = description.run_without_thread(boot.me(), directory, stop, publisher);
        let observer = async {
            if leadership.changed().await.is_err() {
                return;
            }
            boot.node.has_run.set(true);
            triggers::count_on_crash(Event::CrashInStart, false);
            triggers::announce(boot.node.id, Event::Started);
            leadership.mark_changed();
            while leadership.changed().await.is_ok() {
                let view = *leadership.borrow();
                if view.leader.is_some() && view.term >= latest.get().term {
                    latest.set(view);
                }
            }
        };
        let (result, ()) = join(node, observer).await;
        result.map_err(|error| match error {
            Error::Store { error, .. } => Exit::from(*error),
            Error::Stopped(error) => Exit::from(error),
            other => Exit::Failed(other.to_string()),
        })
    }
}

impl<M: StateMachine> Subject for MachineCluster<M> {
    fn cluster(&self) -> &Rc<Cluster> {
        &self.nodes
    }

    fn leader(&self) -> Option<Machine> {
        self.latest.get().leader.map(|leader| leader.0)
    }
}
