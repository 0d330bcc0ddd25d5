//! A service starts few requests at once, queues some, and refuses the rest.

use std::sync::Arc;

use bytes::Bytes;
use quorate::ledger::{self, Change, Ledger};
use quorate::protocol::{ProcessId, Protocol};
use quorate::registers::Registers;
use quorate::replication::quorum::{Configuration, QuorumRegisters};
use quorate::replication::{self, Output, Response};
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_node::runtime::Service;
use quorate_node::transport::{Outbox, Request, TransportSettings};
use quorate_node::{key_value, registers};

const BURST: usize = 35_000;
const ACCEPTED: usize = 8192;
const STARTED: usize = 32;

/// The service of node 0, whose process never takes a step.
struct Stalled<P: Protocol, Q> {
    service: Box<dyn Service<P, Request = Request<Q>>>,
    state: P::State,
    connection: Arc<Outbox>,
}

impl<P: Protocol + 'static, Q: serde::de::DeserializeOwned + Send + 'static> Stalled<P, Q> {
    fn new(protocol: &P, mut service: impl Service<P, Request = Request<Q>>) -> Self {
        service.starts(protocol);
        Self {
            service: Box::new(service),
            state: protocol.initial(ProcessId(0)),
            connection: Arc::new(Outbox::new(&TransportSettings::default())),
        }
    }

    fn ask(&mut self, queries: impl IntoIterator<Item = Q>) {
        for query in queries {
            let request = Request { number: 0, query };
            self.service.ask(&self.state, &self.connection, request);
        }
    }

    fn submitted(&mut self) -> Vec<P::Request> {
        let batches = std::iter::repeat_with(|| self.service.submit(&self.state));
        batches.take_while(|it| !it.is_empty()).flatten().collect()
    }

    /// The requests without a response.
    fn pending(&self) -> usize {
        Arc::strong_count(&self.connection) - 1
    }
}

#[test]
fn paxos_starts_the_first_writes_of_a_burst_and_refuses_the_last_at_once() {
    let protocol = Registers::<String, Bytes>::new(3).unwrap();
    let mut node = Stalled::new(&protocol, registers::Service::new(Default::default()));
    node.ask((0..BURST).map(|name| registers::Operation::Write {
        name: name.to_string(),
        value: Bytes::new(),
    }));
    assert_eq!(node.pending(), ACCEPTED);
    let started = node.submitted();
    let names = started.iter().map(|it| it.key.parse::<usize>().unwrap());
    assert!(names.eq(0..STARTED));
    let (ticket, response) = (started[0].ticket, Response::Value(None));
    node.service.tell(Output { ticket, response });
    assert_eq!(node.submitted().len(), 1);
}

#[test]
fn transfers_that_wait_for_one_shard_delay_no_transfer_between_others() {
    use quorate_node::ledger::{Accounts, Operation};
    let protocol = Ledger::new(TwoPhaseCommit::new(2).unwrap());
    let mut node = Stalled::new(&protocol, Accounts::new(Default::default()));
    let deposit = |shard| {
        let mut names = (0..).map(|name: u32| name.to_string());
        let account = names.find(|it| protocol.shard(it).0 == shard).unwrap();
        vec![Change { account, by: 1 }]
    };
    node.ask(vec![Operation::Transfer(deposit(1)); BURST]);
    assert_eq!(node.pending(), ACCEPTED);
    assert_eq!(node.submitted().len(), STARTED);
    node.ask([Operation::Transfer(deposit(2))]);
    let started = node.submitted();
    assert!(
        matches!(&started[..], [ledger::Request::Transfer { changes, .. }] if *changes == deposit(2))
    );
}

#[test]
fn replicated_objects_start_requests_in_order_and_stalled_writes_delay_no_read() {
    use quorate_node::replication::{Operation, Registers, Service};
    let protocol = QuorumRegisters::<String, Bytes>::new(Configuration::linearizable(3)).unwrap();
    let mut node = Stalled::new(
        &protocol,
        Service::<Registers, _>::new(Default::default(), 0),
    );
    let (write, read) = (
        replication::Operation::Write(Bytes::new()),
        replication::Operation::Read,
    );
    let operations = std::iter::repeat_n(write.clone(), BURST).chain([read.clone()]);
    node.ask(operations.map(|operation| Operation::Request {
        name: String::new(),
        operation,
    }));
    assert_eq!(node.pending(), ACCEPTED + 1);
    let started = node.submitted();
    assert!(started.is_sorted_by_key(|it| it.ticket));
    let expected = std::iter::repeat_n(write, STARTED).chain([read]);
    assert!(started.into_iter().map(|it| it.operation).eq(expected));
}

#[test]
fn the_key_value_store_refuses_the_last_reads_of_a_burst_but_no_operator() {
    use key_value::{KeyValue, Operation, Query};
    let protocol = key_value::Protocol::new(3, Default::default()).unwrap();
    let mut node = Stalled::new(&protocol, KeyValue::new(ProcessId(0), Default::default()));
    node.ask(vec![
        Operation::Read(Query::Get { key: Bytes::new() });
        BURST
    ]);
    assert_eq!(node.pending(), ACCEPTED);
    node.ask([Operation::BeginBackup { backup: 1 }]);
    assert_eq!(node.pending(), ACCEPTED + 1);
}
