//! Transport: what is sent arrives or is lost; whoever is not one of the cluster, or does not speak as one, harms nobody.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use allocation_counter::measure;
use proptest::prelude::*;
use quorate::protocol::ProcessId;
use quorate_node::storage::Disks;
use quorate_node::transport::{
    Address, Connection, Error, Hello, Inboxes, Outbox, ReplyTo, Speaker, Transport,
    TransportSettings, VERSION, bind,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Mutex;
use tokio::sync::mpsc::{Receiver, channel};
use tokio::time::timeout;

type Message = (u64, Vec<u8>);

/// Longer than anything takes that is awaited, shorter than anybody waits.
const PATIENCE: Duration = Duration::from_secs(30);

fn settings() -> TransportSettings {
    TransportSettings {
        frame_max: 1 << 10,
        outbox_max: 1 << 14,
        hello_timeout: Duration::from_millis(500),
        redial_min: Duration::from_millis(1),
        redial_max: Duration::from_millis(20),
        ..TransportSettings::default()
    }
}

fn hello(speaker: Speaker) -> Hello {
    Hello {
        cluster: "test".to_owned(),
        protocol: "pairs".to_owned(),
        speaker,
        disks: Disks::new(),
    }
}

fn node(number: u16) -> Speaker {
    Speaker::Node(ProcessId(number))
}

fn any_port() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 0))
}

struct Node {
    transport: Transport,
    messages: Receiver<(ProcessId, Message)>,
    requests: Receiver<(ReplyTo, Message)>,
}

fn start(
    number: u16,
    listener: TcpListener,
    peers: &[(u16, SocketAddr)],
    settings: &TransportSettings,
) -> Node {
    let (to_messages, messages) = channel(1);
    let (to_requests, requests) = channel(8);
    let inboxes = Inboxes {
        messages: to_messages,
        requests: to_requests,
    };
    let peers: BTreeMap<_, _> = peers
        .iter()
        .map(|(n, a)| (ProcessId(*n), (*a).into()))
        .collect();
    let hello = hello(node(number));
    Node {
        transport: Transport::start(&hello, listener, &peers, settings, inboxes),
        messages,
        requests,
    }
}

/// Node 0, whose only peer is 1, which is the test: it listens nowhere.
async fn alone(settings: &TransportSettings) -> (Node, SocketAddr) {
    let nowhere = any_port();
    let listener = bind(&any_port().into(), false).await.unwrap();
    let address = listener.local_addr().unwrap();
    (start(0, listener, &[(1, nowhere)], settings), address)
}

/// Nodes 0 and 1.
async fn two(settings: &TransportSettings) -> (Node, Node, [SocketAddr; 2]) {
    let listeners = [
        bind(&any_port().into(), false).await.unwrap(),
        bind(&any_port().into(), false).await.unwrap(),
    ];
    let addresses = listeners.each_ref().map(|l| l.local_addr().unwrap());
    let [zero, one] = listeners;
    (
        start(0, zero, &[(1, addresses[1])], settings),
        start(1, one, &[(0, addresses[0])], settings),
        addresses,
    )
}

/// Sends until one arrives: what is sent before there is a connection is lost.
async fn first_to_arrive(
    from: &Transport,
    to: u16,
    receiver: &mut Receiver<(ProcessId, Message)>,
) -> (ProcessId, Message) {
    let arrives = async {
        loop {
            from.send(ProcessId(to), &(0_u64, b"first".to_vec()));
            if let Ok(message) = timeout(Duration::from_millis(5), receiver.recv()).await {
                return message.unwrap();
            }
        }
    };
    timeout(PATIENCE, arrives).await.unwrap()
}

/// Waits until a counter is no more what it was.
async fn until_counted(counter: &AtomicU64) -> u64 {
    let counted = async {
        while counter.load(Ordering::Relaxed) == 0 {
            tokio::task::yield_now().await;
        }
        counter.load(Ordering::Relaxed)
    };
    timeout(PATIENCE, counted).await.unwrap()
}

async fn dial(address: SocketAddr, speaker: Speaker) -> Result<Connection, Error> {
    Connection::dial(&address.into(), &hello(speaker), &settings(), None).await
}

/// What comes by a connection until it is closed.
async fn read_all(stream: &mut TcpStream) -> Vec<u8> {
    let mut bytes = Vec::new();
    // It may be reset: then what was sent to it was not read.
    let _ = timeout(PATIENCE, stream.read_to_end(&mut bytes))
        .await
        .expect("it is closed");
    bytes
}

