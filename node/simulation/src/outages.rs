//! Times the response of a healthy cluster to one outage, and its recovery.

use std::time::Duration;

use quorate_node::environment::sleep;

use crate::events::Event;
use crate::injection::{all_peer_links, peer_links};
use crate::outcome::Violation::{ExcessTraffic, Late, Unavailable};
use crate::outcome::{count, violate};
use crate::rest::{are_connected, links_among, write_promptly};
use crate::service::{PATIENCE, Service};
use crate::workload::eventually;
use crate::world::machine::{HARNESS, Machine, Undo};
use crate::world::network::Condition::{Partitioned, Stalled};
use crate::world::network::{self, links_of, traffic};
use crate::world::{clock, disk, scheduler};

/// The time within which a node stops after the signal.
const STOP_MAX: Duration = Duration::from_millis(1100);

/// The time within which service resumes after connections have died silently.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(30);

/// The open connections of all nodes and of a client stall. Both must dial again.
pub(crate) async fn stall(service: &impl Service) -> Option<()> {
    let (client, workload) = (service.connect(PATIENCE), service.workload());
    let write = async || service.write(&client).await;
    workload.recovers(Unavailable, "a write", write).await?;
    count(Event::StalledConnections);
    tracing::warn!("all open connections stall");
    let stalled = network::impose(Stalled, all_peer_links().chain(links_of(HARNESS)));
    let bound = SILENCE_MAX + workload.bounds().failover(true);
    eventually(Unavailable, "a write after a stall", bound, write).await;
    end(service, stalled).await
}

/// One node fails. The others must take over, serve promptly, and readmit it.
pub(crate) async fn fail_over(service: &impl Service) -> Option<()> {
    let (spare, workload) = (service.spare(), service.workload());
    let leader = service.leader().filter(|it| spare.contains(it));
    let id = (leader.filter(|_| fastrand::u8(..4) > 0)).or(fastrand::choice(spare))?;
    let (node, bounds) = (service.cluster().node(id)?, workload.bounds());
    let client = service.connect(bounds.failover(true).max(PATIENCE));
    let write = async || service.write(&client).await;
    workload.recovers(Unavailable, "a write", write).await?;
    count(Event::Failover);
    let (how, bound, outage) = match fastrand::u8(..6) {
        0 => {
            node.request_stop();
            ("stop", bounds.handover(), node.hold())
        }
        1 => ("crash", bounds.failover(false), node.kill()),
        2 => {
            disk::cut_power(id);
            let silence = network::impose(Partitioned, links_of(id));
            (
                "power cut",
                bounds.failover(true),
                Undo::all([node.hold(), silence]),
            )
        }
        3 => ("pause", bounds.failover(true), scheduler::pause(id)),
        // With its slow clock, a leader does not step down before it has a successor.
        4 => (
            "unnoticed isolation",
            bounds.failover(true),
            Undo::all([
                network::impose(Partitioned, links_of(id)),
                clock::drift(id, 1),
            ]),
        ),
        _ => (
            "isolation",
            bounds.failover(true),
            network::impose(Partitioned, peer_links(id)),
        ),
    };
    tracing::warn!("the {how} of node {id} begins");
    let _crowd = service.load_absent();
    sleep(Duration::from_nanos(1)).await;
    workload.absent.set(Some(id));
    let goal = format!("a write after the {how} of node {id}");
    eventually(Late, &goal, bound, write).await;
    if how == "stop" {
        let has_stopped = async || node.stop.borrow().is_none().then_some(()).ok_or("it runs");
        eventually(Late, &format!("node {id} to stop"), STOP_MAX, has_stopped).await;
    }
    let (goal, writes) = (format!("prompt writes without node {id}"), async || {
        write_promptly(service, &client).await
    });
    eventually(Late, &goal, bounds.failover(true), writes).await;
    let outage = read_stale(service, id, outage).await;
    // The longest outlasts the connections, and lets back-offs reach their limits.
    sleep(Duration::from_secs([0, 0, 1, 8][fastrand::usize(..4)])).await;
    workload.absent.set(None);
    end(service, outage).await
}

/// Lets a node return, but not to its peers, and reads a key there that it has missed.
async fn read_stale(service: &impl Service, node: Machine, outage: Undo) -> Undo {
    let latest = service.workload().permanent.borrow().keys().last().copied();
    let Some(key) = latest.filter(|_| fastrand::bool()) else {
        return outage;
    };
    let isolation = network::impose(Partitioned, peer_links(node));
    drop(outage);
    service.read_at(node, key, Duration::from_millis(300)).await;
    isolation
}

/// All nodes but one are down for hours. That one must neither hurry nor give up.
pub(crate) async fn stay_down(service: &impl Service) -> Option<()> {
    let members = service.members();
    let survivor = *fastrand::choice(&members)?;
    count(Event::LongOutage);
    tracing::warn!("only node {survivor} runs for hours");
    let others = service.cluster().nodes().into_iter();
    let outage = Undo::all(others.filter(|it| it.id != survivor).map(|it| it.kill()));
    let dials = || {
        members
            .iter()
            .map(|to| traffic((survivor, *to)).dials)
            .max()
    };
    let (before, began) = (dials()?, clock::time());
    sleep(Duration::from_secs(fastrand::u64(3600..7200))).await;
    let redial_max = service.cluster().plan.settings.node.transport.redial_max;
    let bound = 2 * (clock::time() - began).div_duration_f64(redial_max) as u64;
    let dials = dials()? - before;
    if dials > bound {
        let evidence =
            format!("node {survivor} has dialled a peer {dials} times, and the bound is {bound}");
        violate(ExcessTraffic, evidence);
    }
    end(service, outage).await
}

async fn end(service: &impl Service, outage: Undo) -> Option<()> {
    drop(outage);
    tracing::warn!("the outage has ended");
    let (members, bound) = (
        service.members(),
        service.workload().bounds().reconnection(),
    );
    eventually(Late, "a reconnection", bound, async || {
        are_connected(&members)
    })
    .await
}

/// The bytes that these nodes have ever sent to each other, or only to one of them.
pub(crate) fn bytes_among(nodes: &[Machine], to: Option<Machine>) -> u64 {
    let links = links_among(nodes).into_iter();
    let links = links.filter(|link| to.is_none_or(|to| to == link.1));
    links.map(|link| traffic(link).bytes).sum()
}
