//! Raft and Multi-Paxos on a link that keeps its order, but takes many heartbeats for a message.

use std::num::NonZeroU16;

use quorate::cluster::{Cluster, Envelope};
use quorate::multi_paxos::{self, MultiPaxos};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{self, Extensions, Raft};
use quorate::replicated_log::{Limits, Proposal, Register, Request, Timer};

const LEADER: ProcessId = ProcessId(0);
const SLOW: ProcessId = ProcessId(2);
const COMMANDS: u8 = 12;

trait Log: Protocol<Timer = Timer, Request = Request<Register>> + Sized {
    /// Three servers with CheckQuorum, and a window of four messages.
    fn cluster() -> Cluster<Self>;
    fn is_chunk(message: &Self::Message) -> bool;
    fn keep_alive(message: &Self::Message) -> Option<Self::Message>;
    fn leader(state: &Self::State, me: ProcessId) -> Option<ProcessId>;
    fn applied(state: &Self::State) -> usize;
}

fn limits() -> Limits {
    Limits {
        in_flight_messages_max: 4,
        tail_bytes_max: 0,
        ..Limits::default()
    }
}

const HEARTBEATS: NonZeroU16 = NonZeroU16::new(3).unwrap();

impl Log for Raft<Register> {
    fn cluster() -> Cluster<Self> {
        let raft = Self::new(3, limits()).unwrap();
        Cluster::new(raft.with_extensions(Extensions::standard(HEARTBEATS)), 0)
    }
    fn is_chunk(message: &Self::Message) -> bool {
        matches!(message, raft::Message::InstallSnapshot { .. })
    }
    fn keep_alive(message: &Self::Message) -> Option<Self::Message> {
        message.keep_alive()
    }
    fn leader(state: &Self::State, me: ProcessId) -> Option<ProcessId> {
        state.leader(me)
    }
    fn applied(state: &Self::State) -> usize {
        state.applied.machine.0.len()
    }
}

impl Log for MultiPaxos<Register> {
    fn cluster() -> Cluster<Self> {
        let paxos = Self::new(3, limits()).unwrap();
        let extensions = multi_paxos::Extensions {
            check_quorum: Some(HEARTBEATS),
            ..Default::default()
        };
        Cluster::new(paxos.with_extensions(extensions), 0)
    }
    fn is_chunk(message: &Self::Message) -> bool {
        matches!(message, multi_paxos::Message::Install { .. })
    }
    fn keep_alive(message: &Self::Message) -> Option<Self::Message> {
        message.keep_alive()
    }
    fn leader(state: &Self::State, me: ProcessId) -> Option<ProcessId> {
        state.leader(me)
    }
    fn applied(state: &Self::State) -> usize {
        state.applied.machine.0.len()
    }
}

fn led<P: Log>() -> Cluster<P> {
    let mut cluster = P::cluster();
    cluster.expire(LEADER, Timer::Election);
    cluster.settle();
    cluster
}

fn propose<P: Log>(cluster: &mut Cluster<P>, command: u8) {
    let origin = None;
    let proposal = Proposal::Command { origin, command };
    cluster.submit(LEADER, Request::Propose(vec![proposal]));
}

/// Takes the oldest message on one of the two links between the leader and the slow server.
fn take_next<P: Log>(cluster: &mut Cluster<P>, to: ProcessId) -> Option<Envelope<P::Message>> {
    let is_next = |it: &Envelope<_>| it.to == to && (to == SLOW || it.from == SLOW);
    let place = cluster.in_flight.iter().position(is_next)?;
    cluster.in_flight.remove(place)
}