/// The first frame of a node of this version.
fn first_frame(version: u16, hello: &impl serde::Serialize) -> Vec<u8> {
    let body = [
        b"quorate",
        &version.to_le_bytes()[..],
        &postcard::to_vec(hello).unwrap(),
    ]
    .concat();
    frame(&body)
}

fn frame(body: &[u8]) -> Vec<u8> {
    [&u32::try_from(body.len()).unwrap().to_le_bytes(), body].concat()
}

/// That somebody who means well is still understood.
async fn serves(node: &mut Node, address: SocketAddr) {
    let connection = dial(address, Speaker::Client).await.unwrap();
    let outbox = Outbox::new(&settings());
    outbox.put(&(9_u64, vec![9_u8])).unwrap();
    let mut sender = connection.sender;
    let request = tokio::select! {
        request = timeout(PATIENCE, node.requests.recv()) => request.unwrap().unwrap(),
        error = sender.send_all(&outbox) => panic!("{error}"),
    };
    assert_eq!(request.1, (9, vec![9]));
}

#[tokio::test]
async fn messages_arrive_in_order_each_with_who_sent_it() {
    let (zero, mut one, _) = two(&settings()).await;
    first_to_arrive(&zero.transport, 1, &mut one.messages).await;
    for number in 1_u64..=100 {
        zero.transport.send(ProcessId(1), &(number, vec![7_u8; 10]));
    }
    let mut last = 0;
    while last < 100 {
        let (from, (number, _)) = timeout(PATIENCE, one.messages.recv())
            .await
            .unwrap()
            .unwrap();
        assert_eq!(from, ProcessId(0));
        assert!(number == 0 || number == last + 1);
        last = number;
    }
}

#[tokio::test]
async fn a_client_is_answered_by_the_connection_that_it_asks_by() {
    let (mut zero, address) = alone(&settings()).await;
    let Connection {
        hello,
        mut receiver,
        mut sender,
    } = dial(address, Speaker::Client).await.unwrap();
    assert_eq!(hello.speaker, node(0));
    let outbox = Outbox::new(&settings());
    outbox.put(&(1_u64, b"question".to_vec())).unwrap();
    let answer = async {
        let (outbox, request) = zero.requests.recv().await.unwrap();
        assert_eq!(request, (1, b"question".to_vec()));
        outbox.put(&(2_u64, b"answer".to_vec())).unwrap();
        receiver.next::<Message>().await.unwrap().unwrap()
    };
    let response = tokio::select! {
        response = timeout(PATIENCE, answer) => response.unwrap(),
        error = sender.send_all(&outbox) => panic!("{error}"),
    };
    assert_eq!(response, (2, b"answer".to_vec()));
}

#[tokio::test]
async fn a_peer_that_goes_and_comes_back_is_dialled_again() {
    let (mut zero, mut one, [_, address]) = two(&settings()).await;
    first_to_arrive(&zero.transport, 1, &mut one.messages).await;
    drop(one);
    let listener = timeout(PATIENCE, async {
        loop {
            if let Ok(listener) = bind(&address.into(), false).await {
                return listener;
            }
            tokio::task::yield_now().await;
        }
    });
    let mut one = start(1, listener.await.unwrap(), &[(0, any_port())], &settings());
    let (from, _) = first_to_arrive(&zero.transport, 1, &mut one.messages).await;
    assert_eq!(from, ProcessId(0));
    assert!(zero.transport.counters().dialled.load(Ordering::Relaxed) >= 2);
    assert!(zero.messages.try_recv().is_err());
}

#[test]
fn what_does_not_fit_is_dropped_and_nothing_grows() {
    // Both nodes run on this thread, whose allocations are counted.
    let runtime = Builder::new_current_thread().enable_all().build().unwrap();
    let (zero, mut one, _) = runtime.block_on(two(&settings()));
    runtime.block_on(first_to_arrive(&zero.transport, 1, &mut one.messages));
    let counters = zero.transport.counters();
    // A string is encoded like the bytes of a `Message`, and faster.
    let message = (1_u64, "x".repeat(900));
    let send = || zero.transport.send(ProcessId(1), &message);

    // Node 1 stops reading its inbox. 90 MB are far more than the sockets' buffers hold.
    let flood = async {
        for _ in 0..100_000 {
            send();
            tokio::task::yield_now().await;
        }
    };
    let memory = measure(|| runtime.block_on(flood));
    // The outbox and the write in progress, whose capacities double, and the receiver's buffer.
    let bytes_max = 8 * settings().outbox_max as u64;
    assert!(memory.bytes_max < bytes_max, "{memory:?}");
    assert!(counters.dropped.load(Ordering::Relaxed) >= 1000);

    let before = counters.sent.load(Ordering::Relaxed);
    let drain = async {
        while counters.sent.load(Ordering::Relaxed) == before {
            one.messages.recv().await.unwrap();
            send();
        }
    };
    let resumed = runtime.block_on(async { timeout(PATIENCE, drain).await });
    resumed.expect("node 0 sends again when node 1 reads");
}

