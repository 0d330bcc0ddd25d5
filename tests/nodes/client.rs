//! Clients, before a node that gives them no rest.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate::roster::{Change, Incarnation};
use quorate_node::key_value::{Answer, Client, Operation, PROTOCOL, Refusal, Reply};
use quorate_node::storage::Disks;
use quorate_node::transport::{
    CallError, Caller, Cause, Hello, Inboxes, ReplyTo, Request, Speaker, Transport,
    TransportSettings, bind,
};
use quorate_node::{ledger, registers};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::mpsc::channel;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// Longer than anything takes that is awaited.
const LONG: Duration = Duration::from_secs(30);

/// A node of this protocol that answers each request so. It counts them.
async fn node<Q, A>(protocol: &str, answer: fn(Q) -> A) -> (SocketAddr, Arc<AtomicUsize>)
where
    Q: DeserializeOwned + Send + 'static,
    A: Serialize + 'static,
{
    slow_node(protocol, Duration::ZERO, answer).await
}

/// The same, but each answer takes so long.
async fn slow_node<Q, A>(
    protocol: &str,
    delay: Duration,
    answer: fn(Q) -> A,
) -> (SocketAddr, Arc<AtomicUsize>)
where
    Q: DeserializeOwned + Send + 'static,
    A: Serialize + 'static,
{
    node_with_disks(protocol, Disks::new(), delay, answer).await
}

async fn node_with_disks<Q, A>(
    protocol: &str,
    disks: Disks,
    delay: Duration,
    answer: fn(Q) -> A,
) -> (SocketAddr, Arc<AtomicUsize>)
where
    Q: DeserializeOwned + Send + 'static,
    A: Serialize + 'static,
{
    let listener = bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into(), false).await;
    let listener = listener.expect("a free port");
    let address = listener.local_addr().expect("it has one");
    let hello = Hello {
        cluster: "test".to_owned(),
        protocol: protocol.to_owned(),
        speaker: Speaker::Node(ProcessId(0)),
        disks,
    };
    let (messages, _no_messages) = channel::<(ProcessId, ())>(1);
    let (to_requests, mut requests) = channel::<(ReplyTo, Request<Q>)>(1);
    let inboxes = Inboxes {
        messages,
        requests: to_requests,
    };
    let settings = TransportSettings {
        connections_max: 1,
        ..TransportSettings::default()
    };
    let transport = Transport::start(&hello, listener, &BTreeMap::new(), &settings, inboxes);
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    tokio::spawn(async move {
        while let Some((client, request)) = requests.recv().await {
            let refused = transport.counters().refused.load(Ordering::Relaxed);
            assert_eq!(refused, 0, "a client takes one place");
            count.fetch_add(1, Ordering::Relaxed);
            let caller = Caller::new(&client, request.number);
            tokio::spawn(async move {
                sleep(delay).await;
                caller.answer(answer(request.query));
            });
        }
    });
    (address, counted)
}

#[tokio::test]
async fn a_client_whose_sessions_always_end_gives_up_when_its_time_is_over() {
    let ends = |operation| match operation {
        Operation::Open { .. } => Ok(Answer::Opened(1)),
        _ => Err(Refusal::Ended),
    };
    let (address, _) = node(PROTOCOL, ends).await;
    let patience = Duration::from_millis(300);
    let client = Arc::new(Client::new("test", vec![address], patience));
    let mut session = client.session().await.expect("it opens every one");
    let put = session.put("key".into(), "value".into());
    let put = timeout(LONG, put).await.expect("it gives up");
    assert!(put.is_err(), "{put:?}");
}

fn page(more: bool) -> Result<Answer, Refusal> {
    let pairs = vec![("key".into(), "value".into())];
    Ok(Answer::Replied(Reply::Pairs { pairs, more }))
}

#[tokio::test]
async fn a_range_of_one_page_takes_one_request() {
    let (address, requests) = node(PROTOCOL, |_: Operation| page(false)).await;
    let client = Client::new("test", [address], LONG).with_turn(LONG);
    let mut pages = client.range("".into(), None, 10).await.unwrap();
    assert_eq!(pages.next_page().await.unwrap().unwrap().len(), 1);
    assert_eq!(pages.next_page().await, Ok(None));
    pages.release().await;
    assert_eq!(requests.load(Ordering::Relaxed), 1);
}

