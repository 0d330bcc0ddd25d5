//! Multi-Paxos in situations that need more ballots or slots than its model has.

use quorate::cluster::{Cluster, Envelope};
use quorate::multi_paxos::{Extensions, Message, MultiPaxos, Output, Role};
use quorate::protocol::{DiskState, ProcessId};
use quorate::replicated_log::Output::{Malformed, Refused};
use quorate::replicated_log::{
    Chunk, ClientId, ENTRY_BYTES, Limits, Origin, Proposal, Refusal, Register, Request, Timer,
};
use quorate_protocol_tests::addressed;

use crate::setters::LimitsSetters;

type Servers = Cluster<MultiPaxos<Register>>;

const A: ProcessId = ProcessId(0);
const B: ProcessId = ProcessId(1);
const C: ProcessId = ProcessId(2);

fn servers(limits: Limits) -> Servers {
    Cluster::new(MultiPaxos::new(3, limits).unwrap(), 0)
}

/// Delivers the messages between two servers, and loses all others.
fn settle_between(cluster: &mut Servers, pair: [ProcessId; 2]) {
    loop {
        (cluster.in_flight).retain(|it| pair.contains(&it.from) && pair.contains(&it.to));
        if !cluster.deliver_next() {
            return;
        }
    }
}

fn elect(cluster: &mut Servers, [leader, voter]: [ProcessId; 2]) {
    cluster.expire(leader, Timer::Election);
    settle_between(cluster, [leader, voter]);
    assert!(matches!(
        cluster.state(leader).unwrap().role,
        Role::Leader(_)
    ));
}

fn propose(cluster: &mut Servers, leader: ProcessId, origin: Option<Origin>, command: u8) {
    let proposal = Proposal::Command { origin, command };
    cluster.submit(leader, Request::Propose(vec![proposal]));
}

fn refusal(cluster: &mut Servers) -> Option<Refusal> {
    match cluster.outputs.pop() {
        Some((A, Output::Common(Refused { why, .. }))) => Some(why),
        _ => None,
    }
}

fn ballots(cluster: &Servers, server: ProcessId) -> Vec<u64> {
    (cluster.disk(server).log.votes())
        .map(|(_, ballot, _)| ballot)
        .collect()
}

#[test]
fn an_old_proposal_that_is_chosen_after_a_newer_one_of_its_session_is_skipped() {
    let (mut cluster, client) = (servers(Limits::default()), ClientId([1; 16]));
    let origin = |sequence| {
        Some(Origin {
            client,
            session: 1,
            sequence,
        })
    };
    elect(&mut cluster, [A, B]);
    cluster.submit(
        A,
        Request::Propose(vec![Proposal::OpenSession { client, ticket: 0 }]),
    );
    cluster.settle();
    propose(&mut cluster, A, None, 9);
    propose(&mut cluster, A, origin(1), 1);
    cluster.in_flight.clear();

    elect(&mut cluster, [B, C]);
    propose(&mut cluster, B, origin(2), 2);
    cluster.settle();
    assert_eq!(
        ballots(&cluster, A),
        [1, 2, 1],
        "a vote leaves later slots alone"
    );
    let disk = cluster.disk(A);
    let mut folded = Default::default();
    (disk.records().iter()).for_each(|record| DiskState::apply(&mut folded, record));
    assert_eq!(*disk, folded);

    elect(&mut cluster, [C, A]);
    let leader = cluster.state(C).unwrap();
    assert_eq!(
        (leader.commit, &leader.applied.machine),
        (3, &Register(vec![2]))
    );
}

#[test]
fn a_lagging_candidate_fetches_a_snapshot_and_the_later_votes_in_bounded_messages() {
    let mut cluster = servers(Limits::default().with_message_bytes_max(2 * ENTRY_BYTES));
    elect(&mut cluster, [A, B]);
    for command in 1..=12 {
        propose(&mut cluster, A, None, command);
        settle_between(&mut cluster, [A, B]);
        if command == 5 {
            cluster.submit(B, Request::Compact);
        }
    }
    cluster.crash(A);
    cluster.expire(C, Timer::Election);
    let mut sizes = Vec::new();
    while let Some(envelope) = cluster.in_flight.pop_front() {
        if let Message::Promise { votes, .. } = &envelope.message {
            sizes.push(votes.len());
        }
        cluster.deliver(envelope);
    }
    assert_eq!(sizes, [2, 2, 2, 1]);
    let leader = cluster.state(C).unwrap();
    assert_eq!((leader.log.before(), leader.promised), (5, 3));
    assert_eq!(leader.applied.machine, Register((1..=12).collect()));
}

#[test]
fn a_follower_that_restarts_still_acknowledges_the_chosen_slots_of_earlier_ballots() {
    let mut cluster = servers(Limits::default());
    elect(&mut cluster, [A, C]);
    propose(&mut cluster, A, None, 1);
    cluster.settle();
    elect(&mut cluster, [B, C]);
    cluster.crash(C);
    cluster.restart(C);
    propose(&mut cluster, B, None, 2);
    settle_between(&mut cluster, [B, C]);
    assert_eq!(ballots(&cluster, C), [1, 2]);
    assert_eq!(cluster.state(B).unwrap().commit, 2);
}

