//! The thesis, §6.3, sessions: a command that a client sends again is applied once.

use quorate::protocol::ProcessId;
use quorate::raft::{
    ClientId, ENTRY_BYTES, Entry, Index, Limits, Origin, Outcome, Proposal, Published, Raft,
    SESSIONS_MAX, Sessions,
};

use super::cluster::{CLIENT, Cluster, ONE, Output, THREE, TWO, numbered, open_session, origin};
use crate::setters::LimitsSetters;

/// Opens a session with the leader.
fn open(cluster: &mut Cluster) -> Index {
    cluster.propose_and_settle(ONE, [open_session(0)]);
    match cluster.outputs_of(ONE).last() {
        Some(Output::Opened { session, .. }) => *session,
        other => panic!("{other:?}"),
    }
}

/// What a server has told about a command of a session, in order.
fn answers(cluster: &Cluster, session: Index, sequence: u64) -> Vec<Output> {
    let about = origin(session, sequence);
    let told = cluster.outputs.iter().map(|(_, output)| output);
    let told = told.filter(|output| match output {
        Output::Replied { origin, .. } | Output::Ended { origin } => *origin == about,
        _ => false,
    });
    told.cloned().collect()
}

fn replied(session: Index, sequence: u64, reply: u8) -> Output {
    let origin = origin(session, sequence);
    Output::Replied { origin, reply }
}

#[test]
fn a_session_is_named_by_the_index_of_its_entry_so_that_no_two_are_alike() {
    let mut cluster = Cluster::led(3);
    assert_eq!([open(&mut cluster), open(&mut cluster)], [2, 3]);
}

#[test]
fn a_command_that_is_sent_again_is_applied_once_and_answered_alike() {
    let mut cluster = Cluster::led(3);
    let session = open(&mut cluster);
    for _ in 0..3 {
        cluster.propose_and_settle(ONE, [numbered(session, 1, 7)]);
    }
    assert_eq!(cluster.terms(ONE).len(), 5, "it is in the log three times");
    for server in cluster.ids() {
        assert_eq!(cluster.applied(server), [7]);
    }
    assert_eq!(
        answers(&cluster, session, 1),
        vec![replied(session, 1, 7); 3]
    );
}

#[test]
fn it_is_applied_once_though_another_leads_when_it_is_sent_again() {
    let mut cluster = Cluster::led(3);
    let session = open(&mut cluster);
    cluster.propose(ONE, [numbered(session, 1, 7)]);
    cluster.settle_among(&[ONE, TWO]);
    cluster.crash(ONE);
    cluster.lose_all();
    cluster.campaign_and_settle(TWO);
    cluster.propose_and_settle(TWO, [numbered(session, 1, 7)]);
    for server in [TWO, THREE] {
        assert_eq!(cluster.applied(server), [7]);
    }
    // Once by each leader when it committed the first, and by the second again.
    assert_eq!(
        answers(&cluster, session, 1),
        vec![replied(session, 1, 7); 2]
    );
}

#[test]
fn it_is_applied_once_though_a_snapshot_has_taken_the_place_of_the_first() {
    let mut cluster = Cluster::led(3);
    let session = open(&mut cluster);
    cluster.crash(THREE);
    cluster.propose_and_settle(ONE, [numbered(session, 1, 7)]);
    cluster.compact(ONE);
    // One comes up with the snapshot, another is sent it.
    cluster.restart(ONE);
    cluster.start(THREE);
    cluster.campaign_and_settle(ONE);
    cluster.propose_and_settle(ONE, [numbered(session, 1, 7)]);
    for server in cluster.ids() {
        assert_eq!(cluster.applied(server), [7], "{server:?}");
        let applied = &cluster.state(server).applied;
        assert_eq!(*applied, cluster.state(ONE).applied);
    }
    assert_eq!(cluster.state(THREE).log.before().index, 3);
}

#[test]
fn a_command_that_comes_after_a_later_one_of_its_session_is_neither_applied_nor_answered() {
    let mut cluster = Cluster::led(3);
    let session = open(&mut cluster);
    for sequence in [1, 2, 1] {
        cluster.propose_and_settle(ONE, [numbered(session, sequence, sequence as u8)]);
    }
    assert_eq!(cluster.applied(ONE), [1, 2]);
    assert_eq!(answers(&cluster, session, 1), [replied(session, 1, 1)]);
}

#[test]
fn sessions_do_not_see_each_others_numbers() {
    let mut cluster = Cluster::led(3);
    let (one, other) = (open(&mut cluster), open(&mut cluster));
    cluster.propose_and_settle(ONE, [numbered(one, 1, 1), numbered(other, 1, 2)]);
    assert_eq!(cluster.applied(ONE), [1, 2]);
}

