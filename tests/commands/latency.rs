//! Both logs and the ledger with their default settings, distant peers and slow disks, on a simulated clock.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join, join_all};
use itertools::iproduct;
use quorate::ledger::{self, Ledger};
use quorate::protocol::ProcessId;
use quorate::roster::Change;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_node::environment::{elapsed, now, sleep, timeout};
use quorate_node::key_value::{Client, MULTI_PAXOS, PROTOCOL, Role, Status};
use quorate_node::ledger::{Accounts, Timed};
use quorate_node::storage::DiskDelay;
use quorate_node::transport::CallError;
use quorate_simulation::harness::{
    self, CLUSTER, Cluster, add_client_latency, add_latency, isolate, throttle,
};

use crate::uneven_disks::{client, on_nodes};

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// Runs a scenario on three and five nodes, with each round trip and sync time in milliseconds.
/// Node 0 leads, and the cluster can spare exactly one more node.
fn with_latencies(
    latencies: &[(u64, u64)],
    scenario: impl AsyncFn(&Cluster, Arc<Client>) + Copy + 'static,
) {
    for (protocol, nodes, &(round_trip, sync)) in
        iproduct!([PROTOCOL, MULTI_PAXOS], [3, 5], latencies)
    {
        println!("{protocol}, {nodes} nodes, round trip {round_trip} ms, sync {sync} ms");
        on_nodes(
            protocol,
            nodes,
            |_, _| (),
            async move |cluster, _| {
                let (_latency, _down) = (add_latency(ms(round_trip), ms(sync)), cluster.kill(4));
                sleep(ms(1000)).await;
                scenario(cluster, Arc::new(client(protocol, cluster))).await;
            },
        );
    }
}

async fn leader(client: &Client) -> Option<Status> {
    let all = join_all(client.nodes().map(|(node, _)| client.status(node))).await;
    all.into_iter().flatten().find(|it| it.role == Role::Leader)
}

async fn write_for(client: &Arc<Client>, time: Duration, writers: usize, pause: Duration) {
    let write = async |_| {
        let mut session = client.session().await.unwrap();
        loop {
            session
                .put("key".into(), vec![0; 5000].into())
                .await
                .unwrap();
            sleep(pause.mul_f64(fastrand::f64())).await;
        }
    };
    timeout(time, join_all((0..writers).map(write)))
        .await
        .unwrap_err();
}

#[test]
fn a_leader_with_a_bare_majority_stays_and_reports_its_quorum_under_load() {
    with_latencies(
        &[(0, 140), (0, 480), (200, 280)],
        async |cluster, client| {
            let (_down, term) = (cluster.kill(1), leader(&client).await.unwrap().term);
            // The pauses of a lone writer leave time for syncs of lazy records.
            for (writers, pause) in [(8, ms(20)), (1, ms(200))] {
                let watch = async {
                    for _ in 0..50 {
                        sleep(ms(170)).await;
                        assert_eq!(leader(&client).await.map(|it| it.term), Some(term));
                    }
                };
                join(write_for(&client, ms(10_000), writers, pause), watch).await;
            }
        },
    );
}

#[test]
fn distant_nodes_do_not_split_their_votes() {
    with_latencies(&[(200, 0)], async |cluster, client| {
        let (mut session, mut outages) = (client.session().await.unwrap(), Vec::new());
        for _ in 0..15 {
            sleep(ms(3000)).await;
            let (_down, began) = (cluster.kill(leader(&client).await.unwrap().node.0), now());
            session.put("key".into(), "value".into()).await.unwrap();
            outages.push(elapsed(began));
        }
        outages.sort();
        assert!(
            outages[7] < ms(1500) && outages[14] < ms(3000),
            "{outages:?}"
        );
    });
}

#[test]
fn nodes_with_slow_disks_elect_a_leader_and_report_their_disks() {
    with_latencies(
        &[(0, 280), (0, 480), (200, 280)],
        async |cluster, client| {
            assert_eq!(client.disk_delay(leader(&client).await.unwrap().node), None);
            let _down = cluster.kill(0);
            client.session().await.unwrap();
            let delay = client.disk_delay(leader(&client).await.unwrap().node);
            assert!(
                matches!(delay, Some(DiskDelay::Slow(it)) if it > ms(230) && it < ms(500)),
                "{delay:?}"
            );
        },
    );
}

#[test]
fn a_distant_operator_gets_the_status_and_the_hashes() {
    with_latencies(&[(200, 0)], async |_, client| {
        let _distant = add_client_latency(ms(200));
        client.status(ProcessId(0)).await.unwrap();
        client.hashes(ProcessId(0)).await.unwrap();
    });
}

