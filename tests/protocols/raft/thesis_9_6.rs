//! Thesis §9.6 and §4.2.3, pre-vote: nobody replaces a leader that a quorum hears.

use quorate::raft::{Extensions, Limits, Raft, Timer};

use super::cluster::{
    Cluster, Durable, Message, ONE, Record, THREE, TWO, disk, forced, position, sent, sets,
};

/// Servers on these disks, with pre-vote.
fn on(disks: Vec<Durable>) -> Cluster {
    let raft = Raft::new(disks.len(), Limits::default()).expect("a sensible number");
    let extensions = Extensions {
        pre_vote: true,
        ignores_candidates: true,
        ..Extensions::default()
    };
    Cluster::of(raft.with_extensions(extensions), disks)
}

/// Servers of which the first leads in term 1, and everybody knows.
fn led(servers: usize) -> Cluster {
    let mut cluster = on(vec![Durable::default(); servers]);
    cluster.campaign_and_settle(ONE);
    assert!(cluster.leads(ONE));
    assert_eq!(cluster.state(ONE).term, 1);
    cluster
}

fn pre_vote(term: u64, granted: bool) -> Message {
    Message::PreVote { term, granted }
}

#[test]
fn a_server_that_hears_nothing_asks_before_it_campaigns_and_writes_nothing() {
    let mut cluster = on(vec![disk(4, &[1, 3]); 3]);
    let effects = cluster.campaign(TWO);
    let request = Message::RequestPreVote {
        term: 4,
        last: position(3, 2),
    };
    assert_eq!(sent(&effects), [(ONE, request.clone()), (THREE, request)]);
    assert_eq!(forced(&effects), []);
    assert!(sets(&effects, Timer::Election));
    assert_eq!(cluster.state(TWO).term, 4);
}

#[test]
fn it_campaigns_once_a_majority_would_vote_for_it_and_no_sooner() {
    for servers in 1..=9 {
        let mut cluster = on(vec![Durable::default(); servers]);
        cluster.campaign(ONE);
        let voters = cluster.ids().skip(1);
        for (votes, voter) in (2..).zip(voters) {
            let term = cluster.state(ONE).term;
            assert_eq!(term, u64::from(2 * (votes - 1) > servers));
            cluster.receive(voter, ONE, pre_vote(0, true));
        }
        assert_eq!(cluster.state(ONE).term, 1);
    }
}

#[test]
fn who_would_vote_for_it_has_not_voted() {
    let mut cluster = on(vec![Durable::default(); 3]);
    cluster.campaign(ONE);
    let effects = cluster.deliver(ONE, TWO);
    assert_eq!(sent(&effects), [(ONE, pre_vote(0, true))]);
    assert_eq!(forced(&effects), []);
    assert!(!sets(&effects, Timer::Election), "no leader was heard");
    let effects = cluster.deliver(TWO, ONE);
    assert!(cluster.is_candidate(ONE), "with its own vote alone");
    assert!(sets(&effects, Timer::Election), "votes may take as long");
    // It would vote for another just as well.
    cluster.campaign(THREE);
    let effects = cluster.deliver(THREE, TWO);
    assert_eq!(sent(&effects), [(THREE, pre_vote(0, true))]);
}

#[test]
fn a_server_with_an_older_log_never_campaigns() {
    let mut cluster = on(vec![disk(2, &[1]), disk(2, &[1, 2]), disk(2, &[1, 2])]);
    cluster.campaign_and_settle(ONE);
    assert_eq!(cluster.state(ONE).term, 2);
    cluster.campaign_and_settle(TWO);
    assert!(cluster.leads(TWO));
}

#[test]
fn a_server_that_was_cut_off_deposes_nobody_when_it_returns() {
    let mut cluster = led(3);
    for _ in 0..5 {
        cluster.campaign(THREE);
        cluster.lose_all();
    }
    cluster.campaign_and_settle(THREE);
    assert!(cluster.leads(ONE));
    assert_eq!(cluster.state(THREE).term, 1);
    cluster.beat_and_settle(ONE);
    assert_eq!(cluster.follower(THREE).leader, Some(ONE));
}

#[test]
fn who_hears_a_leader_refuses_in_its_own_term() {
    let mut cluster = led(3);
    let last = position(9, 9);
    for server in [ONE, TWO] {
        let request = Message::RequestPreVote { term: 7, last };
        let effects = cluster.receive(THREE, server, request);
        assert_eq!(sent(&effects), [(THREE, pre_vote(1, false))]);
        // A candidate that has not asked before is no better.
        let request = Message::RequestVote { term: 7, last };
        let effects = cluster.receive(THREE, server, request);
        let (term, granted) = (1, false);
        assert_eq!(sent(&effects), [(THREE, Message::Vote { term, granted })]);
        assert_eq!(cluster.state(server).term, 1);
    }
    assert!(cluster.leads(ONE));
}

#[test]
fn who_hears_its_leader_no_more_helps_to_replace_it() {
    let mut cluster = led(3);
    cluster.campaign_among(TWO, &[TWO, THREE]);
    assert!(!cluster.leads(TWO), "server 3 still hears the leader");
    cluster.lose_all();
    cluster.campaign_among(THREE, &[TWO, THREE]);
    assert!(cluster.leads(THREE));
}

/// Otherwise those that would campaign in different terms would never be a majority together.
#[test]
fn a_server_in_an_earlier_term_learns_the_later_one() {
    let mut cluster = on(vec![disk(3, &[]), disk(5, &[]), disk(1, &[])]);
    cluster.campaign(ONE);
    cluster.deliver(ONE, TWO);
    let effects = cluster.deliver(TWO, ONE);
    let record = Record::Term {
        term: 5,
        voted_for: None,
    };
    assert_eq!(forced(&effects), [record]);
    cluster.settle();
    cluster.campaign_and_settle(ONE);
    assert!(cluster.leads(ONE));
    assert_eq!(cluster.state(THREE).term, 6);
}

/// A server may have come to a later term alone, before it had this extension, say: then a new leader takes all there.
#[test]
fn a_server_that_is_ahead_of_its_leader_does_not_stay_apart() {
    let mut cluster = on(vec![disk(1, &[]), disk(1, &[]), disk(8, &[])]);
    cluster.campaign_among(ONE, &[ONE, TWO]);
    assert!(cluster.leads(ONE));
    cluster.settle();
    assert!(!cluster.leads(ONE), "it has heard of term 8");
    cluster.campaign_and_settle(ONE);
    assert!(cluster.leads(ONE));
    assert_eq!(cluster.follower(THREE).leader, Some(ONE));
}

fn deployed() -> Cluster {
    let raft = Raft::new(3, Limits::default()).unwrap();
    Cluster::of(
        raft.deployed(&Default::default()),
        vec![Durable::default(); 3],
    )
}

#[test]
fn of_simultaneous_pre_candidates_only_the_best_campaigns() {
    let mut cluster = deployed();
    for server in [THREE, TWO, ONE] {
        cluster.campaign(server);
    }
    cluster.settle();
    assert!(cluster.leads(ONE));
}

#[test]
fn a_better_rival_that_receives_nothing_delays_an_election_by_one_timeout() {
    let mut cluster = deployed();
    cluster.campaign(TWO);
    for is_first in [true, false] {
        cluster.campaign(ONE);
        assert_eq!(sets(&cluster.deliver(ONE, TWO), Timer::Election), is_first);
        cluster.settle_among(&[TWO, THREE]);
        assert_eq!(cluster.state(TWO).term, 0);
    }
    cluster.campaign_among(TWO, &[TWO, THREE]);
    assert!(cluster.leads(TWO));
}
