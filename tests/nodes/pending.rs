//! Requests that a node has taken, and cannot answer yet.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use quorate::cluster::Cluster;
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::quorum::{Configuration, QuorumRegisters};
use quorate::replication::state_based::{ObservedRemoveSet, StateBased};
use quorate::replication::{self, Output, Response, SetWrite};
use quorate_node::replication::{
    Operation, Registers, ReplicationSettings, Service, Sets, VALUE_MAX, set_has_room,
};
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
        let taken: Vec<_> = std::iter::from_fn(|| service.submit(&state).pop()).collect();
        if let Some(first) = taken.first() {
            let (ticket, response) = (first.ticket, Response::Written);
            service.tell(Output { ticket, response });
        }
        taken.len()
    };
    assert_eq!(writes(1000), 16, "16 MiB");
    // One was answered.
    assert_eq!(writes(10), 1);
}

#[test]
fn additions_that_arrive_together_do_not_exceed_the_size_of_a_set() {
    type Protocol = StateBased<String, ObservedRemoveSet<Bytes>>;
    let (mut cluster, me) = (
        Cluster::new(Protocol::new(2.try_into().unwrap()), 0),
        ProcessId(0),
    );
    let client = Arc::new(Outbox::new(&TransportSettings::default()));
    let mut service =
        Service::<Sets, _>::new(ReplicationSettings::default(), 0).with_limit(set_has_room);
    let service: &mut dyn runtime::Service<Protocol, Request = Request<_>> = &mut service;
    for number in 0..9 {
        let element = Bytes::from(vec![number as u8; VALUE_MAX / 3]);
        let query = Operation::Request {
            name: "set".to_owned(),
            operation: replication::Operation::Write(SetWrite::Add(element)),
        };
        service.ask(
            cluster.state(me).unwrap(),
            &client,
            Request { number, query },
        );
    }
    for _ in 0..9 {
        for request in service.submit(cluster.state(me).unwrap()) {
            cluster.submit(me, request);
        }
    }
    assert_eq!(
        cluster.state(me).unwrap().copies["set"]
            .state
            .elements
            .len(),
        2
    );
}

/// If each that fires were looked for among all, this would take minutes.
#[test]
fn the_timers_of_many_pending_requests_fire_once_each_and_in_order() {
    let (mut timers, now) = (runtime::Timers::default(), Instant::now());
    let count = 200_000;
    for timer in 0..=count {
        timers.set(timer, now, Duration::ZERO);
        timers.set(timer, now, Duration::from_micros(count - timer));
    }
    timers.cancel(&count);
    timers.delay(Duration::from_secs(1));
    assert_eq!(timers.fired(now + Duration::from_secs(1)), None);
    let fired = std::iter::from_fn(|| timers.fired(now + Duration::from_secs(2)));
    assert!(fired.eq((0..count).rev()));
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
        let bytes = postcard::to_vec(&transfer(sent)).unwrap();
        assert!(postcard::from_bytes(&bytes) == Ok(transfer(kept)));
    }
}
