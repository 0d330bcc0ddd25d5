//! Requests that a node has taken, and cannot answer yet.

use std::sync::Arc;

use bytes::Bytes;
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::quorum::{Configuration, QuorumRegisters};
use quorate::replication::{self, Output, Response};
use quorate_node::replication::{Operation, Registers, ReplicationSettings, Service, VALUE_MAX};
use quorate_node::runtime;
use quorate_node::transport::{Outbox, Request, TransportSettings};

type Protocols = QuorumRegisters<String, Bytes>;

#[test]
fn a_node_takes_no_more_requests_while_the_pending_ones_have_too_many_bytes() {
    let protocol = Protocols::new(Configuration::linearizable(3)).unwrap();
    let state = protocol.initial(ProcessId(0));
    let client = Arc::new(Outbox::new(&TransportSettings::default()));
    let mut service = Service::<Registers, _>::new(ReplicationSettings::default(), 0);
    let service: &mut dyn runtime::Service<Protocols, Request = Request<_>> = &mut service;
    let value = Bytes::from(vec![0; VALUE_MAX]);
    let mut writes = |count: u64| {
        for number in 0..count {
            let query = Operation::Request {
                name: "greeting".to_owned(),
                operation: replication::Operation::Write(value.clone()),
            };
            service.ask(&state, &client, Request { number, query });
        }
        let taken = service.submit(&state);
        if let Some(first) = taken.first() {
            let (ticket, response) = (first.ticket, Response::Written);
            service.tell(Output { ticket, response });
        }
        taken.len()
    };
    assert_eq!(writes(1000), 256, "256 MiB");
    // One was answered.
    assert_eq!(writes(10), 1);
}

#[test]
fn a_transfer_of_too_many_changes_takes_little_memory_and_stays_too_long() {
    use quorate_node::ledger::{CHANGES_MAX, Operation};
    let change = quorate::ledger::Change {
        account: String::new(),
        by: 0,
    };
    let transfer = |changes| Operation::Transfer(vec![change.clone(); changes]);
    for (sent, kept) in [(CHANGES_MAX, CHANGES_MAX), (100_000, CHANGES_MAX + 1)] {
        let bytes = postcard::to_stdvec(&transfer(sent)).unwrap();
        assert!(postcard::from_bytes(&bytes) == Ok(transfer(kept)));
    }
}
