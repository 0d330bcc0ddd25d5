//! Registers on real processes: what is written first stays, whichever node is asked and whichever is killed.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use quorate::consistency::{AsRegister, Budget, Consistency, History, Specification, satisfies};
use quorate_node::registers::{Client, NAME_MAX};
use quorate_test_support::{Cluster, PATIENCE, Running, Text, fails, quorate};
use tokio::task::JoinSet;

const NODES: usize = 3;

fn start() -> (Cluster, [Running; NODES]) {
    let cluster = Cluster::new();
    cluster.describe("registers", &cluster.addresses(), "protocol = 'paxos'");
    let nodes = cluster.serve_new();
    (cluster, nodes)
}

fn connect(cluster: &Cluster) -> Client {
    Client::new("registers", cluster.addresses(), PATIENCE)
}

#[test]
fn what_is_written_first_stays_though_nodes_are_down_and_started_again() {
    let (cluster, mut nodes) = start();
    cluster.prints(5, ["read", "greeting"]);
    cluster.prints(0, ["write", "greeting", "hello"]);
    // Whoever says the same is right.
    cluster.prints(0, ["write", "greeting", "hello"]);
    let output = cluster.ask(["write", "greeting", "good day"]);
    assert_eq!(output.status.code(), Some(6));
    let told = String::from_utf8(output.stderr).unwrap();
    told.assert_contains("already holds another value: hello");
    assert_eq!(cluster.prints(0, ["read", "greeting"]), "hello\n");
    let status = cluster.prints(0, ["status"]);
    assert_eq!(status.matches("127.0.0.1").count(), 3, "{status}");

    // Two of three are enough.
    nodes[0].kill();
    cluster.prints(0, ["write", "other", "ü \n"]);
    cluster.prints(6, ["write", "greeting", "good day"]);
    cluster.prints(5, ["read", "nothing"]);
    cluster.prints(4, ["status", "--timeout", "1"]);
    // One is not: what it knows it knows, and no more.
    nodes[1].kill();
    let output = cluster.ask(["write", "late", "x", "--timeout", "1"]);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let output = cluster.ask(["read", "nothing", "--timeout", "1"]);
    assert_eq!(output.status.code(), Some(4), "{output:?}");
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(told.contains("has no effect"), "{told}");

    nodes[0] = cluster.start(0);
    assert_eq!(cluster.prints(0, ["read", "other"]), "ü \n\n");
    // What was asked for in vain may be done later.
    nodes[1] = cluster.start(1);
    cluster.prints(0, ["write", "late", "x"]);
    for node in &mut nodes {
        node.stop();
    }
    let _nodes = cluster.serve_all();
    assert_eq!(cluster.prints(0, ["read", "greeting"]), "hello\n");
    assert_eq!(cluster.prints(0, ["read", "late"]), "x\n");
}

#[test]
fn what_is_too_long_or_asked_of_others_is_refused() {
    let (cluster, _nodes) = start();
    let long = "x".repeat(NAME_MAX + 1);
    for arguments in [vec!["read", &long], vec!["write", &long, "x"]] {
        let output = cluster.ask(arguments);
        assert_eq!(output.status.code(), Some(4));
        let told = String::from_utf8(output.stderr).unwrap();
        assert!(told.contains("a name is limited to"), "{told}");
    }
    fails(cluster.client("get a"), "has registers and no keys");
    fails(cluster.client("balance a"), "has registers and no accounts");
    let mut many = quorate(["cluster", "--protocol", "paxos", "--nodes", "17"]);
    many.arg("--directory").arg(cluster.path("17"));
    fails(many, "at most 16");
}

#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
enum Operation {
    Write(u8),
    Read,
}

/// A register that holds 0 until its first write. Each operation returns the resulting value.
struct WriteOnce;

impl Specification for WriteOnce {
    type State = u8;
    type Request = Operation;
    type Response = u8;
    type Value = std::convert::Infallible;

    fn initial(&self) -> u8 {
        0
    }

    fn step(&self, before: &u8, operation: &Operation, response: Option<&u8>) -> Option<u8> {
        let after = match operation {
            Operation::Write(value) if *before == 0 => *value,
            Operation::Write(_) | Operation::Read => *before,
        };
        response.is_none_or(|it| *it == after).then_some(after)
    }

    fn is_read(&self, operation: &Operation, _: Option<&u8>) -> bool {
        *operation == Operation::Read
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }
}

fn is_linearizable(history: &History<Operation, u8>) -> bool {
    let (operations, budget) = (history.operations(), Budget::new(1_000_000));
    let holds = satisfies(Consistency::Linearizable, &WriteOnce, operations, budget);
    holds.unwrap().expect("the history is short")
}

