//! A snapshot has all sessions in one chunk.

use std::time::Duration;

use futures_util::future::try_join_all;
use quorate::protocol::ProcessId;
use quorate_node::environment::sleep;
use quorate_node::key_value::{MULTI_PAXOS, MemberSettings, PROTOCOL};
use quorate_node::runtime::Site;

use crate::uneven_disks::on_nodes;

fn with_short_frames(site: &mut Site, settings: &mut MemberSettings) {
    site.settings.transport.frame_max = 4000;
    settings.service.snapshot_bytes = 1000;
    (
        settings.limits.message_bytes_max,
        settings.limits.tail_bytes_max,
    ) = (1000, 0);
}

#[test]
fn a_follower_installs_a_snapshot_after_clients_have_opened_more_sessions_than_a_frame_holds() {
    for protocol in [PROTOCOL, MULTI_PAXOS] {
        on_nodes(protocol, 3, with_short_frames, async |cluster, session| {
            let (client, down) = (session.client(), cluster.kill(2));
            try_join_all((0..400).map(|_| client.session()))
                .await
                .unwrap();
            sleep(Duration::from_secs(1)).await;
            drop(down);
            sleep(Duration::from_secs(3)).await;
            assert!(client.status(ProcessId(2)).await.unwrap().commit >= 400);
        });
    }
}