#[test]
fn a_distant_leader_that_is_stopped_under_load_transfers_its_leadership() {
    with_latencies(&[(200, 0)], async |cluster, client| {
        let stop = async {
            sleep(ms(2000)).await;
            let _down = cluster.stop(0);
            // An election would take a timeout and two and a half round trips.
            sleep(ms(650)).await;
            assert!(leader(&client).await.is_some_and(|it| it.node.0 != 0));
        };
        join(write_for(&client, ms(4000), 8, ms(50)), stop).await;
    });
}

#[test]
fn a_request_to_transfer_the_leadership_of_distant_nodes_transfers_it_once() {
    with_latencies(&[(200, 0)], async |_, client| {
        let term = leader(&client).await.unwrap().term;
        assert_ne!(client.transfer_leadership(None).await.unwrap().0, 0);
        // A ballot of Multi-Paxos rises by less than the number of nodes.
        assert!(leader(&client).await.unwrap().term < term + client.nodes().count() as u64);
    });
}

#[test]
fn a_leader_whose_links_are_too_slow_is_replaced_while_its_value_is_arriving() {
    with_latencies(&[(0, 0)], async |_, client| {
        let (_slow, mut session) = (throttle(0, 20_000), client.session().await.unwrap());
        session
            .put("key".into(), vec![0; 1_000_000].into())
            .await
            .unwrap();
        assert_ne!(leader(&client).await.unwrap().node.0, 0);
    });
}

#[test]
fn a_reported_change_of_address_survives_the_leader() {
    on_nodes(
        PROTOCOL,
        3,
        |_, _| (),
        async |cluster, mut session| {
            // No simulated machine can listen on the first address, so the second corrects it.
            for address in ["127.0.0.2:5000", "127.0.0.1:5000"] {
                sleep(ms(3000)).await;
                let (node, address) = (ProcessId(2), address.parse().unwrap());
                let _latency = add_latency(ms(200), ms(0));
                session
                    .client()
                    .change(Change::SetAddress { node, address })
                    .await
                    .unwrap();
            }
            let _down = (isolate(0), cluster.kill(0));
            session.put("key".into(), "value".into()).await.unwrap();
        },
    );
}

#[test]
fn a_leader_reports_its_quorum_as_soon_as_it_serves_again() {
    with_latencies(&[(0, 0)], async |cluster, client| {
        // With a bare majority, no other node can take over.
        let _down = cluster.kill(1);
        for outage in (800..1200).step_by(10) {
            let isolated = isolate(2);
            sleep(ms(outage)).await;
            drop(isolated);
            client.get("key".into()).await.unwrap();
            assert!(leader(&client).await.is_some(), "after {outage} ms");
            sleep(ms(1000)).await;
        }
    });
}

#[test]
fn deposits_that_contend_on_slow_disks_end_with_known_outcomes() {
    const PROTOCOL: &str = <TwoPhaseCommit>::NAME;
    for (seed, sync) in iproduct!(0..4, [50, 150, 300]) {
        let outcome = harness::simulate(seed, Default::default(), async move {
            let cluster = Cluster::start(harness::directed_plan(), 3, |boot| {
                Box::pin(async move {
                    let protocol = Ledger::new(TwoPhaseCommit::new(2).unwrap());
                    let mut site = boot.site(PROTOCOL).await?;
                    site.settings = Default::default();
                    let node = site.assemble(protocol, Accounts::new(Default::default()));
                    boot.run(node.await?).await
                })
            });
            sleep(ms(3000)).await;
            let _latency = add_latency(ms(0), ms(sync));
            let addresses = cluster.addresses.clone();
            let client = quorate_node::ledger::Client::new(CLUSTER, PROTOCOL, addresses, ms(3000));
            let deposit = |_| {
                let account = "alice".to_owned();
                client.transfer(vec![ledger::Change { account, by: 1 }])
            };
            let results = join_all((0..20).map(deposit)).await;
            let is_unknown = |it: &Result<_, _>| matches!(it, Err(CallError::Unknown { .. }));
            assert!(!results.iter().any(is_unknown), "{sync} ms: {results:?}");
            let committed = results.iter().filter(|it| it.is_ok()).count();
            // With the slowest disks, no retry fits into the timeout.
            assert!(committed >= 2 || sync == 300, "{sync} ms: {results:?}");
            assert_eq!(client.balance("alice").await, Ok(committed as i64));
        });
        assert_eq!(outcome.violations, [].into());
    }
}