#[test]
fn a_second_write_that_takes_effect_is_not_linearizable() {
    for (response, expected) in [(1, true), (2, false)] {
        let mut history = History::new();
        history.invoke(0, 0, Operation::Write(1)).unwrap();
        history.respond(0, 1).unwrap();
        history.invoke(1, 0, Operation::Write(2)).unwrap();
        history.respond(1, response).unwrap();
        assert_eq!(is_linearizable(&history), expected);
    }
}

/// Clients at random, each of which writes or reads one register once, while nodes are killed, one after the other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: .ci/nightly runs it"]
async fn each_register_is_linearizable_whichever_nodes_are_killed() {
    const CLIENTS: u16 = 6;
    const KILLS: usize = 6;
    let (cluster, mut nodes) = start();
    let (in_flight, done) = (Arc::new(AtomicU64::new(0)), Arc::new(AtomicU64::new(0)));
    let is_over = Arc::new(AtomicU64::new(0));
    let mut workers = JoinSet::new();
    for worker in 0..4 {
        let all: Vec<_> = (0..CLIENTS).map(|_| connect(&cluster)).collect();
        let all = Arc::new(all);
        let (in_flight, done) = (Arc::clone(&in_flight), Arc::clone(&done));
        let is_over = Arc::clone(&is_over);
        workers.spawn(async move {
            let mut histories = Vec::new();
            while is_over.load(Ordering::Relaxed) == 0 {
                let name = format!("{worker}.{}", histories.len());
                let history = Arc::new(Mutex::new(History::new()));
                let mut clients = JoinSet::new();
                for client in 0..CLIENTS {
                    let (all, history) = (Arc::clone(&all), Arc::clone(&history));
                    let (in_flight, name) = (Arc::clone(&in_flight), name.clone());
                    clients.spawn(async move {
                        let asked = &all[usize::from(client)];
                        in_flight.fetch_add(1, Ordering::Relaxed);
                        // Half of them write.
                        let value = u8::try_from(client).unwrap() + 1;
                        let operation = match client % 2 {
                            0 => Operation::Write(value),
                            _ => Operation::Read,
                        };
                        history
                            .lock()
                            .unwrap()
                            .invoke(client.into(), 0, operation)
                            .unwrap();
                        let holds = match operation {
                            Operation::Write(_) => {
                                let written = asked.write(name, vec![value].into()).await;
                                written.map(|value| value[0])
                            }
                            Operation::Read => {
                                let read = asked.read(name).await;
                                read.map(|value| value.map_or(0, |value| value[0]))
                            }
                        };
                        // All are patient: in the end there is an answer.
                        history
                            .lock()
                            .unwrap()
                            .respond(client.into(), holds.unwrap())
                            .unwrap();
                        in_flight.fetch_sub(1, Ordering::Relaxed);
                    });
                }
                clients.join_all().await;
                done.fetch_add(1, Ordering::Relaxed);
                histories.push((name, history));
            }
            histories
        });
    }
    let mut faults_in_flight = 0;
    for victim in (0..NODES).cycle().take(KILLS) {
        let before = done.load(Ordering::Relaxed);
        until(|| done.load(Ordering::Relaxed) >= before + 10).await;
        until(|| in_flight.load(Ordering::Relaxed) > 0).await;
        faults_in_flight += in_flight.load(Ordering::Relaxed);
        nodes[victim].kill();
        // The others go on.
        let before = done.load(Ordering::Relaxed);
        until(|| done.load(Ordering::Relaxed) >= before + 10).await;
        nodes[victim] = cluster.start(victim);
    }
    is_over.store(1, Ordering::Relaxed);
    assert!(faults_in_flight > 0);
    let histories = workers.join_all().await.concat();
    println!("{} registers", histories.len());
    let reader = connect(&cluster);
    for (name, history) in &histories {
        history
            .lock()
            .unwrap()
            .invoke(CLIENTS.into(), 0, Operation::Read)
            .unwrap();
        let value = reader.read(name.clone()).await.unwrap();
        let value = value.expect("clients were told that it is written");
        let mut history = history.lock().unwrap();
        history.respond(CLIENTS.into(), value[0]).unwrap();
        assert!(is_linearizable(&history), "{name}: {history:?}");
    }
    // Whoever knows of a register comes to know what it holds.
    let deadline = tokio::time::Instant::now() + PATIENCE;
    for (node, _) in reader.nodes() {
        while reader.status(node).await.unwrap().open > 0 {
            assert!(tokio::time::Instant::now() < deadline, "{node:?}");
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }
}

async fn until(is_so: impl Fn() -> bool) {
    let deadline = tokio::time::Instant::now() + PATIENCE;
    while !is_so() {
        assert!(
            tokio::time::Instant::now() < deadline,
            "it does not come about"
        );
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}