#[tokio::test]
async fn twenty_thousand_requests_at_once_share_one_connection() {
    let opens = |_: Operation| Ok::<_, Refusal>(Answer::Opened(1));
    let (address, _) = node(PROTOCOL, opens).await;
    let client = Arc::new(Client::new("test", [address], LONG).with_turn(LONG));
    let clients = std::iter::repeat_n(client, 20_000);
    let sessions: JoinSet<_> = clients.map(async |client| client.session().await).collect();
    assert!(sessions.join_all().await.iter().all(Result::is_ok));
}

#[tokio::test]
async fn clients_of_a_node_that_is_full_ask_ever_less_often() {
    let patience = Duration::from_secs(2);
    let keys = node(PROTOCOL, |_: Operation| Err::<Answer, _>(Refusal::Full)).await;
    let accounts = node("accounts", |_: ledger::Operation| ledger::Answer::Full).await;
    let decrees = node(registers::PROTOCOL, |_: registers::Operation| {
        registers::Answer::Full
    })
    .await;
    let clients = (
        Client::new("test", [keys.0], patience),
        ledger::Client::new("test", "accounts", [accounts.0], patience),
        registers::Client::new("test", [decrees.0], patience),
    );
    let ends = tokio::join!(
        clients.0.get("key".into()),
        clients.1.transfer(Vec::new()),
        clients.2.read("name".into()),
    );
    assert!(matches!(ends, (Err(_), Err(_), Err(_))), "{ends:?}");
    for (_, attempts) in [keys, accounts, decrees] {
        // With equal pauses there would be 100.
        let attempts = attempts.load(Ordering::Relaxed);
        assert!((2..=16).contains(&attempts), "{attempts}");
    }
}

#[tokio::test]
async fn clients_are_served_by_a_node_that_takes_longer_than_they_wait_at_first() {
    let delay = Duration::from_millis(2100);
    let opens = |_: Operation| Ok::<_, Refusal>(Answer::Opened(1));
    let (keys, _) = slow_node(PROTOCOL, delay, opens).await;
    let holds = |_: registers::Operation| registers::Answer::Holds(None);
    let (decrees, _) = slow_node(registers::PROTOCOL, delay, holds).await;
    let keys = Arc::new(Client::new("test", [keys], LONG));
    let decrees = registers::Client::new("test", [decrees], LONG);
    let ends = tokio::join!(keys.session(), decrees.read("name".into()));
    assert!(matches!(ends, (Ok(_), Ok(None))), "{ends:?}");
}

#[tokio::test]
async fn a_change_that_is_rejected_after_an_attempt_without_a_result_is_unknown() {
    /// A versioned request for a change.
    type Call = (u32, u64, u32, Change);
    /// The numbers of the responses on the wire.
    const REFUSAL: u32 = 1;
    const PENDING: u32 = 5;
    const REJECTED: u32 = 6;
    #[derive(Serialize)]
    #[serde(untagged)]
    enum Response {
        Refusal(u32, Refusal),
        Pending(u32),
        Rejected(u32, &'static str),
    }
    static ATTEMPTS: AtomicUsize = AtomicUsize::new(0);
    let respond = |_: Call| match ATTEMPTS.fetch_add(1, Ordering::Relaxed) {
        0 => Response::Refusal(REFUSAL, Refusal::Deposed { leader: None }),
        2 => Response::Pending(PENDING),
        _ => Response::Rejected(REJECTED, "there is no such member"),
    };
    let has_rosters = Disks::from([(ProcessId(u16::MAX), Incarnation::new(String::new()))]);
    let (address, _) = node_with_disks(PROTOCOL, has_rosters, Duration::ZERO, respond).await;
    let client = Client::new("test", [address], LONG).with_turn(LONG);
    let replace = || {
        client.change(Change::Replace {
            node: ProcessId(0),
            address: None,
        })
    };
    let why = Cause::from("there is no such member");
    assert_eq!(
        replace().await,
        Err(CallError::Unknown { why: why.clone() })
    );
    // A leader that defers its refusal has not begun the change.
    assert_eq!(replace().await, Err(CallError::NotDone { why }));
}