#[tokio::test]
async fn a_message_that_is_too_long_is_dropped_and_counted() {
    let (zero, mut one, _) = two(&settings()).await;
    first_to_arrive(&zero.transport, 1, &mut one.messages).await;
    let counters = zero.transport.counters();
    let before = counters.dropped.load(Ordering::Relaxed);
    zero.transport
        .send(ProcessId(1), &(1_u64, vec![0_u8; 1100]));
    zero.transport.send(ProcessId(7), &(1_u64, vec![0_u8; 1]));
    assert_eq!(counters.dropped.load(Ordering::Relaxed), before + 2);
    first_to_arrive(&zero.transport, 1, &mut one.messages).await;
}

#[tokio::test]
async fn whoever_is_not_of_the_cluster_is_refused_with_the_reason() {
    let (mut zero, address) = alone(&settings()).await;
    let of_cluster = |cluster: &str| Hello {
        cluster: cluster.to_owned(),
        ..hello(node(1))
    };
    let of_protocol = |protocol: &str| Hello {
        protocol: protocol.to_owned(),
        ..hello(node(1))
    };
    for (hello, expected) in [
        (
            of_cluster("other"),
            "cluster name mismatch: received \"other\", expected \"test\"",
        ),
        (
            of_protocol("tri\nples"),
            r#"protocol mismatch: received "tri\nples", expected "pairs""#,
        ),
        (hello(node(2)), "node 2 is not a known peer"),
        (hello(node(0)), "node 0 is not a known peer"),
    ] {
        match Connection::dial(&address.into(), &hello, &settings(), None).await {
            Err(Error::Refused { why }) => assert!(why.starts_with(expected), "{why}"),
            other => panic!("{hello:?}: {other:?}"),
        }
    }
    serves(&mut zero, address).await;
}

#[tokio::test]
async fn a_cluster_name_that_is_too_long_is_told_to_who_has_it() {
    let (_zero, address) = alone(&settings()).await;
    let hello = Hello {
        cluster: "x".repeat(5000),
        ..hello(node(1))
    };
    let error = Connection::dial(&address.into(), &hello, &settings(), None).await;
    assert!(matches!(error, Err(Error::TooLong { max: 4096 })));
}

#[tokio::test]
async fn another_version_is_refused_and_told_which_one_there_is() {
    let (mut zero, address) = alone(&settings()).await;
    let mut stream = TcpStream::connect(address).await.unwrap();
    let first = first_frame(VERSION + 1, &hello(node(1)));
    stream.write_all(&first).await.unwrap();
    let answer = read_all(&mut stream).await;
    let answer = String::from_utf8_lossy(&answer);
    let expected = format!(
        "wire version mismatch: received {}, expected {VERSION}",
        VERSION + 1
    );
    assert!(answer.contains(&expected), "{answer}");
    serves(&mut zero, address).await;
}

