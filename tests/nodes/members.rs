//! The map and the service of a cluster that changes its members.

use std::time::Duration;

use bytes::Bytes;
use quorate::cluster::Cluster;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Limits, Membership, StateMachine, Timer};
use quorate_node::key_value::{
    Command, KEY_MAX, KeyValue, KeyValueSettings, Map, MemberService, Protocol, Query,
};
use quorate_node::runtime::Service;
use quorate_node::storage::Disks;
use quorate_node::transport::{Address, Peers, Roster};

#[test]
fn a_membership_survives_snapshots_and_is_no_pair_of_the_map() {
    let membership = Membership::new(ProcessSet::from_iter([ProcessId(7)]));
    let command = Map::membership_command(membership).unwrap();
    assert!(matches!(&command, Command::Put { key, .. } if key.len() > KEY_MAX));
    let all = Query::Range {
        from: Bytes::new(),
        to: None,
        limit: u64::MAX,
    };
    let visible = |map: &Map| (map.len(), map.pairs_hash(), map.query(&all));
    for keys in [&[][..], &[&b"a"[..], &[u8::MAX; KEY_MAX]]] {
        let mut plain = Map::default();
        for key in keys {
            let (key, value) = (Bytes::copy_from_slice(key), "value".into());
            plain.apply(&Command::Put { key, value });
        }
        let mut changed = plain.clone();
        changed.apply(&command);
        let encoded = postcard::to_vec(&changed.snapshot()).unwrap();
        let restored = Map::restore(&postcard::from_bytes::<Vec<_>>(&encoded).unwrap()).unwrap();
        assert_eq!(restored.membership(), Some(membership));
        assert_eq!(restored, changed);
        assert_eq!(visible(&restored), visible(&plain));
    }
}

#[test]
fn the_heartbeat_timer_of_a_follower_lasts_the_minimum_election_timeout() {
    let (me, settings) = (ProcessId(0), KeyValueSettings::default());
    let addresses: Vec<Address> = ["a:1", "b:1"].map(|it| it.parse().unwrap()).into();
    let disk = serde_json::from_str("\"disk\"").unwrap();
    let peers = Peers::new(me, disk, Roster::new(&addresses, &Disks::new()));
    let store = KeyValue::new(me, settings.clone());
    let mut service = MemberService::new(store, "cluster", addresses, peers, None);
    let mut cluster = Cluster::without_disks(service.protocol(Limits::default()).unwrap(), 0);
    cluster.expire(me, Timer::Election);
    cluster.settle();
    let mut duration = |node, timer| -> Duration {
        let state = cluster.state(ProcessId(node)).unwrap();
        Service::<Protocol>::duration(&mut service, state, &timer)
    };
    assert_eq!(duration(0, Timer::Heartbeat), settings.heartbeat);
    assert_eq!(duration(1, Timer::Silence), settings.election);
    cluster.expire(ProcessId(1), Timer::Silence);
    assert_eq!(
        cluster.state(ProcessId(1)).unwrap().leader(ProcessId(1)),
        None
    );
}
