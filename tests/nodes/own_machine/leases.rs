//! A user's machine whose queries are answered from a lease.

use super::jobs::{add, assert_fails};
use super::own_process::in_own_process;
use super::served::{Log, Served};

#[test]
fn a_node_without_leases_is_refused_by_its_peers_and_later_by_its_store() {
    in_own_process(&["refused a peer", "reads = round"], || {
        let usual = Log::Raft.of(3);
        let leased = usual.clone().reads_by_lease();
        let mut served = Served::new(leased.clone(), 2);
        served.cluster = usual.clone();
        served.start(2).unwrap();
        assert_eq!(served.execute(add(1)), 1);
        assert_eq!(served.run(served.client.query(&0)).unwrap().count, 1);
        assert_eq!(served.status(2).commit, 0);

        served.cluster = leased;
        served.start(2).unwrap();
        served.write_until(|| served.status(2).commit > 0);
        served.cluster = usual;
        assert_fails(served.start(2), "reads = lease, not round");
    });
}

#[test]
fn multi_paxos_does_not_start_with_leases() {
    let mut served = Served::new(Log::MultiPaxos.of(1).reads_by_lease(), 0);
    assert_fails(served.start(0), "Multi-Paxos has no leases");
}
