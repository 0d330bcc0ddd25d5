//! Processes ignore messages from unknown ids, and from processes in the wrong role.

use std::num::NonZeroU16;

use quorate::cluster::{Cluster, Envelope};
use quorate::paxos::{self, Paxos, Quorums};
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::state_based::{LastWriterWins, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{Operation, Request};
use quorate_protocol_tests::{addressed, request_for};

/// Whether a message changes its receiver's state, or makes it send or output something.
fn has_effect<P: Protocol>(cluster: &mut Cluster<P>, envelope: Envelope<P::Message>) -> bool {
    let to = envelope.to;
    let observe = |cluster: &Cluster<P>| {
        let counts = (cluster.in_flight.len(), cluster.outputs.len());
        (cluster.state(to).cloned(), counts)
    };
    let before = observe(cluster);
    cluster.deliver(envelope);
    observe(cluster) != before
}

/// Runs a write in a cluster of three. Each message first arrives from the id 3.
fn ignores_the_first_unknown_id<P: Protocol<Request = Request<u8, u8>>>(protocol: P) {
    let mut cluster = Cluster::new(protocol, 0);
    let write = request_for(1, 0, Operation::Write(7));
    cluster.submit(ProcessId(1), write);
    let mut effective = 0;
    while let Some(envelope) = cluster.in_flight.pop_front() {
        let forged = Envelope {
            from: ProcessId(3),
            ..envelope.clone()
        };
        assert!(!has_effect(&mut cluster, forged), "{envelope:?}");
        effective += usize::from(has_effect(&mut cluster, envelope));
    }
    assert!(effective >= 2);
}

#[test]
fn replicas_ignore_the_first_id_beyond_the_cluster() {
    let three = NonZeroU16::new(3).unwrap();
    ignores_the_first_unknown_id(TConnected::new(three));
    ignores_the_first_unknown_id(StateBased::<u8, LastWriterWins<u8>>::new(three));
}

#[test]
fn a_paxos_proposer_accepts_a_decision_only_from_a_learner() {
    let paxos = || Paxos::<u8>::new(2, 1, Quorums::majorities(1).unwrap()).unwrap();
    let learner = paxos().learners().next().unwrap();
    for from in (1..=4).map(ProcessId) {
        let envelope = addressed(from, ProcessId(0), paxos::Message::Decision { value: 7 });
        let is_accepted = has_effect(&mut Cluster::new(paxos(), 0), envelope);
        assert_eq!(is_accepted, from == learner, "from {from:?}");
    }
}
