//! Thesis §6.2, check quorum: a leader that no quorum answers steps down.

use std::num::NonZeroU16;

use quorate::raft::{Extensions, Limits, Raft, Refusal, Timer};

use super::cluster::{Cluster, Durable, Message, ONE, Output, THREE, TWO, position, sent, told};

/// The heartbeats of an election timeout.
const HEARTBEATS: usize = 3;

/// Servers of which the first leads in term 1, and steps down when no quorum answers.
fn led(servers: usize) -> Cluster {
    let raft = Raft::new(servers, Limits::default()).expect("a sensible number");
    let heartbeats = u16::try_from(HEARTBEATS).ok().and_then(NonZeroU16::new);
    let extensions = Extensions {
        check_quorum: heartbeats,
        ..Extensions::default()
    };
    let raft = raft.with_extensions(extensions);
    let mut cluster = Cluster::of(raft, vec![Durable::default(); servers]);
    cluster.elect_and_settle(ONE);
    cluster
}

#[test]
fn a_leader_that_nobody_answers_steps_down_after_an_election_timeout() {
    let mut cluster = led(3);
    cluster.beat(ONE);
    for _ in 1..HEARTBEATS {
        cluster.lose_all();
        cluster.beat(ONE);
        assert!(cluster.leads(ONE));
    }
    cluster.lose_all();
    cluster.read(ONE, 7);
    cluster.lose_all();
    let effects = cluster.beat(ONE);
    assert_eq!(cluster.follower(ONE).leader, None);
    assert_eq!(cluster.state(ONE).term, 1);
    assert_eq!(
        sent(&effects),
        [],
        "no heartbeat keeps others from campaigning"
    );
    let refused = told(&effects);
    let [Output::Refused { why, .. }] = &refused[..] else {
        panic!("{refused:?}");
    };
    assert_eq!(*why, Refusal::NotLeader { leader: None });
    assert!(cluster.timers(ONE).contains(&Timer::Election));
}

#[test]
fn a_leader_that_a_quorum_answers_leads_on_whoever_is_silent() {
    let mut cluster = led(5);
    for _ in 0..3 * HEARTBEATS {
        cluster.beat(ONE);
        cluster.settle_among(&[ONE, TWO, THREE]);
        cluster.lose_all();
    }
    assert!(cluster.leads(ONE));
    for _ in 0..=HEARTBEATS {
        cluster.beat(ONE);
        cluster.settle_among(&[ONE, TWO]);
        cluster.lose_all();
    }
    assert!(!cluster.leads(ONE), "two of five are no quorum");
}

#[test]
fn an_answer_now_and_then_is_enough() {
    let mut cluster = led(3);
    for heartbeat in 0..5 * HEARTBEATS {
        cluster.beat(ONE);
        match heartbeat % HEARTBEATS {
            0 => cluster.settle(),
            _ => cluster.lose_all(),
        }
    }
    assert!(cluster.leads(ONE));
}

#[test]
fn an_answer_of_an_earlier_term_says_nothing_of_this_one() {
    let mut cluster = led(3);
    while cluster.leads(ONE) {
        cluster.beat(ONE);
        cluster.lose_all();
    }
    cluster.elect(ONE);
    cluster.lose_all();
    for _ in 0..HEARTBEATS {
        let (term, matched, round) = (1, 1, 0);
        cluster.receive(
            TWO,
            ONE,
            Message::Appended {
                term,
                matched,
                round,
            },
        );
        cluster.beat(ONE);
        cluster.lose_all();
    }
    assert!(!cluster.leads(ONE));
}

#[test]
fn a_lone_server_leads_on() {
    let mut cluster = led(1);
    for _ in 0..3 * HEARTBEATS {
        cluster.beat(ONE);
    }
    assert!(cluster.leads(ONE));
}

#[test]
fn who_has_stepped_down_votes_for_another_and_does_not_lead_the_term_again() {
    let mut cluster = led(3);
    while cluster.leads(ONE) {
        cluster.beat(ONE);
        cluster.lose_all();
    }
    let (term, granted) = (1, true);
    cluster.receive(TWO, ONE, Message::Vote { term, granted });
    cluster.receive(THREE, ONE, Message::Vote { term, granted });
    assert!(!cluster.leads(ONE));
    let last = position(1, 1);
    let effects = cluster.receive(TWO, ONE, Message::RequestVote { term: 2, last });
    let (term, granted) = (2, true);
    assert_eq!(sent(&effects), [(TWO, Message::Vote { term, granted })]);
}

#[test]
fn responses_in_different_heartbeat_intervals_add_up_to_a_quorum() {
    let mut cluster = led(5);
    for follower in [TWO, THREE].repeat(2 * HEARTBEATS) {
        cluster.beat(ONE);
        cluster.settle_among(&[ONE, follower]);
        cluster.lose_all();
        assert!(cluster.leads(ONE));
    }
}
