//! Connections that stay open while the other side is silent.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{ClientId, Limits};
use quorate::timing::LogTimeouts;
use quorate_node::key_value::{
    self, Answer, KeyValue, KeyValueSettings, MultiPaxosProtocol, Operation, Refusal,
};
use quorate_node::runtime::{Node, NodeSettings, Service};
use quorate_node::storage::Store;
use quorate_node::transport::{
    Address, Calls, Hello, Inboxes, ReplyTo, Speaker, Transport, TransportSettings, bind,
};
use quorate_test_support::{PATIENCE, free_address};
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::sync::mpsc::{UnboundedReceiver, channel, unbounded_channel};
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::storage::identity_of;

fn hello(speaker: Speaker) -> Hello {
    Hello {
        cluster: "test".to_owned(),
        protocol: "log".to_owned(),
        speaker,
        disks: Default::default(),
    }
}

async fn transfer_to_a_silent_follower<P: Protocol + Clone + Send + 'static>(protocol: P)
where
    KeyValue: Service<P>,
{
    const SILENT: ProcessId = ProcessId(2);
    let addresses: [Address; 3] = [(); 3].map(|()| free_address().parse().unwrap());
    let peers_of = |me| {
        let all = (0..).map(ProcessId).zip(addresses.clone());
        BTreeMap::from_iter(all.filter(|(node, _)| *node != me))
    };
    let (messages, mut received) = channel::<(ProcessId, P::Message)>(1024);
    let (requests, _requests) = channel::<(ReplyTo, ())>(1);
    let _silent = Transport::start(
        &hello(Speaker::Node(SILENT)),
        bind(&addresses[SILENT.index()], false).await.unwrap(),
        &peers_of(SILENT),
        &TransportSettings::default(),
        Inboxes { messages, requests },
    );
    let stop = CancellationToken::new();
    let run = async |me: ProcessId| {
        let disk = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let node = Node {
            protocol: protocol.clone(),
            me,
            store: Store::create(disk.path(), &identity_of("test", me.0.into(), "log"), 0).unwrap(),
            service: KeyValue::new(me, Default::default()),
            hello: hello(Speaker::Node(me)),
            listener: bind(&addresses[me.index()], false).await.unwrap(),
            peers: peers_of(me),
            settings: Default::default(),
            trace: None,
        };
        node.run(stop.clone()).await.unwrap();
    };
    let calls = Calls::<Result<Answer, Refusal>>::new("test", "log", addresses.to_vec());
    let transfer = Operation::TransferLeadership { to: Some(SILENT) };
    let write = Operation::Open {
        client: ClientId([1; 16]),
    };
    let deadline = Instant::now() + PATIENCE;
    let attempts = async {
        loop {
            assert!(
                Instant::now() < deadline,
                "every transfer has stopped writes"
            );
            // The message shows that its sender is connected to the silent follower.
            let (sender, _) = timeout_at(deadline, received.recv())
                .await
                .unwrap()
                .unwrap();
            let ask = |operation| calls.ask(sender, operation, deadline);
            let later_write = async {
                // The response shows that the node has handled the request for the transfer.
                ask(&Operation::Status).await?.unwrap();
                ask(&write).await
            };
            let responses = tokio::join!(biased; ask(&transfer), later_write);
            if let (Ok(Err(Refusal::NotTransferred)), Ok(Ok(_))) = responses {
                return stop.cancel();
            }
        }
    };
    tokio::join!(run(ProcessId(0)), run(ProcessId(1)), attempts);
}

#[tokio::test]
#[ignore = "slow: .ci/run runs it"]
async fn a_transfer_to_a_silent_follower_stops_no_write_on_raft() {
    let raft = key_value::Protocol::new(3, Limits::default()).unwrap();
    transfer_to_a_silent_follower(raft.deployed(&LogTimeouts::default())).await;
}

#[tokio::test]
#[ignore = "slow: .ci/run runs it"]
async fn a_transfer_to_a_silent_follower_stops_no_write_on_multi_paxos() {
    let paxos = MultiPaxosProtocol::new(3, Limits::default()).unwrap();
    transfer_to_a_silent_follower(paxos.deployed(&LogTimeouts::default())).await;
}

