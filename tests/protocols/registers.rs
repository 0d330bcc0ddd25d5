//! Registers above Paxos: who knows a value. Every run of small instances, and bugs, are in `cargo catalogue`.

use quorate::cluster::Cluster;
use quorate::protocol::ProcessId;
use quorate::registers::Registers;
use quorate::replication::{Operation, Output, Response};
use quorate_protocol_tests::request_for;

#[test]
fn whoever_knows_the_value_tells_a_node_that_has_missed_it() {
    let mut cluster = Cluster::new(Registers::new(3).unwrap(), 0);
    let [writer, other, misses] = [0, 1, 2].map(ProcessId);
    let write = |ticket, value| request_for(ticket, 'a', Operation::Write(value));
    cluster.crash(misses);
    cluster.submit(writer, write(1, 5));
    cluster.settle();
    cluster.crash(other);
    cluster.restart(misses);
    cluster.outputs.clear();
    cluster.submit(misses, write(2, 6));
    cluster.settle();
    let told = Output {
        ticket: 2,
        response: Response::Value(Some(5)),
    };
    assert_eq!(cluster.outputs, [(misses, told)]);
}
