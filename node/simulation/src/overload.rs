//! More requests than a service can serve. All of them are part of the history.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use quorate_node::environment::{sleep, timeout};

use crate::cluster::{POLL, until};
use crate::events::Event;
use crate::injection::{CONGESTED, all_peer_links, disable};
use crate::outcome::{Violation, count, counted, violate};
use crate::service::{PATIENCE, Service};
use crate::world::machine::{CROWD, Undo};
use crate::world::network::Condition::{Delayed, Throttled};
use crate::world::{clock, network, scheduler, triggers};

/// The clients that nearly saturate congested links.
const CLIENTS_AT_PEAK: usize = 32;
/// The clients whose requests would wait for several resend timeouts.
const CLIENTS_IN_OVERLOAD: usize = 640;
/// A burst that even the smallest window of accepted requests holds.
const DISTANT_BURST: usize = 250;
/// Four times the smallest window of started requests.
const STEADY_CLIENTS: u32 = 128;
/// The part of them that begins on fast links.
const FIRST_CLIENTS: u32 = 8;

/// Starts many clients at each [`Event::Burst`] and [`Event::Crowd`]. They share a connection, or
/// each has its own.
pub(crate) fn start_crowd(service: &impl Service) -> Undo {
    for (event, sizes, writes) in [
        (Event::Burst, [10, 30, 80], 1),
        (Event::Crowd, [20, 40, 100], 3),
    ] {
        let service = service.clone();
        let crowd = async move {
            let connect = || Rc::new(service.connect(service.cluster().plan.settings.patience));
            // Further ones would cost time, and find the cluster in a similar state.
            for _ in 0..6 / writes {
                triggers::next(event).await;
                let shared = fastrand::bool().then(connect);
                for _ in 0..sizes[fastrand::usize(..3)] {
                    let (service, client) =
                        (service.clone(), shared.clone().unwrap_or_else(connect));
                    let work = async move {
                        for _ in 0..writes {
                            drop(service.write(&client).await);
                        }
                    };
                    scheduler::spawn(CROWD, Box::pin(work));
                }
            }
        };
        scheduler::spawn(CROWD, Box::pin(crowd));
    }
    Undo::new(|| scheduler::kill(CROWD))
}

/// Starts a client of the crowd that counts its writes.
pub(crate) fn keep_writing<S: Service>(service: &S, client: &Rc<S::Client>, done: &Rc<Cell<u32>>) {
    let (service, client, done) = (service.clone(), Rc::clone(client), Rc::clone(done));
    let work = async move {
        loop {
            match service.write(&client).await {
                Ok(()) => done.update(|done| done + 1),
                Err(_) => sleep(POLL).await,
            }
        }
    };
    scheduler::spawn(CROWD, Box::pin(work));
}

/// Checks that overload leaves at least half of the throughput, and then adds a fault to it. Steps
/// take no time, so slow links between the nodes stand in for a busy processor.
pub(crate) async fn check_throughput(service: &impl Service) -> Option<()> {
    count(Event::ThroughputChecked);
    tracing::warn!("the links between the nodes are slow, and clients overload them");
    let connections = [(); 8].map(|()| Rc::new(service.connect(6 * PATIENCE)));
    for client in &connections {
        service
            .prepare(client, CLIENTS_IN_OVERLOAD / connections.len())
            .await;
    }
    let _slow = network::impose(Throttled(CONGESTED), all_peer_links());
    let (_crowd, done) = (Undo::new(|| scheduler::kill(CROWD)), Rc::new(Cell::new(0)));
    let throughput_with = async |more_clients: usize, seconds: u32| {
        for client in connections.iter().cycle().take(more_clients) {
            keep_writing(service, client, &done);
        }
        sleep(Duration::from_millis(500) * seconds.min(2)).await;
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
    let fault = disable(&fastrand::choice(service.cluster().nodes())?);
    sleep(Duration::from_millis(700)).await;
    drop(fault);
    sleep(Duration::from_millis(300)).await;
    Some(())
}

/// Checks that nodes do not mistake the latency of their links for load.
pub(crate) async fn check_distant_burst(service: &impl Service) -> Option<()> {
    count(Event::DistantBurst);
    // The election timeouts of most runs do not allow a round trip of 200 ms.
    let delay = Duration::from_millis(service.leader().map_or(100, |_| 50));
    tracing::warn!("the nodes are {delay:?} apart, and get a burst of writes");
    let _distant = network::impose(Delayed(delay), all_peer_links());
    let client = service.connect(PATIENCE);
    service.write(&client).await.ok()?;
    let before = counted(Event::Overloaded);
    join_all((0..DISTANT_BURST).map(|_| service.write(&client))).await;
    let refused = counted(Event::Overloaded) - before;
    if refused > 0 {
        let evidence = format!(
            "idle nodes {delay:?} apart have refused {refused} requests of a burst of {DISTANT_BURST}"
        );
        violate(Violation::NeedlessRefusal, evidence);
    }
    Some(())
}

/// The same if the latency rises under a steady load, in which no request is ever alone.
pub(crate) async fn check_rising_latency(service: &impl Service) -> Option<()> {
    count(Event::RisingLatency);
    tracing::warn!("the nodes move 100 ms apart under a steady load");
    let (client, done) = (
        Rc::new(service.connect(6 * PATIENCE)),
        Rc::new(Cell::new(0)),
    );
    let crowd = Undo::new(|| scheduler::kill(CROWD));
    (0..FIRST_CLIENTS).for_each(|_| keep_writing(service, &client, &done));
    timeout(PATIENCE, until(|| done.get() > 40)).await.ok()?;
    let _distant = network::impose(Delayed(Duration::from_millis(100)), all_peer_links());
    // Clients that begin together would stay in step, and leave the node idle between their rounds.
    for _ in FIRST_CLIENTS..STEADY_CLIENTS {
        sleep(POLL).await;
        keep_writing(service, &client, &done);
    }
    sleep(Duration::from_secs(3)).await;
    done.set(0);
    sleep(Duration::from_secs(1)).await;
    let loaded = done.get();
    drop(crowd);
    // The first write waits for the queue to empty.
    service.write(&client).await.ok()?;
    let alone = clock::time();
    service.write(&client).await.ok()?;
    let possible = f64::from(STEADY_CLIENTS) / (clock::time() - alone).as_secs_f64();
    if f64::from(2 * loaded) < possible {
        let evidence = format!(
            "{STEADY_CLIENTS} clients on links of 100 ms write only {loaded} times a second, of {possible:.0} that the latency allows"
        );
        violate(Violation::Collapse, evidence);
    }
    Some(())
}
