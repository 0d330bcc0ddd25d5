//! Flow control: a limit on everything that may pile up.

use quorate::raft::{ENTRY_BYTES, Entries, Limits, Raft, Refusal, Register, Sending, StateMachine};
use quorate_protocol_tests::Sum;

use super::cluster::{Cluster, Message, ONE, Output, Request, THREE, TWO, command, told};
use crate::setters::LimitsSetters;

/// How many entries are in each message in flight from the leader to server 2.
fn sizes(cluster: &Cluster) -> Vec<usize> {
    let messages = cluster.in_flight(ONE, TWO).into_iter();
    let sizes = messages.map(|message| match message {
        Message::AppendEntries { entries, .. } => entries.len(),
        other => panic!("{other:?}"),
    });
    sizes.collect()
}

#[test]
fn a_message_takes_so_many_bytes_of_entries_and_at_least_one_entry() {
    for (entries_max, bytes_max) in [
        (1, 0),
        (1, ENTRY_BYTES),
        (1, 2 * ENTRY_BYTES - 1),
        (2, 2 * ENTRY_BYTES),
        (5, 5 * ENTRY_BYTES + 1),
    ] {
        let limits = Limits::default().with_message_bytes_max(bytes_max);
        let mut cluster = Cluster::led_with(3, limits);
        cluster.propose(ONE, (1..=5).map(command));
        let sizes = sizes(&cluster);
        assert_eq!(sizes.iter().sum::<usize>(), 5);
        assert_eq!(sizes[0], entries_max, "{bytes_max} bytes");
        assert!(sizes.iter().all(|size| *size <= entries_max));
        cluster.settle();
        assert_eq!(cluster.applied(TWO), [1, 2, 3, 4, 5]);
    }
}

#[test]
fn commands_and_chunks_have_the_sizes_of_their_types_unless_a_machine_says_otherwise() {
    assert_eq!((Sum::size(&1), Sum::chunk_size(&1)), (8, 8));
}

#[test]
fn a_heartbeat_has_no_entries_though_a_follower_lacks_all() {
    let mut cluster = Cluster::new(3);
    cluster.crash(THREE);
    cluster.elect(ONE);
    cluster.propose(ONE, [command(1)]);
    cluster.lose_all();
    cluster.beat(ONE);
    assert_eq!(cluster.leader(ONE).progress[THREE].next, 1);
    let Message::AppendEntries { entries, .. } = cluster.take(ONE, THREE) else {
        panic!("a heartbeat");
    };
    assert!(entries.is_empty());
}

#[test]
fn no_more_messages_with_entries_are_ahead_of_answers_than_the_limit() {
    let limits = Limits::default().with_in_flight_messages_max(2);
    let mut cluster = Cluster::led_with(3, limits);
    for number in 1..=5 {
        cluster.propose(ONE, [command(number)]);
    }
    assert_eq!(sizes(&cluster), [1, 1]);
    cluster.round_trip(ONE, TWO);
    // One is answered, and all that waits fits in the next.
    let Sending::Pipeline { in_flight } = &cluster.leader(ONE).progress[TWO].sending else {
        panic!("a pipeline");
    };
    assert_eq!(in_flight.len(), 2);
    assert_eq!(sizes(&cluster), [1, 3]);
    cluster.settle();
    assert_eq!(cluster.applied(TWO), [1, 2, 3, 4, 5]);
}

