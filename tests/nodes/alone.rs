//! A node without peers, on a real disk.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use quorate::protocol::{ProcessId, Protocol, RecordOf};
use quorate_node::runtime::{Node, NodeSettings, Service, Trace};
use quorate_node::storage::{Disks, Store};
use quorate_node::transport::{Hello, Speaker, bind};
use tokio_util::sync::CancellationToken;

use crate::storage::identity_of;

pub const ME: ProcessId = ProcessId(0);

/// Runs a new node until it is stopped. Returns the records on its disk.
pub async fn run_alone<P: Protocol>(
    protocol: P,
    service: impl Service<P>,
    settings: NodeSettings,
    trace: Option<Trace>,
    stop: CancellationToken,
) -> Vec<RecordOf<P>> {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
    let identity = identity_of("alone", 0, "any");
    let store = Store::create(directory.path(), &identity, 0).expect("a store");
    let node = Node {
        settings,
        trace,
        ..node_on(store, protocol, service).await
    };
    node.run(stop).await.expect("nothing fails");
    let (store, _) = Store::open(directory.path(), &identity).expect("the store");
    store.read::<P>(ME).expect("its records")
}

pub async fn node_on<P: Protocol, S: Service<P>>(
    store: Store,
    protocol: P,
    service: S,
) -> Node<P, S> {
    let listener = bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into(), false).await;
    Node {
        protocol,
        me: ME,
        store,
        service,
        hello: Hello {
            cluster: "alone".to_owned(),
            protocol: "any".to_owned(),
            speaker: Speaker::Node(ME),
            disks: Disks::new(),
        },
        listener: listener.expect("a free port"),
        peers: BTreeMap::new(),
        settings: NodeSettings::default(),
        trace: None,
    }
}
