//! The durations of timers, as functions of the settings and the state.

use std::time::Duration;

use quorate::atomic_commit::TransactionId;
use quorate::cluster::Cluster;
use quorate::ledger::{self, Ledger};
use quorate::multi_paxos::MultiPaxos;
use quorate::paxos::{self, Paxos, Quorums};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{Limits, Raft, Register, Timer};
use quorate::replication::log_based::{self, LogBased};
use quorate::three_phase_commit::{self, ThreePhaseCommit};
use quorate::timing::{Durations, LogTimeouts, PaxosTimeouts, Timeouts, transmission};
use quorate::two_phase_commit::{self, TwoPhaseCommit};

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

/// A `Deployment` would otherwise give each of these timers 100 ms.
#[test]
fn the_commit_protocols_default_to_the_timeouts_of_the_nodes() {
    fn default_of<P: Protocol>(protocol: &P, timer: &P::Timer) -> (u128, u128) {
        let state = protocol.initial(ProcessId(0));
        milliseconds(protocol.default_timeout(&state, timer).unwrap())
    }
    let (transaction, process) = (TransactionId::default(), ProcessId(1));
    let two = TwoPhaseCommit::new(1).unwrap();
    let deadline = two_phase_commit::Timer::Deadline(transaction);
    assert_eq!(default_of(&two, &deadline), (4000, 4000));

    let three = ThreePhaseCommit::new(1).unwrap();
    let suspect = three_phase_commit::Timer::Suspect {
        transaction,
        process,
    };
    assert_eq!(default_of(&three, &suspect), (5000, 5000));
    let suspect = ledger::Timer::Commitment(suspect);
    assert_eq!(default_of(&Ledger::new(three), &suspect), (5000, 5000));
}

#[test]
fn protocols_on_paxos_and_raft_default_to_random_timeouts() {
    let paxos = Paxos::<u8>::new(1, 1, Quorums::majorities(3).unwrap()).unwrap();
    let range = paxos.default_timeout(&paxos.initial(ProcessId(0)), &paxos::Timer::Campaign);
    assert_eq!(milliseconds(range.unwrap()), (50, 100));

    let configuration = log_based::Configuration {
        processes: 3,
        reads: log_based::Reads::Newest,
        entries_max: 10,
    };
    let registers = LogBased::<char, u8>::new(configuration).unwrap();
    let election = log_based::Timer::Raft(Timer::Election);
    let range = registers.default_timeout(&registers.initial(ProcessId(0)), &election);
    let (least, most) = milliseconds(range.unwrap());
    assert!(least < most);
}