#[test]
fn without_a_session_nobody_notices_that_a_command_is_sent_again() {
    let mut cluster = Cluster::led(3);
    for _ in 0..2 {
        cluster.propose_and_settle(ONE, [super::cluster::command(7)]);
    }
    assert_eq!(cluster.applied(TWO), [7, 7]);
}

#[test]
fn a_command_of_a_session_that_never_was_is_not_applied() {
    let mut cluster = Cluster::led(3);
    cluster.propose_and_settle(ONE, [numbered(9, 1, 7)]);
    let origin = origin(9, 1);
    assert_eq!(
        cluster.outputs_of(ONE).last(),
        Some(&Output::Ended { origin })
    );
    assert!(cluster.applied(ONE).is_empty());
}

#[test]
fn of_too_many_sessions_the_one_ends_that_was_not_used_for_longest_on_all_servers_alike() {
    let limits = Limits::default().with_sessions_max(2);
    let mut cluster = Cluster::led_with(3, limits);
    let (first, second) = (open(&mut cluster), open(&mut cluster));
    cluster.propose_and_settle(ONE, [numbered(first, 1, 1)]);
    let third = open(&mut cluster);
    for session in [first, second, third] {
        cluster.propose_and_settle(ONE, [numbered(session, 2, 10 + session as u8)]);
    }
    for server in cluster.ids() {
        let sessions = &cluster.state(server).applied.sessions;
        let open: Vec<Index> = sessions.iter().map(|(session, _)| session).collect();
        assert_eq!(open, [first, third]);
        assert_eq!(cluster.applied(server), [1, 12, 15]);
    }
    let origin = origin(second, 2);
    assert_eq!(answers(&cluster, second, 2), [Output::Ended { origin }]);
}

/// The limits of a server, none of which is that of a server with another number.
fn limits_of(number: usize) -> Limits {
    Limits {
        message_bytes_max: number * ENTRY_BYTES,
        in_flight_messages_max: number,
        in_flight_bytes_max: number * ENTRY_BYTES,
        tail_bytes_max: number - 1,
        unmarked_max: number as u64,
        uncommitted_max: 10 + number as u64,
        uncommitted_bytes_max: (10 + number) * ENTRY_BYTES,
        reads_max: number,
        sessions_max: number,
    }
}

/// The sessions that are open on a server.
fn open_sessions(cluster: &Cluster, server: ProcessId) -> Vec<Index> {
    let sessions = cluster.state(server).applied.sessions.iter();
    sessions.map(|(session, _)| session).collect()
}

/// Opens a session with this leader, and has all others know.
fn open_with(cluster: &mut Cluster, leader: ProcessId) -> Index {
    cluster.propose_and_settle(leader, [open_session(0)]);
    match cluster.outputs_of(leader).last() {
        Some(Output::Opened { session, .. }) => *session,
        other => panic!("{other:?}"),
    }
}

/// Which sessions end is replicated, so it may depend on nothing that is a server's own.
#[test]
fn servers_of_which_every_limit_differs_have_the_same_state_and_the_same_sessions() {
    let all = [3, 1, 2].map(limits_of);
    let protocols = all.map(|limits| Raft::new(3, limits).expect("a sensible number"));
    let disks = vec![quorate::raft::Durable::default(); 3];
    let mut cluster = Cluster::each(protocols.to_vec(), disks);
    let assert_alike = |cluster: &Cluster, expected: &[Index]| {
        for server in cluster.ids() {
            assert_eq!(open_sessions(cluster, server), expected, "{server:?}");
            let (one, other) = (cluster.state(ONE), cluster.state(server));
            assert_eq!(one.commit, other.commit, "{server:?}");
            assert_eq!(one.applied, other.applied, "{server:?}");
        }
    };

    cluster.elect_and_settle(ONE);
    let opened: Vec<Index> = (0..4).map(|_| open_with(&mut cluster, ONE)).collect();
    assert_alike(&cluster, &opened[1..]);

    // The one whose limit is lowest is sent a snapshot with more sessions than that.
    cluster.crash(TWO);
    cluster.propose_and_settle(ONE, [numbered(opened[1], 1, 7)]);
    cluster.compact(ONE);
    cluster.start(TWO);
    cluster.beat_and_settle(ONE);
    cluster.beat_and_settle(ONE);
    assert_eq!(cluster.state(TWO).log.before().index, 6);
    assert_alike(&cluster, &opened[1..]);

    // All come up again, some from a snapshot and some from their logs; and lead in turn.
    cluster.ids().for_each(|server| {
        cluster.restart(server);
    });
    cluster.elect_and_settle(THREE);
    assert_alike(&cluster, &opened[1..]);
    let by_three = open_with(&mut cluster, THREE);
    assert_alike(&cluster, &[opened[1], by_three]);
    cluster.elect_and_settle(TWO);
    let by_two = open_with(&mut cluster, TWO);
    assert_alike(&cluster, &[by_two]);
    cluster.compact(THREE);
    cluster.ids().for_each(|server| {
        cluster.restart(server);
    });
    cluster.elect_and_settle(ONE);
    let last = open_with(&mut cluster, ONE);
    assert_alike(&cluster, &[by_two, last]);
}

