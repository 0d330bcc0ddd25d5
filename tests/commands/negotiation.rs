//! Connections between peers that are interrupted, slow or stalled, on a simulated clock.

use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::environment::sleep;
use quorate_node::key_value::MULTI_PAXOS;
use quorate_node::transport::{Connection, Hello, Speaker};
use quorate_simulation::harness::{CLUSTER, count_dials, kill, levels, stall, throttle};

use crate::uneven_disks::{on_both_logs, on_log};

async fn lacks_reports(node: u16) -> bool {
    let levels = levels(node).await.unwrap();
    levels
        .excess()
        .any(|it| it.name.contains("without a report"))
}

#[test]
fn a_peer_that_restarts_during_the_negotiation_still_gets_its_reports_on_disk_space() {
    on_both_logs(async |_| {
        for step in 0..100 {
            kill(1);
            sleep(Duration::from_millis(1) * step).await;
            kill(2);
            sleep(Duration::from_secs(1)).await;
            assert!(!lacks_reports(2).await, "after {step} steps");
        }
    });
}

#[test]
fn an_abandoned_handshake_does_not_erase_the_report_of_the_live_connection() {
    on_log(MULTI_PAXOS, async |session| {
        let (_, address) = session.client().nodes().nth(2).unwrap();
        let dial = async |hello: &Hello| {
            Connection::dial(address, hello, &Default::default(), None)
                .await
                .unwrap()
                .hello
        };
        let client = Hello {
            cluster: CLUSTER.into(),
            protocol: MULTI_PAXOS.into(),
            speaker: Speaker::Client,
            disks: Default::default(),
        };
        let mut peer = dial(&client).await;
        peer.speaker = Speaker::Node(ProcessId(1));
        // A hello to a client also has entries that stand for features.
        peer.disks.retain(|node, _| node.0 < 3);
        assert!(!lacks_reports(2).await);
        dial(&peer).await;
        sleep(Duration::from_secs(1)).await;
        assert!(!lacks_reports(2).await, "the report is gone");
    });
}

#[test]
fn a_slow_peer_keeps_its_connections_and_a_stalled_one_is_dialled_again() {
    on_both_logs(async |mut session| {
        let (slow, before) = (throttle(2, 20_000), count_dials(2));
        let value = vec![0; 500_000].into();
        session.put("key".into(), value).await.unwrap();
        sleep(Duration::from_secs(60)).await;
        assert_eq!(count_dials(2), before);
        drop(slow);
        let _stalled = stall(2);
        sleep(Duration::from_secs(7)).await;
        assert!(count_dials(2) > before);
    });
}
