//! Connections that stay open while the other side is silent.

use std::collections::BTreeMap;
use std::time::Duration;

use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{ClientId, Limits};
use quorate::timing::LogTimeouts;
use quorate_node::key_value::{self, Answer, KeyValue, MultiPaxosProtocol, Operation, Refusal};
use quorate_node::runtime::{Node, Service};
use quorate_node::storage::Store;
use quorate_node::transport::{
    Address, Calls, Hello, Inboxes, ReplyTo, Speaker, Transport, TransportSettings, bind,
};
use quorate_test_support::{PATIENCE, free_address};
use tokio::sync::mpsc::channel;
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
        Connection::dial(&to.into(), &hello(Speaker::Client), &settings).await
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