#[test]
fn no_more_bytes_are_ahead_of_answers_than_the_limit_and_one_message() {
    let limits = Limits::default()
        .with_message_bytes_max(2 * ENTRY_BYTES)
        .with_in_flight_bytes_max(3 * ENTRY_BYTES);
    let mut cluster = Cluster::led_with(3, limits);
    cluster.propose(ONE, (1..=9).map(command));
    assert_eq!(sizes(&cluster), [2, 2]);
    cluster.settle();
    assert_eq!(cluster.applied(TWO), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
}

#[test]
fn heartbeats_are_sent_though_nothing_else_may_be() {
    let limits = Limits::default().with_in_flight_messages_max(1);
    let mut cluster = Cluster::led_with(3, limits);
    cluster.propose(ONE, [command(1)]);
    cluster.propose(ONE, [command(2)]);
    cluster.beat(ONE);
    assert_eq!(sizes(&cluster), [1, 0]);
    let message = cluster.in_flight(ONE, TWO).pop();
    let is_empty = matches!(
        message,
        Some(Message::AppendEntries { entries, .. }) if entries == Entries::default()
    );
    assert!(is_empty);
}

#[test]
fn a_limit_that_a_message_lost_has_used_up_is_free_again_when_that_is_known() {
    let limits = Limits::default().with_in_flight_messages_max(1);
    let mut cluster = Cluster::led_with(3, limits);
    cluster.propose(ONE, [command(1)]);
    cluster.lose_all();
    cluster.propose(ONE, [command(2)]);
    assert_eq!(cluster.in_flight, []);
    cluster.beat_and_settle(ONE);
    for server in [ONE, TWO, THREE] {
        assert_eq!(cluster.applied(server), [1, 2]);
    }
}

#[test]
fn a_leader_takes_no_more_entries_beyond_the_committed_than_the_limit() {
    let limits = Limits::default().with_uncommitted_max(3);
    let mut cluster = Cluster::led_with(3, limits);
    let refused = |cluster: &mut Cluster, count: u8| {
        let entries: Vec<_> = (1..=count).map(command).collect();
        let effects = cluster.propose(ONE, entries.clone());
        match &told(&effects)[..] {
            [] => None,
            [Output::Refused { request, why }] => {
                assert_eq!(*request, Request::Propose(entries), "handed back whole");
                Some(*why)
            }
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(refused(&mut cluster, 4), Some(Refusal::TooMuch { max: 3 }));
    assert_eq!(refused(&mut cluster, 2), None);
    assert_eq!(refused(&mut cluster, 2), Some(Refusal::Full));
    assert_eq!(refused(&mut cluster, 1), None);
    assert_eq!(refused(&mut cluster, 1), Some(Refusal::Full));
    cluster.settle();
    assert_eq!(refused(&mut cluster, 3), None);
    cluster.settle();
    assert_eq!(cluster.applied(TWO), [1, 2, 1, 1, 2, 3]);
}

#[test]
fn a_leader_takes_no_more_entries_while_the_uncommitted_have_as_many_bytes_as_the_limit() {
    let limits = Limits::default().with_uncommitted_bytes_max(2 * ENTRY_BYTES);
    let mut cluster = Cluster::led_with(3, limits);
    let mut is_refused = |settles: bool| {
        if settles {
            cluster.settle();
        }
        !told(&cluster.propose(ONE, [command(1)])).is_empty()
    };
    assert_eq!([false; 3].map(&mut is_refused), [false, false, true]);
    assert_eq!(
        [true, false, false].map(&mut is_refused),
        [false, false, true]
    );
}

#[test]
fn a_limit_under_which_nothing_could_happen_is_refused() {
    let limits = Limits::default;
    let refused = [
        limits().with_in_flight_messages_max(0),
        limits().with_in_flight_bytes_max(0),
        limits().with_reads_max(0),
        limits().with_uncommitted_max(0),
        limits().with_uncommitted_bytes_max(0),
        limits().with_sessions_max(0),
    ];
    for limits in refused {
        let error = Raft::<Register>::new(3, limits).expect_err("it would do nothing");
        assert!(error.to_string().contains("at least 1"), "{error}");
    }
}

#[test]
fn a_cluster_has_1_to_64_servers() {
    for servers in [0, 1, 64, 65, 66] {
        let raft = Raft::<Register>::new(servers, Limits::default());
        assert_eq!(raft.is_ok(), (1..=64).contains(&servers), "{servers}");
    }
}
