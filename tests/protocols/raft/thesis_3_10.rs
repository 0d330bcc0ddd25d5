//! Thesis §3.10, leadership transfer: a leader hands over to a server that has its whole log, and nobody waits for a timeout.

use std::num::NonZeroU16;

use quorate::protocol::ProcessId;
use quorate::raft::{Extensions, Limits, Raft, Refusal, Timer};

use super::cluster::{
    Cluster, Durable, Message, ONE, Output, Request, THREE, TWO, command, position, sent, sets,
    told,
};

/// The heartbeats of an election timeout.
const HEARTBEATS: u16 = 3;

/// Servers of which the first leads in term 1, with all extensions.
fn led(servers: usize) -> Cluster {
    let raft = Raft::new(servers, Limits::default()).expect("a sensible number");
    let extensions = Extensions::standard(NonZeroU16::new(HEARTBEATS).expect("some"));
    let raft = raft.with_extensions(extensions);
    let mut cluster = Cluster::of(raft, vec![Durable::default(); servers]);
    cluster.campaign_and_settle(ONE);
    assert!(cluster.leads(ONE));
    cluster
}

/// The reason of the only refusal.
fn refusal(told: &[Output]) -> Refusal {
    match told {
        [Output::Refused { why, .. }] => *why,
        other => panic!("{other:?}"),
    }
}

#[test]
fn whom_the_leader_hands_over_to_leads_the_next_term_at_once() {
    for to in [Some(TWO), Some(THREE), None] {
        let mut cluster = led(3);
        cluster.submit(ONE, Request::Transfer(to));
        cluster.settle();
        assert!(!cluster.leads(ONE));
        let next = cluster.follower(ONE).leader.expect("a leader");
        assert!(to.is_none_or(|to| to == next));
        assert!(cluster.leads(next));
        assert_eq!(cluster.state(next).term, 2);
    }
}

#[test]
fn it_is_told_when_it_has_the_whole_log_and_campaigns_without_asking_before() {
    let mut cluster = led(3);
    cluster.propose(ONE, [command(7)]);
    cluster.submit(ONE, Request::Transfer(Some(TWO)));
    let effects = cluster.deliver(ONE, TWO);
    let acknowledged = sent(&effects);
    assert_eq!(acknowledged.len(), 1);
    let effects = cluster.deliver(TWO, ONE);
    let timeout_now = (TWO, Message::TimeoutNow { term: 1 });
    assert!(sent(&effects).contains(&timeout_now));
    let effects = cluster.receive(ONE, TWO, timeout_now.1);
    let (term, last) = (2, position(1, 2));
    let request = Message::RequestVoteInTransfer { term, last };
    assert_eq!(sent(&effects), [(ONE, request.clone()), (THREE, request)]);
    assert!(sets(&effects, Timer::Election));
}

#[test]
fn proposals_are_refused_meanwhile_and_reads_are_answered() {
    let mut cluster = led(3);
    cluster.submit(ONE, Request::Transfer(Some(TWO)));
    let effects = cluster.propose(ONE, [command(7)]);
    assert_eq!(refusal(&told(&effects)), Refusal::Transferring);
    let effects = cluster.submit(ONE, Request::Transfer(None));
    assert_eq!(refusal(&told(&effects)), Refusal::Transferring);
    cluster.read(ONE, 7);
    cluster.settle_among(&[ONE, THREE]);
    let answered = |output: &Output| matches!(output, Output::Answered { ticket: 7, .. });
    assert!(cluster.outputs_of(ONE).iter().any(answered));
}

#[test]
fn a_leader_that_nobody_takes_over_from_gives_up_after_an_election_timeout() {
    let mut cluster = led(3);
    cluster.submit(ONE, Request::Transfer(Some(TWO)));
    for heartbeat in 1..=HEARTBEATS {
        cluster.settle_among(&[ONE, THREE]);
        cluster.lose_all();
        let effects = cluster.beat(ONE);
        match heartbeat == HEARTBEATS {
            true => assert_eq!(refusal(&told(&effects)), Refusal::NotTransferred),
            false => assert_eq!(told(&effects), []),
        }
    }
    cluster.propose_and_settle(ONE, [command(7)]);
    assert!(cluster.leads(ONE));
    assert_eq!(cluster.applied(TWO), [7]);
}

#[test]
fn the_leader_repeats_itself_when_a_message_is_lost() {
    let mut cluster = led(3);
    cluster.submit(ONE, Request::Transfer(Some(TWO)));
    cluster.round_trip(ONE, TWO);
    cluster.lose_all();
    cluster.beat_and_settle(ONE);
    assert!(cluster.leads(TWO));
}

#[test]
fn there_must_be_somebody_to_hand_over_to() {
    let mut cluster = led(3);
    for to in [ONE, ProcessId(7)] {
        let effects = cluster.submit(ONE, Request::Transfer(Some(to)));
        assert_eq!(refusal(&told(&effects)), Refusal::NotTransferred);
    }
    let effects = cluster.submit(TWO, Request::Transfer(None));
    let leader = Some(ONE);
    assert_eq!(refusal(&told(&effects)), Refusal::NotLeader { leader });
    let mut alone = led(1);
    let effects = alone.submit(ONE, Request::Transfer(None));
    assert_eq!(refusal(&told(&effects)), Refusal::NotTransferred);
    assert!(alone.leads(ONE));
}

#[test]
fn a_late_word_of_an_earlier_leader_changes_nothing() {
    let mut cluster = led(3);
    cluster.submit(ONE, Request::Transfer(Some(TWO)));
    cluster.settle();
    assert!(cluster.leads(TWO));
    let effects = cluster.receive(ONE, THREE, Message::TimeoutNow { term: 1 });
    assert_eq!(sent(&effects), []);
    cluster.receive(ONE, TWO, Message::TimeoutNow { term: 1 });
    assert!(cluster.leads(TWO));
    assert_eq!(cluster.follower(THREE).leader, Some(TWO));
}
