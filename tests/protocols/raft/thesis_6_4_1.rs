//! The thesis, §6.4.1: reads from a lease, in the in-memory cluster that keeps clock assumptions.

use quorate::cluster::Cluster;
use quorate::raft::{Limits, Output, Proposal, Raft, Register, Request, Role, Timer};

use super::cluster::{ONE, THREE, TWO};

type Leased = Cluster<Raft<Register>>;

/// Server 1 leads, and has a valid lease.
fn with_lease() -> Leased {
    let raft = Raft::new(3, Limits::default()).unwrap().with_leases(true);
    let mut cluster = Cluster::new(raft, 0);
    for server in cluster.ids() {
        cluster.expire(server, Timer::Promise);
    }
    cluster.expire(ONE, Timer::Election);
    cluster.settle();
    assert_eq!(read_at_once(&mut cluster), None);
    cluster.settle();
    cluster
}

fn read_at_once(cluster: &mut Leased) -> Option<u8> {
    cluster.outputs.clear();
    cluster.submit(ONE, Request::Read(vec![(0, ())]));
    cluster.outputs.iter().find_map(|(_, output)| match output {
        Output::Answered { reply, .. } => Some(*reply),
        _ => None,
    })
}

#[test]
fn a_leader_reads_without_messages_until_its_lease_ends() {
    let mut cluster = with_lease();
    assert_eq!(read_at_once(&mut cluster), Some(0));
    assert!(cluster.in_flight.is_empty());
    cluster.expire(ONE, Timer::Lease);
    assert_eq!(read_at_once(&mut cluster), None);
}

#[test]
fn the_lease_has_ended_once_the_promises_let_a_successor_write() {
    let mut cluster = with_lease();
    cluster.expire(TWO, Timer::Election);
    assert!(cluster.in_flight.is_empty());
    for follower in [TWO, THREE] {
        cluster.expire(follower, Timer::Promise);
    }
    let settle_without_one = |cluster: &mut Leased| loop {
        cluster.in_flight.retain(|it| it.to != ONE);
        if !cluster.deliver_next() {
            break;
        }
    };
    cluster.expire(TWO, Timer::Election);
    settle_without_one(&mut cluster);
    let write = Proposal::Command {
        origin: None,
        command: 7,
    };
    cluster.submit(TWO, Request::Propose(vec![write]));
    settle_without_one(&mut cluster);
    assert_eq!(cluster.state(TWO).unwrap().commit, 3);
    assert!(matches!(cluster.state(ONE).unwrap().role, Role::Leader(_)));
    assert_eq!(read_at_once(&mut cluster), None);
}