#[tokio::test]
async fn whoever_answers_as_somebody_else_is_not_spoken_to() {
    let listener = bind(&any_port().into(), false).await.unwrap();
    let address = listener.local_addr().unwrap();
    // Node 2 is where node 1 should be.
    let mut two = start(2, listener, &[(0, any_port())], &settings());
    let listener = bind(&any_port().into(), false).await.unwrap();
    let zero = start(0, listener, &[(1, address)], &settings());
    let counters = zero.transport.counters();
    for _ in 0..100 {
        zero.transport.send(ProcessId(1), &(1_u64, vec![0_u8; 1]));
        let nothing = timeout(Duration::from_millis(1), two.messages.recv()).await;
        assert!(nothing.is_err());
    }
    assert_eq!(counters.sent.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn whoever_speaks_something_else_or_nothing_is_closed() {
    let (mut zero, address) = alone(&settings()).await;
    for bytes in [
        &b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"[..],
        &frame(b"quorat"),
        &frame(b"quorate"),
        &frame(&[]),
        &[0, 0],
        &[],
    ] {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(bytes).await.unwrap();
        read_all(&mut stream).await;
    }
    let refused = zero.transport.counters().refused.load(Ordering::Relaxed);
    assert_eq!(refused, 6);
    serves(&mut zero, address).await;
}

/// The control frame in which a peer states its level.
fn offer(level: u8) -> Vec<u8> {
    [&u32::MAX.to_le_bytes()[..], &frame(&[0, level])].concat()
}

#[tokio::test]
async fn a_peer_without_a_level_or_with_a_low_one_delivers_no_message() {
    let (mut zero, address) = alone(&settings()).await;
    let message = frame(&postcard::to_vec(&(1_u64, vec![1_u8])).unwrap());
    for opening in [Vec::new(), offer(4)] {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let bytes = [
            first_frame(VERSION, &hello(node(1))),
            opening,
            message.clone(),
        ];
        stream.write_all(&bytes.concat()).await.unwrap();
        read_all(&mut stream).await;
    }
    assert_eq!(until_counted(&zero.transport.counters().refused).await, 2);
    assert!(zero.messages.try_recv().is_err());
}

#[tokio::test]
async fn a_low_level_shows_that_a_peer_is_too_old_but_a_closed_connection_does_not() {
    for (response, is_too_old) in [(offer(4), true), (Vec::new(), false)] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let dial = tokio::spawn(dial(listener.local_addr().unwrap(), node(1)));
        let (mut stream, _) = listener.accept().await.unwrap();
        let answer = first_frame(VERSION, &Ok::<_, String>(hello(node(0))));
        stream
            .write_all(&[answer, response].concat())
            .await
            .unwrap();
        stream.shutdown().await.unwrap();
        let mut connection = dial.await.unwrap().unwrap();
        let error = connection.offer(&settings()).await.unwrap_err().to_string();
        assert_eq!(error.contains("stop all nodes"), is_too_old, "{error}");
    }
}

#[tokio::test]
async fn a_bad_frame_closes_the_connection_that_it_came_by_and_nothing_else() {
    let (mut zero, address) = alone(&settings()).await;
    let good = frame(&postcard::to_vec(&(1_u64, vec![1_u8])).unwrap());
    let message = postcard::to_vec(&(1_u64, vec![1_u8; 3])).unwrap();
    let trailing = [&message[..], &[0]].concat();
    let huge_inside = [1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1];
    for bad in [
        frame(&message[..2]),
        frame(&trailing),
        frame(&huge_inside),
        (u32::MAX - 5).to_le_bytes().to_vec(),
        1025_u32.to_le_bytes().to_vec(),
    ] {
        let mut other = dial(address, node(1)).await.unwrap();
        other.offer(&settings()).await.unwrap();
        let mut stream = TcpStream::connect(address).await.unwrap();
        let first = first_frame(VERSION, &hello(node(1)));
        stream
            .write_all(&[&first, &offer(5), &good[..], &bad].concat())
            .await
            .unwrap();
        let good = timeout(PATIENCE, zero.messages.recv()).await.unwrap();
        assert_eq!(good, Some((ProcessId(1), (1, vec![1]))));
        read_all(&mut stream).await;
        assert!(zero.messages.try_recv().is_err());
        // The other connection of the same node is there as before.
        let outbox = Outbox::new(&settings());
        outbox.put(&(2_u64, vec![2_u8])).unwrap();
        let message = tokio::select! {
            message = timeout(PATIENCE, zero.messages.recv()) => message.unwrap(),
            error = other.sender.send_all(&outbox) => panic!("{error}"),
        };
        assert_eq!(message, Some((ProcessId(1), (2, vec![2]))));
    }
    assert_eq!(until_counted(&zero.transport.counters().refused).await, 5);
}

#[tokio::test]
async fn there_are_so_many_connections_and_no_more() {
    let settings = TransportSettings {
        connections_max: 2,
        ..settings()
    };
    let (zero, address) = alone(&settings).await;
    let first = dial(address, Speaker::Client).await.unwrap();
    let _second = dial(address, Speaker::Client).await.unwrap();
    match dial(address, Speaker::Client).await {
        Err(Error::Refused { why }) => assert!(why.starts_with("there are 2 connections"), "{why}"),
        other => panic!("{other:?}"),
    }
    assert_eq!(until_counted(&zero.transport.counters().refused).await, 1);
    // When one goes there is room again.
    drop(first);
    timeout(PATIENCE, async {
        while dial(address, Speaker::Client).await.is_err() {}
    })
    .await
    .unwrap();
}

/// A node whose one place for clients is taken, and who has taken it.
async fn without_places_for_clients() -> (Node, SocketAddr, Connection) {
    let settings = TransportSettings {
        connections_max: 1,
        ..settings()
    };
    let (node, address) = alone(&settings).await;
    let client = dial(address, Speaker::Client).await.unwrap();
    let second = dial(address, Speaker::Client).await.err();
    assert!(matches!(second, Some(Error::Refused { .. })), "{second:?}");
    (node, address, client)
}

#[tokio::test]
async fn clients_take_no_places_of_peers() {
    let (mut zero, address, _client) = without_places_for_clients().await;
    let mut peer = dial(address, node(1)).await.unwrap();
    peer.offer(&settings()).await.unwrap();
    let outbox = Outbox::new(&settings());
    outbox.put(&(1_u64, vec![1_u8])).unwrap();
    let message = tokio::select! {
        message = timeout(PATIENCE, zero.messages.recv()) => message.unwrap(),
        error = peer.sender.send_all(&outbox) => panic!("{error}"),
    };
    assert_eq!(message, Some((ProcessId(1), (1, vec![1]))));
}

#[tokio::test]
async fn an_operator_is_answered_though_clients_and_other_operators_take_all_places() {
    let (mut zero, address, _client) = without_places_for_clients().await;
    let mut idle = Vec::new();
    for _ in 0..17 {
        idle.push(dial(address, Speaker::Operator).await.unwrap());
    }
    // The oldest has made room.
    let end = timeout(PATIENCE, idle[0].receiver.next::<Message>()).await;
    assert!(matches!(end, Ok(Ok(None))), "{end:?}");
    let mut operator = dial(address, Speaker::Operator).await.unwrap();
    let outbox = Outbox::new(&settings());
    outbox.put(&(1_u64, vec![1_u8])).unwrap();
    let (answers, asked) = tokio::select! {
        request = timeout(PATIENCE, zero.requests.recv()) => request.unwrap().unwrap(),
        error = operator.sender.send_all(&outbox) => panic!("{error}"),
    };
    answers.put(&asked).unwrap();
    let answer = timeout(PATIENCE, operator.receiver.next::<Message>()).await;
    assert_eq!(answer.unwrap().unwrap(), Some((1, vec![1])));
}

#[tokio::test]
async fn strangers_that_say_nothing_keep_nobody_out() {
    let settings = TransportSettings {
        connections_max: 1,
        hello_timeout: 2 * PATIENCE,
        ..settings()
    };
    let (mut zero, address) = alone(&settings).await;
    let mut silent = Vec::new();
    for _ in 0..300 {
        silent.push(TcpStream::connect(address).await.unwrap());
    }
    serves(&mut zero, address).await;
    // The oldest are closed.
    assert!(read_all(&mut silent[0]).await.is_empty());
}

#[tokio::test]
async fn a_client_that_asks_nothing_for_long_gives_its_place_back() {
    let settings = TransportSettings {
        connections_max: 1,
        idle_max: Duration::from_millis(10),
        ..settings()
    };
    let (_zero, address) = alone(&settings).await;
    let mut idle = dial(address, Speaker::Client).await.unwrap();
    let end = timeout(PATIENCE, idle.receiver.next::<Message>()).await;
    assert!(matches!(end, Ok(Ok(None))), "{end:?}");
    timeout(PATIENCE, async {
        while dial(address, Speaker::Client).await.is_err() {}
    })
    .await
    .unwrap();
}

/// The settings of a node with room for two long requests.
fn with_little_room() -> TransportSettings {
    TransportSettings {
        frame_max: 1 << 16,
        outbox_max: 1 << 20,
        clients_bytes_max: 1 << 17,
        stall_timeout: Duration::from_millis(300),
        ..settings()
    }
}

#[tokio::test]
async fn clients_that_send_half_of_a_long_request_are_closed_and_take_no_room_of_short_ones() {
    let settings = with_little_room();
    let (mut zero, address) = alone(&settings).await;
    let long = frame(&postcard::to_vec(&(1_u64, vec![1_u8; 60_000])).unwrap());
    let mut strangers = Vec::new();
    for _ in 0..10 {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let first = first_frame(VERSION, &hello(Speaker::Client));
        let half = [&first, &long[..30_000]].concat();
        stream.write_all(&half).await.unwrap();
        strangers.push(stream);
    }
    serves(&mut zero, address).await;
    let mut client = dial(address, Speaker::Client).await.unwrap();
    let outbox = Outbox::new(&settings);
    outbox.put(&(2_u64, vec![2_u8; 60_000])).unwrap();
    let request = tokio::select! {
        request = timeout(PATIENCE, zero.requests.recv()) => request.unwrap().unwrap(),
        error = client.sender.send_all(&outbox) => panic!("{error}"),
    };
    assert_eq!(request.1, (2, vec![2; 60_000]));
    for mut stranger in strangers {
        read_all(&mut stranger).await;
    }
}

/// The same, but no time-out frees room within a test.
fn with_little_room_for_good() -> TransportSettings {
    TransportSettings {
        stall_timeout: 4 * PATIENCE,
        ..with_little_room()
    }
}

/// A new client whose request of so many bytes has arrived, and the outbox for its answers.
async fn asking(node: &mut Node, address: SocketAddr, bytes: usize) -> (Connection, ReplyTo) {
    let settings = with_little_room_for_good();
    let client = Connection::dial(&address.into(), &hello(Speaker::Client), &settings, None).await;
    let (mut client, outbox) = (client.unwrap(), Outbox::new(&settings));
    outbox.put(&(0_u64, vec![0_u8; bytes])).unwrap();
    let (answers, _) = tokio::select! {
        request = timeout(PATIENCE, node.requests.recv()) => request.unwrap().unwrap(),
        error = client.sender.send_all(&outbox) => panic!("{error}"),
    };
    (client, answers)
}

async fn reads_a_long_answer((client, answers): &mut (Connection, ReplyTo)) {
    let answer = (7_u64, vec![7_u8; 60_000]);
    answers.put(&answer).unwrap();
    let read = timeout(PATIENCE, client.receiver.next::<Message>()).await;
    assert_eq!(read.unwrap().unwrap(), Some(answer));
}

#[tokio::test]
async fn long_requests_that_do_not_arrive_hold_up_no_other_client() {
    for arrives in [0, 20_000, 50_000] {
        let (mut zero, address) = alone(&with_little_room_for_good()).await;
        let first = first_frame(VERSION, &hello(Speaker::Client));
        let begun = [&first, &frame(&vec![0; 60_000])[..4 + arrives]].concat();
        let mut strangers = Vec::new();
        for _ in 0..10 {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(&begun).await.unwrap();
            serves(&mut zero, address).await;
            strangers.push(stream);
        }
        reads_a_long_answer(&mut asking(&mut zero, address, 60_000).await).await;
        // A length alone takes no room.
        let evicted = zero.transport.counters().refused.load(Ordering::Relaxed);
        assert_eq!(evicted > 0, arrives > 0);
    }
}

#[tokio::test]
async fn long_requests_wait_outside_an_inbox_that_has_its_bytes() {
    let (mut zero, address) = alone(&with_little_room_for_good()).await;
    let (_client, in_inbox) = asking(&mut zero, address, 20_000).await;
    let mut other = TcpStream::connect(address).await.unwrap();
    let long = frame(&postcard::to_vec(&(1_u64, vec![1_u8; 20_000])).unwrap());
    let first = first_frame(VERSION, &hello(Speaker::Client));
    other.write_all(&[first, long].concat()).await.unwrap();
    // Short ones overtake it.
    serves(&mut zero, address).await;
    serves(&mut zero, address).await;
    drop(in_inbox);
    let (_, (number, _)) = timeout(PATIENCE, zero.requests.recv())
        .await
        .unwrap()
        .unwrap();
    assert_eq!(number, 1);
}

#[test]
fn answers_take_bounded_memory_and_a_client_that_does_not_read_harms_only_itself() {
    const CLIENTS: usize = 20;
    let settings = with_little_room_for_good();
    // One thread, whose allocations are counted.
    let runtime = Builder::new_current_thread().enable_all().build().unwrap();
    let (mut zero, address) = runtime.block_on(alone(&settings));
    let mut ask = || runtime.block_on(asking(&mut zero, address, 0));
    let mut clients: Vec<_> = std::iter::repeat_with(&mut ask).take(CLIENTS).collect();
    let mut reader = ask();

    let read = measure(|| {
        for client in &mut clients {
            runtime.block_on(reads_a_long_answer(client));
            runtime.block_on(reads_a_long_answer(client));
        }
    });
    // The client's own copy of an answer, and two short buffers at the node.
    assert!(read.bytes_current < CLIENTS as i64 * 100_000, "{read:?}");

    // Nothing is sent while the runtime stands still.
    let answer = (7_u64, vec![7_u8; 60_000]);
    let unread = measure(|| {
        for (_, answers) in &clients {
            answers
                .put(&answer)
                .expect("clients that have read their answers were not evicted");
            assert!(matches!(answers.put(&answer), Err(Error::Full)));
        }
    });
    assert!(
        unread.bytes_max < 2 * settings.clients_bytes_max as u64,
        "{unread:?}"
    );
    runtime.block_on(async {
        reads_a_long_answer(&mut reader).await;
        let end = timeout(PATIENCE, clients[0].0.receiver.next::<Message>()).await;
        assert!(matches!(end, Ok(Ok(None))), "{end:?}");
    });
}

#[tokio::test]
async fn who_is_down_closes_its_connections() {
    let (zero, address) = alone(&settings()).await;
    let mut connection = dial(address, Speaker::Client).await.unwrap();
    drop(zero);
    let end = timeout(PATIENCE, connection.receiver.next::<Message>()).await;
    assert!(matches!(end, Ok(Ok(None) | Err(Error::Network(_)))));
}

#[test]
fn an_address_is_a_machine_and_a_port() {
    for text in [
        "127.0.0.1:1",
        "[::1]:2",
        "localhost:3",
        "node-1.example:4100",
    ] {
        let address: Address = text.parse().unwrap();
        assert_eq!(address.to_string(), text);
        assert_eq!(address.is_local(), !text.starts_with("node"), "{text}");
    }
    for text in [
        "",
        "here",
        ":1",
        "127.0.0.1",
        "127.0.0.256:1",
        "here:65536",
        "a b:1",
        "here/there:1",
    ] {
        assert!(text.parse::<Address>().is_err(), "{text}");
    }
}

#[tokio::test]
async fn a_node_is_dialled_by_the_name_of_its_machine() {
    let (_zero, address) = alone(&settings()).await;
    let by_name = format!("localhost:{}", address.port()).parse().unwrap();
    let dialled = Connection::dial(&by_name, &hello(Speaker::Client), &settings(), None).await;
    assert!(dialled.is_ok(), "{dialled:?}");
}

#[tokio::test]
async fn only_this_machine_is_listened_to_unless_others_are_allowed() {
    let everywhere = SocketAddr::from(([0, 0, 0, 0], 0));
    let error = bind(&everywhere.into(), false)
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.starts_with("0.0.0.0:0 can be reached from other machines"),
        "{error}"
    );
    assert!(bind(&everywhere.into(), true).await.is_ok());
    let loopback_of_version_6 = SocketAddr::from(([0, 0, 0, 0, 0, 0, 0, 1], 0));
    assert!(!matches!(
        bind(&loopback_of_version_6.into(), false).await,
        Err(Error::NotLoopback { .. })
    ));
}

