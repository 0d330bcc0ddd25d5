//! Planted bugs in simulated nodes of replicated objects, with the clients and checks of real ones.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join;
use libtest_mimic::Trial;
use quorate_node::environment::sleep;
use quorate_node::transport::Address;
use quorate_simulation::harness::{self, Cluster, Defects};
use quorate_simulation::{Plan, Protocol};

use super::search::first_seed;
use crate::failure::Failure;
use crate::objects::{BUGS, Bug, Faulty, Kind, Start, exercise, run_at};

struct SimulatedNodes {
    cluster: Rc<Cluster>,
    has_ended: Cell<bool>,
    /// Whether a node also restarts in each round. A round's registers are new, so a clock that
    /// restarts between rounds does no harm.
    restarts_in_rounds: bool,
}

impl Faulty for SimulatedNodes {
    const CLUSTER: &str = harness::CLUSTER;
    const ROUNDS_PER_OBJECT: u64 = 1;

    fn addresses(&self) -> Vec<Address> {
        self.cluster.addresses.clone()
    }

    async fn next_faults(&mut self, mut work: impl AsyncFnMut()) -> Option<String> {
        if self.has_ended.get() {
            return None;
        }
        let faults = async {
            harness::inject_faults(&self.cluster).await;
            self.has_ended.set(true);
        };
        let clients = async {
            while !self.has_ended.get() {
                let restart = async {
                    if self.restarts_in_rounds {
                        sleep(Duration::from_millis(fastrand::u64(50..250))).await;
                        harness::kill(fastrand::u16(..self.cluster.addresses.len() as u16));
                    }
                };
                join(work(), restart).await;
                sleep(Duration::from_millis(500)).await;
            }
        };
        join(faults, clients).await;
        Some("simulated faults".to_owned())
    }
}

fn run(seed: u64, kind: Kind, bug: Bug, restarts_in_rounds: bool) -> Result<String, Failure> {
    // The plans of the ledger never destroy a node's data.
    let plan = Plan::new(seed, Protocol::TwoPhaseCommit);
    let (sender, receiver) = std::sync::mpsc::channel();
    let outcome = harness::simulate(seed, Defects::default(), async move {
        let cluster = Cluster::start(plan, kind.nodes(), move |boot| {
            Box::pin(async move {
                let (site, boot) = (boot.site(kind.handshake()).await?, Some(boot));
                run_at(Start {
                    site,
                    kind,
                    bug,
                    boot,
                })
                .await
            })
        });
        let has_ended = Cell::new(false);
        sender.send(
            exercise(
                kind,
                SimulatedNodes {
                    cluster,
                    has_ended,
                    restarts_in_rounds,
                },
            )
            .await,
        )
    });
    match outcome.violations.is_empty() {
        true => receiver.recv().unwrap(),
        false => Err(format!("{:?}", outcome.violations).into()),
    }
}

pub fn trials() -> impl Iterator<Item = Trial> {
    let cases = BUGS
        .iter()
        .flat_map(|(_, bug, kinds)| kinds.iter().map(|kind| (*bug, *kind)));
    cases.map(|(bug, kind)| {
        Trial::test(
            format!("the simulation finds {bug:?} in objects of kind {kind:?}"),
            move || {
                let restarts_in_rounds = bug == Bug::ClockRestarts;
                let seed = first_seed(|seed| {
                    let failure = run(seed, kind, bug, restarts_in_rounds).err()?;
                    bug.violations(kind)
                        .contains(&failure.violation?)
                        .then(|| failure.to_string())
                })?;
                Ok(run(seed, kind, Bug::None, restarts_in_rounds).map(drop)?)
            },
        )
    })
}