/// The sessions that are open, by name.
fn names(sessions: &Sessions<u8>) -> Vec<Index> {
    sessions.iter().map(|(session, _)| session).collect()
}

#[test]
fn a_lower_limit_ends_the_sessions_that_were_not_used_for_longest_at_once() {
    let mut sessions = Sessions::<u8>::default();
    (1..=6).for_each(|session| sessions.open(session, CLIENT, 10));
    let origin = origin(2, 1);
    assert_eq!(
        sessions.apply(&Published, 7, origin, || 0),
        Outcome::Applied(0)
    );
    sessions.open(8, CLIENT, 3);
    assert_eq!(names(&sessions), [2, 6, 8]);
    sessions.open(9, CLIENT, 0);
    assert!(names(&sessions).is_empty());
}

#[test]
fn a_stranger_who_guesses_the_number_of_a_session_can_neither_use_it_nor_its_numbers() {
    let mut cluster = Cluster::led(3);
    let session = open(&mut cluster);
    let forged = Origin {
        client: ClientId([8; 16]),
        ..origin(session, 1)
    };
    let command = Proposal::Command {
        origin: Some(forged),
        command: 66,
    };
    cluster.propose_and_settle(ONE, [command]);
    let ended = Output::Ended { origin: forged };
    assert_eq!(cluster.outputs_of(ONE).last(), Some(&ended));
    cluster.propose_and_settle(ONE, [numbered(session, 1, 7)]);
    assert_eq!(answers(&cluster, session, 1), [replied(session, 1, 7)]);
    assert_eq!(cluster.applied(TWO), [7]);
}

#[test]
fn a_client_that_opens_many_sessions_ends_its_own() {
    let client = |number| ClientId([number; 16]);
    let mut sessions = Sessions::<u8>::default();
    let max = 7;
    sessions.open(1, client(1), max);
    sessions.open(2, client(2), max);
    sessions.open(3, client(2), max);
    (4..100).for_each(|session| sessions.open(session, client(3), max));
    assert_eq!(names(&sessions), [1, 2, 3, 96, 97, 98, 99]);
    // Of clients that have as many as each other, it is the session that was not used for longest.
    sessions.open(100, client(4), 3);
    assert_eq!(names(&sessions), [3, 99, 100]);
}

#[test]
fn a_client_with_few_sessions_keeps_those_that_it_uses_though_many_others_open_one_each() {
    let client = |number: u64| ClientId(u128::from(number).to_le_bytes());
    let mut sessions = Sessions::<u8>::default();
    let max = 80;
    (1..=10).for_each(|session| sessions.open(session, client(0), max));
    for session in 11..1000 {
        sessions.open(session, client(session), max);
        let used = Origin {
            client: client(0),
            session: 1 + session % 10,
            sequence: session,
        };
        let outcome = sessions.apply(&Published, session, used, || 0);
        assert_eq!(outcome, Outcome::Applied(0), "{session}");
    }
}

/// The limit comes from a peer.
#[test]
fn no_more_sessions_are_open_than_any_server_takes_whatever_the_entry_says() {
    let mut sessions = Sessions::<u8>::default();
    (1..=SESSIONS_MAX).for_each(|session| sessions.open(session, CLIENT, u64::MAX));
    assert_eq!(names(&sessions).len() as u64, SESSIONS_MAX);
    // An eighth ends at once, so that it is rarely looked for.
    sessions.open(SESSIONS_MAX + 1, CLIENT, u64::MAX);
    let open = names(&sessions);
    assert_eq!(open.len() as u64, SESSIONS_MAX - SESSIONS_MAX / 8);
    assert_eq!(open[0], SESSIONS_MAX / 8 + 2);
}

#[test]
fn what_a_client_proposes_says_nothing_about_how_many_sessions_stay_open() {
    let mut cluster = Cluster::led_with(1, limits_of(5));
    let session = open(&mut cluster);
    let log = &cluster.state(ONE).log;
    let entries: Vec<_> = log.entries().collect();
    let expected = Entry::OpenSession {
        client: CLIENT,
        ticket: 0,
        sessions_max: 5,
    };
    assert_eq!(entries[session as usize - 1], (1, &expected));
}
