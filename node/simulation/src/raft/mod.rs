//! The scenario of the key-value store, on Raft or on Multi-Paxos.

use std::rc::Rc;

use crate::cluster::{Cluster, Running};
use crate::injection::inject_all;
use crate::plan::Plan;
use crate::service::impose_climate;
use crate::workload::{Workload, start_clients};
use crate::{drills, overload};

mod clients;
mod connections;
mod disks;
mod healing;
mod latency;
mod leases;
mod member;
mod monitor;
mod multi_paxos;
mod operator;
mod run;
mod slow_links;
mod stale_votes;
mod steadiness;

pub use leases::{Absence, read_at_deposed_leader};
pub use member::MemberBoot;
pub(crate) use member::serve;
pub(crate) use multi_paxos::serve as serve_multi_paxos;
pub use stale_votes::restart_with_stale_votes;

fn start(plan: Plan, program: impl Fn(MemberBoot) -> Running + 'static) -> run::Run {
    let (workload, size) = (Workload::new(&plan), plan.settings.nodes);
    let shared = Rc::<run::Shared>::default();
    let of_nodes = Rc::clone(&shared);
    let cluster = Cluster::start(plan, size, move |boot| {
        program(MemberBoot {
            boot,
            shared: Rc::clone(&of_nodes),
        })
    });
    run::Run {
        cluster,
        workload,
        shared,
    }
}

/// Runs a plan on nodes with this program. Returns `None` if a check has timed out.
pub async fn scenario(plan: Plan, program: impl Fn(MemberBoot) -> Running + 'static) -> Option<()> {
    let _slow = impose_climate(&plan);
    let run = start(plan, program);
    let clients = start_clients(&run.cluster.plan, |number, rng| {
        clients::work(run.clone(), number, rng)
    });
    let crowd = overload::start_crowd(&run);
    inject_all(&run).await;
    healing::heal_majority(&run).await?;
    drop(crowd);
    healing::heal_all(&run).await?;
    run.workload.check_clients().await;
    drop(clients);
    drills::run(&run, steadiness::check(&run)).await;
    healing::restart_and_audit(&run).await
}