#[tokio::test]
async fn the_bytes_on_the_wire_are_those_of_version_7() {
    let listener = TcpListener::bind(any_port()).await.unwrap();
    let address = listener.local_addr().unwrap();
    let dial = tokio::spawn(dial(address, node(1)));
    let (mut stream, _) = listener.accept().await.unwrap();
    let mut first = [0; 27];
    stream.read_exact(&mut first).await.unwrap();
    let expected = b"\x17\0\0\0quorate\x07\0\x04test\x05pairs\0\x01\0";
    assert_eq!(first, *expected);
    // The answer: "Ok", and node 0.
    stream
        .write_all(b"\x18\0\0\0quorate\x07\0\0\x04test\x05pairs\0\0\0")
        .await
        .unwrap();
    let connection = dial.await.unwrap().unwrap();
    assert_eq!(connection.hello, hello(node(0)));
    let outbox = Outbox::new(&settings());
    outbox.put(&(300_u64, vec![1_u8, 2])).unwrap();
    let mut message = [0; 9];
    let mut sender = connection.sender;
    tokio::select! {
        read = stream.read_exact(&mut message) => { read.unwrap(); }
        error = sender.send_all(&outbox) => panic!("{error}"),
    }
    assert_eq!(message, *b"\x05\0\0\0\xac\x02\x02\x01\x02");
}

