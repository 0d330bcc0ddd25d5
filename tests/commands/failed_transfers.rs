//! Transfers of leadership that cannot succeed, on a simulated clock.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use quorate::protocol::ProcessId;
use quorate::roster::Change;
use quorate_node::environment::{sleep, timeout};
use quorate_node::key_value::PROTOCOL;
use quorate_node::transport::CallError;
use quorate_simulation::harness::{count_writes, isolate, stall};

use crate::uneven_disks::{on_both_logs, on_log};

#[test]
fn a_transfer_is_refused_once_its_leader_has_stepped_down_and_leads_again() {
    on_both_logs(async |mut session| {
        let client = Arc::clone(session.client());
        // Multi-Paxos may elect the other node, although its log is shorter.
        for _ in 0..10 {
            client
                .transfer_leadership(Some(ProcessId(0)))
                .await
                .unwrap();
            let (follower, _target) = (isolate(1), stall(2));
            let put = session.put("key".into(), "value".into());
            assert!(timeout(Duration::from_millis(200), put).await.is_err());
            let heal = async move {
                sleep(Duration::from_secs(2)).await;
                drop(follower);
            };
            match join(client.transfer_leadership(Some(ProcessId(2))), heal)
                .await
                .0
            {
                Ok(leader) => assert_eq!(leader, ProcessId(1)),
                Err(CallError::NotDone { .. }) => return,
                Err(error) => panic!("{error}"),
            }
        }
        panic!("node 0 was never elected again");
    });
}

#[test]
fn a_transfer_to_an_unreachable_node_is_refused_at_once() {
    on_both_logs(async |session| {
        let (client, _target) = (session.client(), isolate(2));
        sleep(Duration::from_secs(1)).await;
        let transfer = client.transfer_leadership(Some(ProcessId(2)));
        let refused = timeout(Duration::from_millis(100), transfer).await.unwrap();
        assert!(refused.unwrap_err().why().contains("not transferred"));
    });
}

#[test]
fn a_change_of_members_that_waits_for_a_transfer_does_not_keep_the_disk_busy() {
    on_log(PROTOCOL, async |session| {
        let (client, node, _target) = (session.client(), ProcessId(2), stall(2));
        let before = count_writes(0);
        let change = async {
            sleep(Duration::from_millis(50)).await;
            client.change(Change::Remove { node }).await
        };
        let (transfer, change) = join(client.transfer_leadership(Some(node)), change).await;
        assert!(
            transfer.is_err() && change.is_ok(),
            "{transfer:?} {change:?}"
        );
        let writes = count_writes(0) - before;
        assert!(writes < 50, "{writes} writes");
    });
}