#[test]
fn a_leader_bounds_its_messages_in_flight_and_its_uncommitted_slots() {
    let mut cluster = servers(
        Limits::default()
            .with_in_flight_messages_max(2)
            .with_uncommitted_max(5),
    );
    elect(&mut cluster, [A, B]);
    (1..=9).for_each(|command| propose(&mut cluster, A, None, command));
    assert_eq!(cluster.in_flight.iter().filter(|it| it.to == B).count(), 2);
    cluster.settle();
    assert_eq!(
        cluster.state(B).unwrap().applied.machine,
        Register((1..=5).collect())
    );
}

#[test]
fn a_deposed_leader_refuses_its_pending_reads() {
    let mut cluster = servers(Limits::default());
    elect(&mut cluster, [A, B]);
    let request = Request::Read(vec![(7, ())]);
    cluster.submit(A, request.clone());
    cluster.in_flight.clear();
    elect(&mut cluster, [B, A]);
    let why = Refusal::NotLeader { leader: None };
    assert!(
        cluster
            .outputs
            .contains(&(A, Output::Common(Refused { request, why })))
    );
}

#[test]
fn while_phase_1_makes_progress_every_server_is_reminded_of_it_and_grants_no_pre_vote() {
    let limits = Limits::default().with_message_bytes_max(ENTRY_BYTES);
    let mut cluster = Cluster::new(
        MultiPaxos::new(3, limits)
            .unwrap()
            .with_extensions(pre_vote()),
        0,
    );
    elect(&mut cluster, [A, B]);
    (1..=3).for_each(|command| propose(&mut cluster, A, None, command));
    cluster.in_flight.clear();
    cluster.crash(A);
    cluster.restart(A);
    // A is the better candidate, but its requests are lost.
    (0..2).for_each(|_| cluster.expire(A, Timer::Election));
    cluster.in_flight.clear();

    // C learns of ballot 1, and then fetches the votes of A. B receives nothing.
    cluster.expire(C, Timer::Election);
    settle_between(&mut cluster, [A, C]);
    cluster.expire(C, Timer::Election);
    let mut prepares = 0;
    while !matches!(&cluster.state(C).unwrap().role, Role::Candidate(it) if it.adopted.last() == 2)
    {
        let envelope = cluster.in_flight.pop_front().unwrap();
        match (envelope.to, &envelope.message) {
            (B, Message::Prepare { .. }) => prepares += 1,
            (B, _) => {}
            _ => cluster.deliver(envelope),
        }
    }
    assert_eq!(prepares, 2);

    let ballot = cluster.state(C).unwrap().promised;
    for to in [A, C] {
        cluster.in_flight.clear();
        let held = Default::default();
        let message = Message::RequestPreVoteHolding { ballot, held };
        cluster.deliver(addressed(B, to, message));
        assert!(cluster.in_flight.is_empty(), "{to:?}");
    }
}

fn pre_vote() -> Extensions {
    Extensions {
        pre_vote: true,
        ..Extensions::default()
    }
}

/// Delivers all messages. Returns the number of values that they have carried.
fn values_sent(cluster: &mut Servers) -> usize {
    let mut values = 0;
    while let Some(Envelope { from, to, message }) = cluster.in_flight.pop_front() {
        if let Message::Promise { votes: sent, .. } | Message::Accept { entries: sent, .. } =
            &message
        {
            values += sent.len();
        }
        cluster.deliver(Envelope { from, to, message });
    }
    values
}

#[test]
fn after_a_restart_of_all_servers_no_value_is_sent_again() {
    let mut cluster = servers(Limits::default());
    elect(&mut cluster, [A, B]);
    (1..=5).for_each(|command| propose(&mut cluster, A, None, command));
    cluster.expire(A, Timer::Heartbeat);
    cluster.settle();
    [A, B, C].into_iter().for_each(|it| cluster.crash(it));
    [A, B].into_iter().for_each(|it| cluster.restart(it));
    cluster.expire(B, Timer::Election);
    cluster.in_flight.retain(|it| it.to == A);
    let mut values = values_sent(&mut cluster);
    // The third server returns after the election.
    cluster.restart(C);
    cluster.expire(B, Timer::Heartbeat);
    values += values_sent(&mut cluster);
    assert_eq!(values, 0);
    for server in [A, B, C] {
        assert_eq!(cluster.state(server).unwrap().commit, 5);
    }
}

