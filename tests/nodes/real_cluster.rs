//! Three Raft nodes on real disks and sockets. The suite `commands` has far more such tests.

use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate::raft::Limits;
use quorate::timing::LogTimeouts;
use quorate_node::key_value::{Client, KeyValue, PROTOCOL, Protocol};
use quorate_node::runtime::Node;
use quorate_node::storage::Store;
use quorate_node::transport::{Address, Hello, Speaker, bind};
use quorate_test_support::free_address;
use tokio_util::sync::CancellationToken;

use crate::storage::identity_of;

#[tokio::test(flavor = "multi_thread")]
async fn each_majority_reads_what_the_previous_one_wrote_before_it_stopped() {
    let addresses: [Address; 3] = [(); 3].map(|()| free_address().to_string().parse().unwrap());
    let disks = [(); 3].map(|()| tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
    let identity = |node| identity_of("real", node, PROTOCOL);
    for (node, disk) in (0..).zip(&disks) {
        Store::create(disk.path(), &identity(node), 0).unwrap();
    }
    for absent in 0..3_u8 {
        let (stop, mut running) = (CancellationToken::new(), Vec::new());
        for me in (0..3)
            .filter(|it| *it != absent)
            .map(|it| ProcessId(it.into()))
        {
            let (own, all) = (
                identity(me.0.into()),
                (0..).map(ProcessId).zip(addresses.clone()),
            );
            let protocol = Protocol::new(3, Limits::default()).unwrap();
            let node = Node {
                protocol: protocol.deployed(&LogTimeouts::default()),
                me,
                store: Store::open(disks[me.index()].path(), &own).unwrap().0,
                service: KeyValue::new(me, Default::default()),
                hello: Hello {
                    cluster: own.cluster,
                    protocol: own.protocol,
                    speaker: Speaker::Node(me),
                    disks: Default::default(),
                },
                listener: bind(&addresses[me.index()], false).await.unwrap(),
                peers: all.filter(|it| it.0 != me).collect(),
                settings: Default::default(),
                trace: None,
            };
            running.push(tokio::spawn(node.run(stop.clone())));
        }
        let client = Arc::new(Client::new(
            "real",
            addresses.clone(),
            Duration::from_secs(60),
        ));
        let value = client.get("key".into()).await.unwrap();
        assert_eq!(value.map(|it| it[0]), absent.checked_sub(1));
        let mut session = client.session().await.unwrap();
        session
            .put("key".into(), vec![absent].into())
            .await
            .unwrap();
        // The client decodes the generic service's answers as the released `Answer`.
        let present = ProcessId(u16::from(absent + 1) % 3);
        let status = client.status(present).await.unwrap();
        assert_eq!(status.node, present);
        stop.cancel();
        for node in running {
            node.await.unwrap().unwrap();
        }
    }
}
