//! Paxos: quorums, ballots, and what proposers and learners respond. Every run of small instances, and bugs, are in `cargo catalogue`.

use quorate::cluster::{Cluster, Envelope};
use quorate::paxos::{
    Ballot, ConfigurationError, Message, Output, Paxos, Phase, Published, Quorums, Refusal,
    Request, Rules, Timer,
};
use quorate::protocol::{ProcessId, ProcessSet};

const PROPOSER: ProcessId = ProcessId(0);

fn set(acceptors: &[u16]) -> ProcessSet {
    acceptors.iter().copied().map(ProcessId).collect()
}

#[test]
fn majorities_of_every_size_are_quorums_and_halves_are_not() {
    for acceptors in 1..=16 {
        let quorums = Quorums::majorities(acceptors).expect("majorities intersect");
        let first = |count| (0..).map(ProcessId).take(count).collect::<ProcessSet>();
        for phase in [Phase::One, Phase::Two] {
            assert!(quorums.is_quorum(phase, first(acceptors / 2 + 1)));
            assert!(!quorums.is_quorum(phase, first(acceptors / 2)));
        }
    }
}

#[test]
fn quorums_that_need_not_intersect_are_refused_and_two_of_them_named() {
    let refused = Quorums::counts(4, 2, 2).expect_err("2 + 2 is not more than 4");
    let ConfigurationError::Disjoint { one, two } = &refused else {
        panic!("{refused}");
    };
    assert_eq!((one.len(), two.len()), (2, 2));
    assert!(one.iter().all(|acceptor| !two.contains(acceptor)));
    assert!(
        refused
            .to_string()
            .contains("use larger quorums in either phase")
    );
    assert!(Quorums::counts(4, 3, 2).is_ok());
    assert!(Quorums::counts(4, 2, 3).is_ok());
    assert!(matches!(
        Quorums::weights(vec![3, 1, 1, 1], 3, 3),
        Err(ConfigurationError::Disjoint { .. })
    ));
    assert!(Quorums::weights(vec![3, 1, 1, 1], 4, 3).is_ok());
    assert!(Quorums::weights(vec![u64::MAX, u64::MAX], u64::MAX, u64::MAX).is_err());
}

#[test]
fn a_row_of_a_grid_is_a_quorum_of_phase_1_and_a_column_one_of_phase_2() {
    let quorums = Quorums::grid(6, 3).expect("two full rows");
    assert!(quorums.is_quorum(Phase::One, set(&[3, 4, 5])));
    assert!(!quorums.is_quorum(Phase::One, set(&[0, 1, 3, 4])));
    assert!(quorums.is_quorum(Phase::Two, set(&[1, 4])));
    assert!(!quorums.is_quorum(Phase::Two, set(&[0, 1, 2])));
}

#[test]
fn quorums_that_make_no_sense_are_refused_with_a_reason() {
    let reasons = [
        Quorums::majorities(0),
        Quorums::majorities(17),
        Quorums::counts(3, 4, 1),
        Quorums::grid(5, 2),
        Quorums::grid(4, 0),
    ];
    for reason in reasons {
        let reason = reason.expect_err("no sense").to_string();
        assert!(reason.contains(": use ") || reason.contains("needs"));
    }
    let three = || Quorums::majorities(3).expect("majorities intersect");
    assert!(Paxos::<u8>::new(0, 1, three()).is_err());
    assert!(Paxos::<u8>::new(70_000, 1, three()).is_err());
    // All there is room for: proposers and acceptors in a set, and all in the range of ids.
    for (proposers, learners, makes_sense) in [
        (61, 1, true),
        (62, 1, false),
        (1, 65_531, true),
        (1, 65_532, false),
    ] {
        let paxos = Paxos::<u8>::new(proposers, learners, three());
        assert_eq!(paxos.is_ok(), makes_sense, "{proposers} and {learners}");
    }
}

#[test]
fn the_next_ballot_is_the_lowest_above_all_that_are_known_and_its_proposers_own() {
    let ballot = |round, proposer| Ballot {
        round,
        proposer: ProcessId(proposer),
    };
    let mut known: Vec<Option<Ballot>> = vec![None];
    known.extend((1..5).flat_map(|round| (0..3).map(move |p| Some(ballot(round, p)))));
    for &last in &known {
        for &heard in &known {
            for proposer in (0..3).map(ProcessId) {
                let next = Published.ballot(last, heard, proposer);
                assert_eq!(next.proposer, proposer);
                assert!(Some(next) > last && Some(next) > heard);
                let before = next.round.checked_sub(1).filter(|round| *round > 0);
                let before = before.map(|round| ballot(round, proposer.0));
                assert!(before <= last.max(heard), "{next:?} is not the lowest");
            }
        }
    }
}

#[test]
fn a_proposer_that_is_busy_refuses_another_value_and_not_its_own() {
    let paxos = Paxos::new(1, 1, Quorums::majorities(3).unwrap()).unwrap();
    let mut cluster = Cluster::new(paxos, 0);
    cluster.submit(PROPOSER, Request::Propose('a'));
    cluster.submit(PROPOSER, Request::Propose('a'));
    assert_eq!(cluster.outputs, []);
    cluster.submit(PROPOSER, Request::Propose('b'));
    assert_eq!(
        cluster.outputs,
        [(PROPOSER, Output::Refused(Refusal::Busy))]
    );
    cluster.outputs.clear();
    cluster.settle();
    let chosen = |(_, output): &(_, _)| *output == Output::Chosen('a');
    assert!(cluster.outputs.len() == 2 && cluster.outputs.iter().all(chosen));
}

#[test]
fn a_learner_that_has_missed_the_decision_asks_one_that_knows_it() {
    let paxos = Paxos::new(1, 2, Quorums::majorities(3).unwrap()).unwrap();
    let mut cluster = Cluster::new(paxos, 0);
    let mut learners = cluster.protocol().learners();
    let (knows, asks) = (learners.next().unwrap(), learners.next().unwrap());
    cluster.crash(asks);
    cluster.submit(PROPOSER, Request::Propose('a'));
    cluster.settle();
    // Nobody else is there to ask.
    for other in cluster
        .ids()
        .filter(|id| *id != knows && *id != asks)
        .collect::<Vec<_>>()
    {
        cluster.crash(other);
    }
    cluster.restart(asks);
    cluster.outputs.clear();
    cluster.expire(asks, Timer::Inquire);
    cluster.settle();
    assert_eq!(cluster.outputs, [(asks, Output::Chosen('a'))]);
}

#[test]
fn an_acceptance_in_an_impossible_ballot_hides_no_later_one() {
    let paxos = Paxos::new(1, 1, Quorums::majorities(3).unwrap()).unwrap();
    let mut cluster = Cluster::new(paxos, 0);
    let learner = cluster.protocol().learners().next().unwrap();
    let acceptors: Vec<_> = cluster.protocol().acceptors().collect();
    // Now all others are needed.
    cluster.crash(acceptors[0]);
    let ballot = Ballot {
        round: u64::MAX,
        proposer: PROPOSER,
    };
    cluster.deliver(Envelope {
        from: acceptors[1],
        to: learner,
        message: Message::Accepted { ballot, value: 'b' },
    });
    cluster.submit(PROPOSER, Request::Propose('a'));
    cluster.settle();
    assert!(cluster.outputs.contains(&(learner, Output::Chosen('a'))));
}