/// The number of unanswered keepalive probes of the connection between two ports, while it is open.
#[cfg(target_os = "linux")]
fn unanswered_probes(from: u16, to: u16) -> Option<u32> {
    let table = std::fs::read_to_string("/proc/net/tcp").unwrap();
    let ends = format!("0100007F:{from:04X} 0100007F:{to:04X}");
    let row = table.lines().find(|row| row.contains(&ends))?;
    row.split_whitespace().nth(8)?.parse().ok()
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: .ci/run runs it"]
async fn an_idle_connection_closes_only_after_three_lost_keepalive_probes() {
    use quorate_node::transport::Connection;
    use socket2::{SockFilter, SockRef};

    /// The BPF instruction that returns how many bytes of a packet to keep.
    const RETURN: u16 = 6;
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let to = listener.local_addr().unwrap();
    // The connection is idle while it waits for the response to its hello.
    let dialling = tokio::spawn(async move {
        let settings = TransportSettings {
            hello_timeout: Duration::from_secs(3600),
            ..TransportSettings::default()
        };
        Connection::dial(&to.into(), &hello(Speaker::Client), &settings, None).await
    });
    let (accepted, from) = listener.accept().await.unwrap();
    accepted.peek(&mut [0]).await.unwrap();
    let drop_all = [SockFilter::new(RETURN, 0, 0, 0)];
    SockRef::from(&accepted).attach_filter(&drop_all).unwrap();
    let mut probes = None;
    quorate_test_support::eventually(|| {
        probes = probes.max(unanswered_probes(from.port(), to.port()));
        dialling.is_finished()
    });
    assert_eq!(probes, Some(3));
}

/// A proxy that forgets its connections when `forget` is notified, without closing them. It reports
/// each connection once it has become idle.
async fn forgetful_proxy(to: Address, forget: Arc<Notify>) -> (Address, UnboundedReceiver<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().into();
    let (report, reports) = unbounded_channel();
    tokio::spawn(async move {
        loop {
            let (mut inbound, _) = listener.accept().await.unwrap();
            let mut outbound = TcpStream::connect(to.to_string()).await.unwrap();
            let (forget, report) = (Arc::clone(&forget), report.clone());
            tokio::spawn(async move {
                let (mut from_dialler, mut to_dialler) = inbound.split();
                let (mut from_listener, mut to_listener) = outbound.split();
                let back = async {
                    // The listener's third write is its first receipt, after its hello and offer.
                    for _ in 0..3 {
                        let mut bytes = [0; 4096];
                        let count = from_listener.read(&mut bytes).await?;
                        to_dialler.write_all(&bytes[..count]).await?;
                    }
                    let _ = report.send(());
                    copy(&mut from_listener, &mut to_dialler).await
                };
                tokio::select! {
                    _ = copy(&mut from_dialler, &mut to_listener) => {}
                    _ = back => {}
                    () = forget.notified() => std::future::pending().await,
                }
            });
        }
    });
    (address, reports)
}

#[tokio::test]
async fn a_node_replaces_an_idle_connection_that_a_proxy_has_forgotten() {
    let addresses: [Address; 2] = [(); 2].map(|()| free_address().parse().unwrap());
    let mut listeners = Vec::new();
    for address in &addresses {
        listeners.push(bind(address, false).await.unwrap());
    }
    let forget = Arc::new(Notify::new());
    let (proxy, mut connections) = forgetful_proxy(addresses[1].clone(), forget.clone()).await;
    let stop = CancellationToken::new();
    let run = async |me: u16, listener, peer: Address| {
        let disk = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        // Nobody campaigns, so the nodes have no message for each other.
        let service = KeyValueSettings {
            election: Duration::from_secs(3600),
            ..Default::default()
        };
        let mut settings = NodeSettings::default();
        settings.transport.stall_timeout = Duration::from_millis(300);
        let node = Node {
            protocol: key_value::Protocol::new(2, Limits::default()).unwrap(),
            me: ProcessId(me),
            store: Store::create(disk.path(), &identity_of("test", me.into(), "log"), 0).unwrap(),
            service: KeyValue::new(ProcessId(me), service),
            hello: hello(Speaker::Node(ProcessId(me))),
            listener,
            peers: BTreeMap::from([(ProcessId(1 - me), peer)]),
            settings,
            trace: None,
        };
        node.run(stop.clone()).await.unwrap();
    };
    let watch = async {
        let deadline = Instant::now() + PATIENCE;
        timeout_at(deadline, connections.recv()).await.unwrap();
        forget.notify_waiters();
        timeout_at(deadline, connections.recv()).await.unwrap();
        stop.cancel();
    };
    let [first, second] = listeners.try_into().unwrap();
    tokio::join!(
        run(0, first, proxy),
        run(1, second, addresses[0].clone()),
        watch
    );
}
