//! The durations of timers, as functions of the settings and the state.

use std::time::Duration;

use quorate::cluster::Cluster;
use quorate::multi_paxos::MultiPaxos;
use quorate::paxos::{self, Paxos, Quorums};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{Limits, Raft, Register, Timer};
use quorate::timing::{Durations, LogTimeouts, PaxosTimeouts, Timeouts, transmission};

fn milliseconds(range: Durations) -> (u128, u128) {
    (range.start().as_millis(), range.end().as_millis())
}

fn has_the_default_timeouts<P: Protocol<Timer = Timer>>(protocol: P)
where
    LogTimeouts: Timeouts<P::State, Timer>,
{
    let mut cluster = Cluster::new(protocol, 0);
    cluster.expire(ProcessId(0), Timer::Election);
    cluster.settle();
    let of = |timeouts: LogTimeouts, server, timer| {
        milliseconds(timeouts.range(cluster.state(ProcessId(server)).unwrap(), &timer))
    };
    let mut timeouts = LogTimeouts::default();
    assert_eq!(of(timeouts, 0, Timer::Heartbeat), (50, 50));
    assert_eq!(of(timeouts, 1, Timer::Silence), (300, 300));
    assert_eq!(of(timeouts, 1, Timer::Election), (300, 450));
    timeouts.probation = Duration::from_secs(1);
    assert_eq!(of(timeouts, 1, Timer::Election), (1300, 1450));
    assert_eq!(timeouts.heartbeats().get(), 12);
}

#[test]
fn both_logs_have_the_same_timeouts_for_each_role() {
    has_the_default_timeouts(Raft::<Register>::new(3, Limits::default()).unwrap());
    has_the_default_timeouts(quorate::mutant::Mutated::of(
        Raft::<Register>::new(3, Limits::default()).unwrap(),
    ));
    has_the_default_timeouts(MultiPaxos::<Register>::new(3, Limits::default()).unwrap());
}

#[test]
fn a_proposers_back_off_doubles_with_each_round_until_it_outlasts_the_slowest_ballot() {
    let paxos = Paxos::new(1, 1, Quorums::majorities(3).unwrap()).unwrap();
    let (mut cluster, proposer) = (Cluster::new(paxos, 0), ProcessId(0));
    cluster.submit(proposer, paxos::Request::Propose(7_u8));
    for least in [50, 100, 200, 400, 800, 1600, 3200, 6400, 6400] {
        cluster.crash(proposer);
        cluster.restart(proposer);
        let state = cluster.state(proposer).unwrap();
        let range = PaxosTimeouts::default().range(state, &paxos::Timer::Campaign);
        assert_eq!(milliseconds(range), (least, 2 * least));
        cluster.expire(proposer, paxos::Timer::Campaign);
    }
    assert!(transmission(1 << 20) < Duration::from_millis(6400));
}