/// What somebody may send who does not know better, or does: a first frame or none, then frames or none, each with its right
/// length or not.
fn anything() -> impl Strategy<Value = Vec<u8>> {
    let hello = prop_oneof![
        Just(first_frame(VERSION, &hello(node(1)))),
        Just(first_frame(VERSION, &hello(Speaker::Client))),
        proptest::collection::vec(any::<u8>(), 0..40),
    ];
    let bytes = proptest::collection::vec(any::<u8>(), 0..40);
    let part = (bytes, any::<bool>()).prop_map(|(bytes, is_framed)| match is_framed {
        true => frame(&bytes),
        false => bytes,
    });
    let parts = proptest::collection::vec(part, 0..4);
    (hello, parts).prop_map(|(hello, parts)| [hello, parts.concat()].concat())
}

#[test]
fn whatever_bytes_come_a_node_goes_on_serving() {
    let runtime = Runtime::new().unwrap();
    let (zero, address) = runtime.block_on(alone(&settings()));
    let zero = Mutex::new(zero);
    proptest!(ProptestConfig::with_cases(500), |(bytes in anything())| {
        runtime.block_on(async {
            let zero = &mut *zero.lock().await;
            let mut stream = TcpStream::connect(address).await.unwrap();
            // It may be closed while it is being written to.
            let _ = stream.write_all(&bytes).await;
            let _ = stream.shutdown().await;
            // What is understood is a message or a request like any other.
            let drain = async {
                loop {
                    tokio::select! {
                        message = zero.messages.recv() => assert!(message.is_some()),
                        request = zero.requests.recv() => assert!(request.is_some()),
                    }
                }
            };
            tokio::select! {
                _ = read_all(&mut stream) => {}
                () = drain => {}
            }
            while zero.messages.try_recv().is_ok() || zero.requests.try_recv().is_ok() {}
            serves(zero, address).await;
        });
    });
}