/// Sends the slow server a snapshot amid heartbeats, and loses the chunk with this number on the link.
/// Returns the number of chunks that the link has carried.
fn chunks_sent<P: Log>(seed: u64, lost: Option<usize>) -> usize {
    let (mut cluster, mut rng) = (led::<P>(), fastrand::Rng::with_seed(seed));
    cluster.crash(SLOW);
    for command in 0..COMMANDS {
        propose(&mut cluster, command);
        cluster.settle();
    }
    cluster.submit(LEADER, Request::Compact);
    cluster.restart(SLOW);
    let mut chunks = 0;
    for _ in 0..100_000 {
        match rng.u8(..8) {
            0 => cluster.expire(LEADER, Timer::Heartbeat),
            1..=3 => take_next(&mut cluster, LEADER)
                .into_iter()
                .for_each(|it| cluster.deliver(it)),
            _ => match cluster.in_flight.iter().find(|it| it.to == SLOW) {
                // A chunk takes about five heartbeats.
                Some(next) if P::is_chunk(&next.message) && rng.u8(..20) > 0 => {}
                Some(_) => {
                    let next = take_next(&mut cluster, SLOW).unwrap();
                    let is_chunk = P::is_chunk(&next.message);
                    chunks += usize::from(is_chunk);
                    if !is_chunk || Some(chunks) != lost {
                        cluster.deliver(next);
                    }
                }
                None => {}
            },
        }
        while let Some(place) =
            (cluster.in_flight.iter()).position(|it| it.to != SLOW && it.from != SLOW)
        {
            let fast = cluster.in_flight.remove(place).unwrap();
            cluster.deliver(fast);
        }
        if P::applied(cluster.state(SLOW).unwrap()) == usize::from(COMMANDS) {
            return chunks
                + cluster
                    .in_flight
                    .iter()
                    .filter(|it| P::is_chunk(&it.message))
                    .count();
        }
    }
    panic!("the snapshot has not arrived with seed {seed}");
}

#[test]
fn a_chunk_that_is_only_slow_is_sent_once() {
    // The sessions have a chunk of their own.
    let chunks = usize::from(COMMANDS) + 1;
    for seed in 0..10 {
        assert_eq!(chunks_sent::<Raft<_>>(seed, None), chunks);
        assert_eq!(chunks_sent::<MultiPaxos<_>>(seed, None), chunks);
    }
}

#[test]
fn a_lost_chunk_costs_at_most_one_window() {
    let chunks = usize::from(COMMANDS) + 1;
    for lost in 1..=chunks {
        let allowed = chunks + 1..=chunks + limits().in_flight_messages_max;
        assert!(allowed.contains(&chunks_sent::<Raft<_>>(0, Some(lost))));
        assert!(allowed.contains(&chunks_sent::<MultiPaxos<_>>(0, Some(lost))));
    }
}

/// Whether a leader with one follower stays in office while an entry takes ten heartbeats to arrive.
fn outlasts_a_slow_entry<P: Log>(reports_progress: bool) -> bool {
    let mut cluster = led::<P>();
    cluster.crash(ProcessId(1));
    propose(&mut cluster, 7);
    let entry = take_next(&mut cluster, SLOW).unwrap();
    for _ in 0..10 {
        if reports_progress {
            let message = P::keep_alive(&entry.message).unwrap();
            cluster.deliver(Envelope { message, ..entry });
        }
        take_next(&mut cluster, LEADER)
            .into_iter()
            .for_each(|it| cluster.deliver(it));
        cluster.expire(LEADER, Timer::Heartbeat);
        assert_eq!(P::applied(cluster.state(LEADER).unwrap()), 0);
        if P::leader(cluster.state(LEADER).unwrap(), LEADER).is_none() {
            return false;
        }
    }
    cluster.deliver(entry);
    cluster.settle();
    P::applied(cluster.state(SLOW).unwrap()) == 1
}

#[test]
fn keep_alives_keep_a_leader_in_office_and_acknowledge_nothing() {
    for reports_progress in [true, false] {
        assert_eq!(
            outlasts_a_slow_entry::<Raft<_>>(reports_progress),
            reports_progress
        );
        assert_eq!(
            outlasts_a_slow_entry::<MultiPaxos<_>>(reports_progress),
            reports_progress
        );
    }
}
