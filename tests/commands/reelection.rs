//! A leader that loses its quorum and is elected again, on a simulated clock.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use quorate::protocol::ProcessId;
use quorate_node::environment::{sleep, timeout};
use quorate_node::transport::CallError;
use quorate_simulation::harness::isolate;

use crate::uneven_disks::on_both_logs;

#[test]
fn a_transfer_is_refused_once_its_leader_has_stepped_down_and_leads_again() {
    on_both_logs(async |mut session| {
        let (client, _target) = (Arc::clone(session.client()), isolate(2));
        // Multi-Paxos may elect the other node, although its log is shorter.
        for _ in 0..10 {
            client
                .transfer_leadership(Some(ProcessId(0)))
                .await
                .unwrap();
            let follower = isolate(1);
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