/// Linux has every address of 127.0.0.0/8 on its loopback interface.
#[cfg(target_os = "linux")]
#[tokio::test]
async fn the_handshakes_of_one_host_do_not_displace_those_of_another() {
    let settings = TransportSettings {
        greetings_max: 4,
        hello_timeout: 2 * PATIENCE,
        ..settings()
    };
    let (_node, address) = alone(&settings).await;
    let mut slow = TcpStream::connect(address).await.unwrap();
    let mut flood = Vec::new();
    for _ in 0..8 {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 2], 0).into()).unwrap();
        flood.push(socket.connect(address).await.unwrap());
    }
    let displaced = timeout(PATIENCE, flood[0].read(&mut [0])).await;
    assert_eq!(displaced.unwrap().unwrap(), 0);
    // The node responds even to an empty hello, as long as the connection has its slot.
    slow.write_all(&[0; 4]).await.unwrap();
    assert_eq!(slow.read(&mut [0]).await.unwrap(), 1);
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn a_burst_of_connections_fits_into_the_backlog() {
    let listener = bind(&any_port().into(), false).await.unwrap();
    for _ in 0..800 {
        // A closed connection keeps its place, because nothing accepts it.
        let connect = TcpStream::connect(listener.local_addr().unwrap());
        timeout(PATIENCE, connect).await.unwrap().unwrap();
    }
}

