//! Clusters of the key-value store in which only some disks are nearly full.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::environment::sleep;
use quorate_node::key_value::{
    self, Client, MULTI_PAXOS, MemberSettings, PROTOCOL, Session, Status,
};
use quorate_node::runtime::Site;
use quorate_node::storage::DiskSpace;
use quorate_simulation::harness::{self, CLUSTER, Defects};
use quorate_test_support::Text;

const RESERVE: u64 = 1 << 20;
const PATIENCE: Duration = Duration::from_secs(10);
const VALUE: usize = 20_000;

/// Runs a scenario on three simulated nodes of each protocol, of which node 0 leads.
pub fn on_both_logs(scenario: impl AsyncFn(Session) + Copy + 'static) {
    on_log(PROTOCOL, scenario);
    on_log(MULTI_PAXOS, scenario);
}

pub fn on_log(protocol: &'static str, scenario: impl AsyncFn(Session) + 'static) {
    on_nodes(
        protocol,
        3,
        |_, _| (),
        async move |_, session| scenario(session).await,
    );
}

pub fn client(protocol: &str, cluster: &harness::Cluster) -> Client {
    let new = match protocol {
        PROTOCOL => Client::new,
        _ => Client::of_multi_paxos,
    };
    new(CLUSTER, cluster.addresses.clone(), PATIENCE)
}

pub fn on_nodes(
    protocol: &'static str,
    nodes: u16,
    configure: fn(&mut Site, &mut MemberSettings),
    scenario: impl AsyncFn(&harness::Cluster, Session) + 'static,
) {
    let outcome = harness::simulate(0, Defects::default(), async move {
        let cluster = harness::Cluster::start(harness::directed_plan(), nodes, move |boot| {
            Box::pin(async move {
                let (mut site, mut settings) =
                    (boot.site(protocol).await?, MemberSettings::default());
                site.settings = Default::default();
                settings.listens_at = Some((site.nodes[site.me.index()].clone(), 0));
                settings.disk = DiskSpace::watch(Path::new("data"), RESERVE);
                configure(&mut site, &mut settings);
                match protocol {
                    PROTOCOL => boot.run(key_value::assemble(site, settings).await?).await,
                    _ => {
                        boot.run(key_value::assemble_multi_paxos(site, settings).await?)
                            .await
                    }
                }
            })
        });
        let client = Arc::new(client(protocol, &cluster).with_turn(PATIENCE));
        let session = client.session().await.unwrap();
        sleep(Duration::from_secs(3)).await;
        client
            .transfer_leadership(Some(ProcessId(0)))
            .await
            .unwrap();
        scenario(&cluster, session).await;
    });
    assert_eq!(outcome.violations, [].into(), "{protocol}");
}

async fn put(session: &mut Session, key: u8) -> Result<(), String> {
    let put = session.put(vec![key].into(), vec![key; VALUE].into());
    put.await.map_err(|error| error.to_string())
}

async fn status(session: &Session, node: u16) -> Status {
    session.client().status(ProcessId(node)).await.unwrap()
}

#[test]
fn a_follower_keeps_its_reserve_falls_behind_restarts_and_catches_up_once_it_has_space() {
    on_both_logs(async |mut session| {
        let filled = harness::leave_free(2, RESERVE + RESERVE / 2);
        let term = status(&session, 0).await.term;
        for key in 0..200 {
            put(&mut session, key).await.unwrap();
        }
        harness::kill(2);
        sleep(Duration::from_secs(5)).await;
        let follower = status(&session, 2).await;
        assert!(follower.is_disk_low && follower.last < 100, "{follower:?}");
        assert_eq!((follower.leader, follower.term), (Some(ProcessId(0)), term));
        drop(filled);
        sleep(Duration::from_secs(5)).await;
        assert_eq!(status(&session, 2).await.keys, 200);
    });
}

#[test]
fn a_follower_that_has_refused_values_stops_refusing_once_it_leads() {
    on_log(MULTI_PAXOS, async |mut session| {
        let filled = harness::leave_free(2, RESERVE / 4);
        sleep(Duration::from_secs(1)).await;
        put(&mut session, 0).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        let [_gone, absent] = [0, 1].map(harness::isolate);
        let refuses = async || {
            let levels = harness::levels(2).await.unwrap();
            levels.excess().any(|it| it.name.contains("refuse values"))
        };
        assert!(refuses().await);
        drop(filled);
        sleep(Duration::from_secs(1)).await;
        drop(absent);
        // The restarts keep node 1 from campaigning.
        for _ in 0..100 {
            harness::kill(1);
            sleep(Duration::from_millis(250)).await;
            if status(&session, 2).await.leader == Some(ProcessId(2)) {
                return assert!(!refuses().await);
            }
        }
        panic!("node 2 was never elected");
    });
}

#[test]
fn a_leader_hands_over_to_a_node_with_space_and_refuses_no_write() {
    on_both_logs(async |mut session| {
        let _filled = harness::leave_free(0, RESERVE + RESERVE / 2);
        for key in 0..200 {
            put(&mut session, key).await.unwrap();
        }
        let former = status(&session, 0).await;
        assert!(
            former.is_disk_low && former.leader != Some(ProcessId(0)),
            "{former:?}"
        );
    });
}

#[test]
fn a_leader_without_a_majority_with_space_refuses_values_and_still_commits_deletes() {
    on_both_logs(async |mut session| {
        let _filled = [1, 2].map(|node| harness::leave_free(node, RESERVE + RESERVE / 2));
        let mut key = 0;
        let refusal = loop {
            match put(&mut session, key).await {
                Ok(()) => key += 1,
                Err(refusal) => break refusal,
            }
        };
        refusal.assert_contains("has no effect: a disk is nearly full");
        for key in 0..key {
            assert!(session.delete(vec![key].into()).await.unwrap());
        }
    });
}
