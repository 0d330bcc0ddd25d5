//! Many readers at one leader.

use std::sync::Arc;

use futures_util::future::join_all;
use quorate::protocol::ProcessId;
use quorate_node::key_value::{Client, Query};
use quorate_test_support::{Cluster, PATIENCE};

const KEYS: u32 = 40_000;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes a minute: .ci/nightly runs it"]
async fn no_crowd_of_readers_causes_an_election() {
    for protocol in ["raft", "multi-paxos"] {
        let (cluster, _running) = Cluster::running(&["--protocol", protocol]);
        let new = match protocol {
            "raft" => Client::new,
            _ => Client::of_multi_paxos,
        };
        let client = Arc::new(new(&cluster.name(), cluster.addresses(), PATIENCE));
        let fill = async |first| {
            let mut session = client.session().await.unwrap();
            for number in (first..KEYS).step_by(200) {
                let key = number.to_be_bytes().to_vec().into();
                session.put(key, "".into()).await.unwrap();
            }
        };
        join_all((0..200).map(fill)).await;
        let term = async || client.status(ProcessId(0)).await.unwrap().term;
        let before = term().await;
        let read = async |number: u32| {
            if number.is_multiple_of(4) {
                let mut pages = client.range("".into(), None, u64::MAX).await.unwrap();
                while pages.next_page().await.unwrap().is_some() {}
            } else {
                let (from, to, limit) = ("".into(), None, u64::MAX);
                client.read(Query::Range { from, to, limit }).await.unwrap();
            }
        };
        join_all((0..200).map(read)).await;
        assert_eq!(term().await, before, "{protocol}");
    }
}
