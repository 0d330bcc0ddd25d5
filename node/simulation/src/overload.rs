//! More requests than a service can serve: bursts during the faults, and a check of throughput.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use quorate_node::environment::sleep;

use crate::cluster::Cluster;
use crate::events::Event;
use crate::injection::peer_links;
use crate::outcome::{Violation, count, violate};
use crate::world::machine::{CROWD, Undo};
use crate::world::network::Condition::Throttled;
use crate::world::{network, scheduler, triggers};

/// Steps take no time, so slow links between the nodes stand in for a busy processor. They carry
/// about 400 writes a second.
const TIME_OF_BYTE: Duration = Duration::from_micros(40);
/// The clients that nearly saturate those links.
const CLIENTS_AT_PEAK: usize = 32;
/// The clients whose requests would wait for several resend timeouts.
const CLIENTS_IN_OVERLOAD: usize = 640;

/// Starts many operations at each [`Event::Burst`]. They share a client, or each has its own.
pub(crate) fn start_crowd<C: 'static, F: Future<Output = ()> + 'static>(
    connect: impl Fn() -> C + 'static,
    operation: impl Fn(Rc<C>) -> F + 'static,
) -> Undo {
    let crowd = async move {
        loop {
            triggers::next(Event::Burst).await;
            let shared = fastrand::bool().then(|| Rc::new(connect()));
            for _ in 0..[10, 30, 80][fastrand::usize(..3)] {
                let client = shared.clone().unwrap_or_else(|| Rc::new(connect()));
                scheduler::spawn(CROWD, Box::pin(operation(client)));
            }
        }
    };
    scheduler::spawn(CROWD, Box::pin(crowd));
    Undo::new(|| scheduler::kill(CROWD))
}

/// In some runs with default limits, checks that overload leaves at least half of the throughput.
/// `write` returns whether it has succeeded.
pub(crate) async fn check_throughput<C: 'static>(
    cluster: &Cluster,
    connect: impl Fn() -> C,
    write: impl AsyncFn(&C) -> bool + 'static,
) {
    let is_intact = cluster.all().iter().all(|node| !node.is_damaged.get());
    if cluster.plan.settings.percent_lowered > 0 || !is_intact || fastrand::bool() {
        return;
    }
    count(Event::ThroughputChecked);
    // One long value that is still under way would occupy the slow links for seconds.
    sleep(Duration::from_secs(3)).await;
    tracing::warn!("the links between the nodes are slow, and clients overload them");
    let links = cluster
        .all()
        .into_iter()
        .flat_map(|node| peer_links(node.id));
    let _slow = network::impose(Throttled(TIME_OF_BYTE), links);
    let connections = [(); 8].map(|()| Rc::new(connect()));
    let (write, done) = (Rc::new(write), Rc::new(Cell::new(0)));
    let throughput_with = async |more_clients: usize, seconds: u32| {
        for client in connections.iter().cycle().take(more_clients) {
            let (client, write, done) = (Rc::clone(client), Rc::clone(&write), Rc::clone(&done));
            let work = async move {
                loop {
                    let has_succeeded = write(&client).await;
                    done.update(|done| done + u32::from(has_succeeded));
                }
            };
            scheduler::spawn(CROWD, Box::pin(work));
        }
        sleep(Duration::from_secs(1)).await;
        done.set(0);
        sleep(Duration::from_secs(seconds.into())).await;
        done.get() / seconds
    };
    let peak = throughput_with(CLIENTS_AT_PEAK, 1).await;
    let overloaded = throughput_with(CLIENTS_IN_OVERLOAD - CLIENTS_AT_PEAK, 3).await;
    tracing::info!(peak, overloaded, "writes per second");
    if 2 * overloaded <= peak {
        violate(
            Violation::Collapse,
            format!(
                "{CLIENTS_AT_PEAK} clients write {peak} times a second, but {CLIENTS_IN_OVERLOAD} only {overloaded} times"
            ),
        );
    }
}