#[test]
fn a_server_that_lacks_a_snapshot_leads_only_after_a_better_one_has_failed() {
    let mut cluster = Cluster::new(
        MultiPaxos::new(3, Limits::default())
            .unwrap()
            .with_extensions(pre_vote()),
        0,
    );
    elect(&mut cluster, [A, C]);
    propose(&mut cluster, A, None, 1);
    cluster.in_flight.retain(|it| it.to != C);
    settle_between(&mut cluster, [A, B]);
    cluster.expire(A, Timer::Heartbeat);
    settle_between(&mut cluster, [A, B]);
    cluster.submit(B, Request::Compact);
    cluster.crash(A);
    cluster.expire(B, Timer::Silence);
    // The requests of B are lost, so its second timeout ends a failed campaign.
    for _ in 0..2 {
        cluster.expire(C, Timer::Election);
        cluster.settle();
        assert!(matches!(
            cluster.state(C).unwrap().role,
            Role::PreCandidate(_)
        ));
        cluster.expire(B, Timer::Election);
        cluster.in_flight.clear();
    }
    elect(&mut cluster, [C, B]);
    assert_eq!(cluster.state(C).unwrap().applied.machine, Register(vec![1]));
}

#[test]
fn a_leader_refuses_proposals_until_the_target_of_a_transfer_has_caught_up_and_leads() {
    let paxos = MultiPaxos::new(3, Limits::default())
        .unwrap()
        .with_extensions(Extensions {
            transfer: 2.try_into().ok(),
            ..pre_vote()
        });
    let mut cluster = Cluster::new(paxos, 0);
    elect(&mut cluster, [A, B]);
    propose(&mut cluster, A, None, 1);
    settle_between(&mut cluster, [A, B]);
    // The first attempt reaches nobody.
    cluster.submit(A, Request::Transfer(Some(C)));
    propose(&mut cluster, A, None, 2);
    assert_eq!(refusal(&mut cluster), Some(Refusal::Transferring));
    cluster.submit(A, Request::Transfer(Some(B)));
    assert_eq!(refusal(&mut cluster), Some(Refusal::Transferring));
    (0..2).for_each(|_| cluster.expire(A, Timer::Heartbeat));
    assert_eq!(refusal(&mut cluster), Some(Refusal::NotTransferred));
    cluster.submit(A, Request::Transfer(Some(ProcessId(3))));
    assert_eq!(refusal(&mut cluster), Some(Refusal::NotTransferred));
    cluster.in_flight.clear();

    cluster.submit(A, Request::Transfer(Some(C)));
    assert_eq!(values_sent(&mut cluster), 1);
    for server in [A, B, C] {
        let state = cluster.state(server).unwrap();
        assert_eq!((state.leader(server), state.commit), (Some(C), 1));
    }
}

#[test]
fn a_leader_refuses_proposals_and_reads_beyond_its_limits_until_it_has_served_the_others() {
    let mut cluster = servers(Limits::default().with_uncommitted_max(1).with_reads_max(1));
    elect(&mut cluster, [A, B]);
    for _ in 0..2 {
        for expected in [None, Some(Refusal::Full)] {
            propose(&mut cluster, A, None, 1);
            assert_eq!(refusal(&mut cluster), expected);
            cluster.submit(A, Request::Read(vec![(0, ())]));
            assert_eq!(refusal(&mut cluster), expected);
        }
        cluster.settle();
    }
    assert_eq!(cluster.state(A).unwrap().commit, 2);
}

#[test]
fn a_malformed_snapshot_is_reported_and_downloaded_again() {
    let mut cluster = servers(Limits::default().with_tail_bytes_max(0));
    elect(&mut cluster, [A, B]);
    propose(&mut cluster, A, None, 1);
    settle_between(&mut cluster, [A, B]);
    cluster.submit(A, Request::Compact);
    cluster.expire(A, Timer::Heartbeat);
    let mut deliveries = 0..100;
    while !matches!(
        cluster.outputs.last(),
        Some((C, Output::Common(Malformed { .. })))
    ) {
        for envelope in &mut cluster.in_flight {
            if let Message::Install { part, .. } = &mut envelope.message {
                part.chunk = Chunk::Machine(9);
            }
        }
        assert!(deliveries.next().is_some() && cluster.deliver_next());
        assert_eq!(cluster.state(C).unwrap().commit, 0);
    }
    cluster.expire(A, Timer::Heartbeat);
    cluster.settle();
    assert_eq!(cluster.state(C).unwrap().applied.machine, Register(vec![1]));
}

#[test]
fn after_a_restart_neither_a_candidate_nor_a_follower_downloads_a_snapshot_of_its_own_votes() {
    for pair in [[A, B], [B, A]] {
        let paxos = MultiPaxos::new(3, Limits::default()).unwrap();
        let mut cluster = Cluster::new(paxos.deployed(&Default::default()), 0);
        elect(&mut cluster, [A, B]);
        (1..=3).for_each(|command| propose(&mut cluster, A, None, command));
        cluster.settle();
        cluster.submit(A, Request::Compact);
        cluster.settle();
        for server in pair {
            cluster.crash(server);
            cluster.restart(server);
        }
        assert_eq!(
            (
                cluster.state(A).unwrap().commit,
                cluster.state(B).unwrap().commit
            ),
            (3, 0)
        );
        elect(&mut cluster, pair);
        let restarted = cluster.state(B).unwrap();
        assert_eq!(restarted.applied.machine.0, [1, 2, 3]);
        assert!(restarted.snapshot.is_none());
    }
}
