//! The values that a leader of Multi-Paxos resends, so that its followers can compare them.

use std::hash::{Hash, Hasher};

use itertools::iproduct;
use quorate::cluster::Cluster;
use quorate::multi_paxos::{Message, MultiPaxos};
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Alarm, Limits, Proposal, Request, StateMachine, Timer, is_probe};
use serde::{Deserialize, Serialize};

use super::{A, B, C, exchange, restart_and_elect, settle};

/// Like a hash set, this has several encodings of one value.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
struct Command {
    spelling: u8,
    id: u8,
    bytes: usize,
}

impl PartialEq for Command {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Ord for Command {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.id, self.bytes).cmp(&(other.id, other.bytes))
    }
}

impl PartialOrd for Command {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Command {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.id.hash(state);
    }
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Machine;

impl StateMachine for Machine {
    type Command = Command;
    type Query = ();
    type Reply = ();
    type Chunk = ();

    fn apply(&mut self, _: &Command) {}

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<()> {
        Vec::new()
    }

    fn restore(_: &[()]) -> Option<Self> {
        Some(Self)
    }

    fn size(command: &Command) -> usize {
        command.bytes
    }
}

type Servers = Cluster<MultiPaxos<Machine>>;

const SMALL: usize = 100;
const MEDIUM: usize = 60_000;
const LARGE: usize = 1 << 20;

fn write(cluster: &mut Servers, among: &[ProcessId], spelling: u8, id: u8, bytes: usize) {
    let command = Command {
        spelling,
        id,
        bytes,
    };
    let origin = None;
    let proposal = Proposal::Command { origin, command };
    cluster.submit(among[0], Request::Propose(vec![proposal]));
    settle(cluster, among);
}

/// A leads, and all servers have one command.
fn common_history(spelling: u8, bytes: usize) -> Servers {
    let protocol = MultiPaxos::new(3, Limits::default()).unwrap();
    let mut cluster = Cluster::new(protocol.deployed(&Default::default()), 0);
    restart_and_elect(&mut cluster, &[A, B, C]);
    write(&mut cluster, &[A, B, C], spelling, 0, bytes);
    cluster
}

fn alarm(cluster: &Servers, server: ProcessId) -> Option<Alarm> {
    cluster.state(server).unwrap().alarm
}

/// Delivers all messages, except to `absent`. Returns the number of resent values.
fn count_resent(cluster: &mut Servers, absent: Option<ProcessId>) -> usize {
    let mut count = 0;
    while let Some(envelope) = cluster.in_flight.pop_front() {
        match &envelope.message {
            Message::Fingerprint { .. } => panic!("a fingerprint was sent"),
            Message::Accept { after, entries, .. } if is_probe(*after) => count += entries.len(),
            _ => {}
        }
        if Some(envelope.to) != absent {
            cluster.deliver(envelope);
        }
    }
    count
}

#[test]
fn an_equal_value_with_another_encoding_raises_no_alarm_and_a_large_one_is_resent_only_once() {
    for (bytes, expected) in [(SMALL, 10), (MEDIUM, 1), (LARGE, 1)] {
        let [mut first, mut second] = [1, 2].map(|spelling| common_history(spelling, bytes));
        let mut resent = 0;
        for _ in 0..10 {
            first.expire(A, Timer::Heartbeat);
            while let Some(envelope) = first.in_flight.pop_front() {
                if envelope.to == B {
                    resent += usize::from(envelope.message.resent_value().is_some());
                    second.deliver(envelope);
                    second.in_flight.drain(..).for_each(|it| first.deliver(it));
                }
            }
        }
        assert_eq!((alarm(&second, B), resent), (None, expected), "{bytes}");
    }
}

#[test]
fn a_fingerprint_of_an_earlier_release_is_decoded_and_ignored() {
    let mut cluster = common_history(0, SMALL);
    cluster.expire(A, Timer::Heartbeat);
    let mut envelope = cluster.in_flight.pop_front().unwrap();
    cluster.in_flight.clear();
    // The variant, the ballot, the slot and the hash.
    envelope.message = quorate::codec::decode(&[18, 1, 1, 7]).unwrap();
    assert!(matches!(envelope.message, Message::Fingerprint { .. }));
    let before = cluster.state(B).unwrap().clone();
    cluster.deliver(envelope);
    assert!(*cluster.state(B).unwrap() == before && cluster.in_flight.is_empty());
}

#[test]
fn a_server_that_returns_to_another_history_stops_whatever_the_size_of_the_values() {
    for (bytes, own, others) in iproduct!([SMALL, MEDIUM, LARGE], 1..=3, 1..=3) {
        let [mut first, mut second] = [(); 2].map(|()| common_history(0, bytes));
        (0..own).for_each(|id| write(&mut first, &[A, B], 0, 100 + id, bytes));
        restart_and_elect(&mut second, &[B, C]);
        (0..others).for_each(|id| write(&mut second, &[B, C], 0, 200 + id, bytes));
        let last = first.disk(A).log.last();
        second.expire(B, Timer::Heartbeat);
        exchange((&mut second, B), (&mut first, A));
        let index = 1 + u64::from(own.min(others));
        let case = format!("{own} and {others} values of {bytes} bytes");
        assert_eq!(
            alarm(&first, A),
            Some(Alarm::Contradicted { index }),
            "{case}"
        );
        assert_eq!(first.disk(A).log.last(), last, "{case}");
    }
}

#[test]
fn a_heartbeat_reveals_a_conflict_to_a_follower_whose_acknowledgements_are_unchanged() {
    for bytes in [SMALL, MEDIUM, LARGE] {
        let [mut first, mut second] = [(); 2].map(|()| common_history(0, bytes));
        write(&mut first, &[A, B, C], 0, 100, bytes);
        write(&mut second, &[A, B, C], 0, 200, bytes);
        first.expire(A, Timer::Heartbeat);
        exchange((&mut first, A), (&mut second, B));
        assert_eq!(alarm(&second, B), Some(Alarm::Contradicted { index: 2 }));
    }
}

#[test]
fn a_requested_value_that_is_lost_is_sent_again() {
    let [mut first, mut second] = [(); 2].map(|()| common_history(0, LARGE));
    write(&mut first, &[A, B, C], 0, 100, LARGE);
    write(&mut second, &[A, B, C], 0, 200, LARGE);
    first.expire(A, Timer::Heartbeat);
    while let Some(envelope) = first.in_flight.pop_front() {
        if envelope.to == B && envelope.message.resent_value().is_none() {
            second.deliver(envelope);
            second.in_flight.drain(..).for_each(|it| first.deliver(it));
        }
    }
    assert_eq!(alarm(&second, B), None);

    first.expire(A, Timer::Heartbeat);
    exchange((&mut first, A), (&mut second, B));
    assert_eq!(alarm(&second, B), Some(Alarm::Contradicted { index: 2 }));
}

#[test]
fn a_follower_that_treats_a_hash_as_a_gap_is_not_sent_the_value() {
    let mut cluster = common_history(0, LARGE);
    cluster.expire(A, Timer::Heartbeat);
    let mut reply = cluster.in_flight.pop_front().unwrap();
    let Message::Accept { ballot, after, .. } = reply.message else {
        panic!("no hash was sent");
    };
    assert!(is_probe(after));
    // This is how 0.3.0 responds.
    (reply.from, reply.to) = (reply.to, reply.from);
    reply.message = Message::Missing {
        ballot,
        after,
        through: 1,
        round: 0,
    };
    cluster.deliver(reply);
    assert_eq!(count_resent(&mut cluster, None), 0);
}

#[test]
fn heartbeats_resend_only_small_values() {
    for (bytes, expected) in [(128, 2), (129, 0)] {
        let mut cluster = common_history(0, bytes);
        cluster.expire(A, Timer::Heartbeat);
        assert_eq!(count_resent(&mut cluster, None), expected, "{bytes} bytes");
    }
}

#[test]
fn a_server_that_the_other_history_needs_for_its_quorum_stops_whatever_the_size_of_the_values() {
    for (bytes, own, others) in iproduct!([SMALL, MEDIUM, LARGE], 1..=3, 1..=3) {
        let [mut first, mut second] = [(); 2].map(|()| common_history(0, bytes));
        (0..own).for_each(|id| write(&mut first, &[A, B], 0, 100 + id, bytes));
        restart_and_elect(&mut second, &[B, C]);
        (0..others).for_each(|id| write(&mut second, &[B, C], 0, 200 + id, bytes));
        // C is gone, and both other servers look for a new leader.
        while first.timers(A).contains(&Timer::Heartbeat) {
            first.expire(A, Timer::Heartbeat);
        }
        while second.timers(B).contains(&Timer::Heartbeat) {
            second.expire(B, Timer::Heartbeat);
        }
        first.expire(A, Timer::Election);
        first.expire(A, Timer::Election);
        first.in_flight.clear();
        second.in_flight.clear();
        second.expire(B, Timer::Election);
        exchange((&mut second, B), (&mut first, A));
        let is_contradicted = matches!(alarm(&first, A), Some(Alarm::Contradicted { .. }));
        assert!(
            is_contradicted,
            "{own} and {others} values of {bytes} bytes"
        );
    }
}

#[test]
fn a_failover_does_not_wait_for_a_large_value_to_be_resent() {
    for (bytes, is_resent) in [(MEDIUM, true), (LARGE, false)] {
        let mut cluster = common_history(0, bytes);
        cluster.expire(C, Timer::Silence);
        cluster.expire(B, Timer::Election);
        let mut resent = count_resent(&mut cluster, Some(A));
        cluster.expire(B, Timer::Heartbeat);
        resent += count_resent(&mut cluster, Some(A));
        assert_eq!(resent > 0, is_resent, "{bytes} bytes");
    }
}