#[tokio::test]
async fn a_full_node_replaces_a_silent_client_but_not_an_older_one_that_reads() {
    let settings = TransportSettings {
        connections_max: 2,
        stall_timeout: Duration::from_millis(200),
        ..TransportSettings::default()
    };
    let (mut zero, address) = alone(&settings).await;
    let mut reader = asking(&mut zero, address, 1).await;
    let mut silent = dial(address, Speaker::Client).await.unwrap();
    let replace = async {
        reads_a_long_answer(&mut reader).await;
        while dial(address, Speaker::Client).await.is_err() {
            reads_a_long_answer(&mut reader).await;
        }
        silent.receiver.next::<()>().await
    };
    assert_eq!(timeout(PATIENCE, replace).await.unwrap().unwrap(), None);
    reads_a_long_answer(&mut reader).await;
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn the_kernel_sends_little_after_a_node_has_stopped() {
    let (mut zero, address) = alone(&TransportSettings::default()).await;
    let (mut client, answers) = asking(&mut zero, address, 1).await;
    (0..100).for_each(|_| answers.put(&vec![0_u8; 10_000]).unwrap());
    // The node has begun to write, and has filled the socket, once this handshake is over.
    dial(address, Speaker::Operator).await.unwrap();
    drop(zero);
    let mut count = 0;
    while let Ok(Some(_)) = client.receiver.next::<Vec<u8>>().await {
        count += 1;
    }
    assert!((1..50).contains(&count), "{count}");
}

#[tokio::test]
async fn a_client_that_reads_late_keeps_its_connection() {
    let settings = TransportSettings {
        stall_timeout: Duration::from_millis(100),
        hello_timeout: Duration::from_secs(2),
        ..TransportSettings::default()
    };
    let (mut zero, address) = alone(&settings).await;
    let (mut client, answers) = asking(&mut zero, address, 1).await;
    let answer = "x".repeat(60_000);
    (0..200).for_each(|_| answers.put(&answer).unwrap());
    // The node closes this connection at its hello timeout, many stall timeouts later.
    read_all(&mut TcpStream::connect(address).await.unwrap()).await;
    for _ in 0..200 {
        assert!(client.receiver.next::<String>().await.unwrap().is_some());
    }
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn a_silent_address_does_not_hide_the_next_one_of_its_host() {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(any_port()).unwrap();
    let listeners = [
        socket.listen(0).unwrap(),
        TcpListener::bind(any_port()).await.unwrap(),
    ];
    let addresses = listeners.each_ref().map(|it| it.local_addr().unwrap());
    // Linux ignores requests to connect while the backlog is full.
    let _filling = TcpStream::connect(addresses[0]).await.unwrap();
    let stream = timeout(PATIENCE, quorate_node::environment::connect_tcp(&addresses)).await;
    assert_eq!(stream.unwrap().unwrap().peer_addr().unwrap(), addresses[1]);
}
