//! §7, log compaction: a snapshot takes the place of the log, and is sent in chunks to who lacks that part of it.

use std::sync::Arc;

use quorate::protocol::{DiskState, Protocol};
use quorate::raft::{
    Chunk, ENTRY_BYTES, Extensions, Limits, Log, Raft, Register, Sending, SentSnapshot, Sessions,
    Snapshot, Term,
};

use super::cluster::{
    Cluster, Durable, Message, ONE, Output, Record, Request, THREE, TWO, append, appended, command,
    commit_notice, disk, forced, log, logged, position, received_up_to, request_vote, sent, told,
    without_tail,
};
use crate::setters::LimitsSetters;

/// What a snapshot consists of whose state machine has applied these commands.
fn chunks(applied: &[u8]) -> Vec<Chunk<Register>> {
    let sessions = Chunk::Sessions(Sessions::default());
    let machine = applied.iter().copied().map(Chunk::Machine);
    std::iter::once(sessions).chain(machine).collect()
}

/// A chunk of such a snapshot, from the leader of term 9.
fn install(last: (Term, u64), applied: &[u8], number: u64) -> Message {
    let chunks = chunks(applied);
    Message::InstallSnapshot {
        term: 9,
        last: position(last.0, last.1),
        number,
        chunks: chunks.len() as u64,
        chunk: chunks[number as usize].clone(),
        round: 0,
    }
}

fn received(last: (Term, u64), next: u64) -> Message {
    received_up_to(9, position(last.0, last.1), next)
}

/// Sends all chunks, in order. Returns the last answer.
fn install_all(cluster: &mut Cluster, last: (Term, u64), applied: &[u8]) -> Message {
    let answers = (0..=applied.len() as u64).map(|number| {
        let effects = cluster.receive(TWO, ONE, install(last, applied, number));
        sent(&effects).remove(0).1
    });
    answers.last().expect("at least one chunk")
}

/// Server 3 is down; the others have committed entries 1 to 4, commands 1 to 3, and the leader has compacted them.
fn compacted() -> Cluster {
    compacted_with(without_tail())
}

/// The snapshot that server 1 is sending to server 3.
fn sent_snapshot(cluster: &Cluster) -> Option<&SentSnapshot<Register>> {
    match &cluster.leader(ONE).progress[THREE].sending {
        Sending::Snapshot(sent) => Some(sent),
        Sending::Probe | Sending::Pipeline { .. } => None,
    }
}

/// How many of its chunks server 3 has acknowledged.
fn received_chunks(cluster: &Cluster) -> Option<u64> {
    sent_snapshot(cluster).map(|sent| sent.received)
}

/// The same under these limits.
fn compacted_with(limits: Limits) -> Cluster {
    let mut cluster = Cluster::led_with(3, limits);
    cluster.crash(THREE);
    cluster.propose_and_settle(ONE, (1..=3).map(command));
    cluster.compact(ONE);
    cluster
}

/// Server 3 is back, and has acknowledged so many chunks of the snapshot.
fn after_chunks(count: u64) -> Cluster {
    let mut cluster = compacted();
    cluster.start(THREE);
    cluster.beat(ONE);
    while received_chunks(&cluster) != Some(count) {
        cluster.deliver_at(0);
    }
    cluster
}

#[test]
fn a_snapshot_takes_the_place_of_what_was_applied_and_of_nothing_else() {
    let mut cluster = Cluster::led(3);
    cluster.propose_and_settle(ONE, [command(1), command(2)]);
    cluster.propose(ONE, [command(3)]);
    let effects = cluster.compact(ONE);
    let state = cluster.state(ONE);
    assert_eq!(state.log.before(), position(1, 3));
    let rest: Vec<_> = state.log.entries().collect();
    assert_eq!(rest, [(1, &logged(3))]);
    let snapshot = state.snapshot.as_ref().expect("a snapshot");
    assert_eq!(snapshot.chunks, chunks(&[1, 2]));
    assert_eq!(
        told(&effects),
        [Output::Compacted {
            last: position(1, 3)
        }]
    );
    assert_eq!(cluster.applied(ONE), [1, 2]);
}

#[test]
fn where_nothing_new_was_applied_there_is_nothing_to_compact() {
    let mut cluster = Cluster::new(3);
    assert_eq!(cluster.compact(ONE), []);
    let mut cluster = compacted();
    assert_eq!(cluster.compact(ONE), []);
}

#[test]
fn any_server_compacts_on_its_own() {
    let mut cluster = Cluster::led(3);
    cluster.propose_and_settle(ONE, [command(1)]);
    cluster.compact(TWO);
    assert_eq!(cluster.state(TWO).log, Log::after(position(1, 2)));
    assert_eq!(cluster.terms(ONE), [1, 1]);
    cluster.propose_and_settle(ONE, [command(2)]);
    assert_eq!(cluster.applied(TWO), [1, 2]);
}

#[test]
fn nothing_waits_for_a_snapshot_that_a_server_makes() {
    let mut cluster = compacted();
    cluster.disks_are_slow = true;
    cluster.propose(ONE, [command(4)]);
    cluster.deliver(ONE, TWO);
    cluster.flush_all();
    cluster.settle_among(&[ONE, TWO]);
    cluster.compact(ONE);
    cluster.beat(ONE);
    assert_eq!(cluster.in_flight(ONE, TWO).len(), 1);
}

#[test]
fn a_restart_begins_with_the_snapshot_and_applies_what_comes_behind() {
    let mut cluster = compacted();
    cluster.propose_and_settle(ONE, [command(4)]);
    cluster.restart(ONE);
    assert_eq!(cluster.state(ONE).commit, 4);
    assert_eq!(cluster.applied(ONE), [1, 2, 3]);
    cluster.campaign_and_settle(ONE);
    assert_eq!(cluster.applied(ONE), [1, 2, 3, 4]);
}

#[test]
fn a_snapshot_that_went_with_a_crash_leaves_the_log() {
    let mut cluster = Cluster::led(3);
    cluster.propose_and_settle(ONE, [command(1)]);
    cluster.disks_are_slow = true;
    cluster.compact(ONE);
    cluster.restart(ONE);
    assert_eq!(cluster.terms(ONE), [1, 1]);
    assert_eq!(cluster.state(ONE).snapshot, None);
}

#[test]
fn who_lacks_what_is_compacted_is_sent_the_snapshot_chunk_by_chunk_and_then_the_log() {
    let mut cluster = compacted();
    cluster.propose_and_settle(ONE, [command(4)]);
    cluster.start(THREE);
    cluster.beat(ONE);
    let mut numbers = Vec::new();
    while !cluster.in_flight.is_empty() {
        if let Message::InstallSnapshot { number, .. } = cluster.in_flight[0].message {
            numbers.push(number);
        }
        cluster.deliver_at(0);
    }
    assert_eq!(numbers, [0, 1, 2, 3]);
    assert_eq!(cluster.applied(THREE), [1, 2, 3, 4]);
    assert_eq!(cluster.state(THREE).log.before(), position(1, 4));
    assert_eq!(cluster.state(THREE).commit, 5);
}

#[test]
fn a_follower_asks_for_the_chunk_that_it_wants_next() {
    let mut cluster = Cluster::on(vec![disk(9, &[]); 3]);
    let last = (8, 40);
    for (number, next) in [
        (0, 1),
        // Repeated, or too early: it says again what it wants.
        (0, 1),
        (2, 1),
        (1, 2),
    ] {
        let effects = cluster.receive(TWO, ONE, install(last, &[1, 2, 3], number));
        assert_eq!(sent(&effects), [(TWO, received(last, next))]);
        assert_eq!(forced(&effects), []);
    }
    assert!(cluster.applied(ONE).is_empty());
}

#[test]
fn a_snapshot_is_installed_with_its_last_chunk_and_on_disk_before_that_is_said() {
    let mut cluster = Cluster::on(vec![disk(9, &[1, 1]); 3]);
    cluster.disks_are_slow = true;
    for number in 0..2 {
        cluster.receive(TWO, ONE, install((8, 40), &[1, 2], number));
    }
    cluster.lose_all();
    let effects = cluster.receive(TWO, ONE, install((8, 40), &[1, 2], 2));
    let snapshot = Arc::new(Snapshot {
        last: position(8, 40),
        chunks: chunks(&[1, 2]),
    });
    assert_eq!(
        forced(&effects),
        [Record::Snapshot {
            snapshot,
            keeps_suffix: false
        }]
    );
    assert_eq!(cluster.in_flight, []);
    cluster.flush(ONE, 1);
    assert_eq!(cluster.in_flight(ONE, TWO), [appended(9, 40)]);
    assert_eq!(cluster.applied(ONE), [1, 2]);
    assert_eq!(cluster.state(ONE).commit, 40);
    let committed = Output::Committed {
        by: 9,
        term: 8,
        first: 40,
        last: 40,
    };
    assert_eq!(cluster.outputs_of(ONE), [committed]);
}

#[test]
fn a_log_that_conflicts_with_a_snapshot_goes_and_one_that_has_its_last_entry_keeps_the_rest() {
    for (own, last, rest) in [
        // Shorter.
        (&[1, 1][..], (1, 3), &[][..]),
        (&[], (1, 3), &[]),
        // With another entry there.
        (&[1, 1, 1, 1], (2, 3), &[]),
        (&[1, 3, 3, 3], (2, 3), &[]),
        // With the same.
        (&[1, 1, 1], (1, 3), &[]),
        (&[1, 1, 1, 1, 2], (1, 3), &[1, 2]),
    ] {
        let mut cluster = Cluster::on(vec![disk(9, own); 3]);
        let answer = install_all(&mut cluster, last, &[5]);
        assert_eq!(answer, appended(9, 3));
        assert_eq!(cluster.terms(ONE), rest, "{own:?} under {last:?}");
        assert_eq!(cluster.state(ONE).log.before(), position(last.0, last.1));
        assert_eq!(cluster.durable(ONE).log, cluster.state(ONE).log);
        assert_eq!(cluster.applied(ONE), [5]);
        cluster.restart(ONE);
        assert_eq!(cluster.terms(ONE), rest, "after a restart");
        assert_eq!(cluster.applied(ONE), [5]);
    }
}

#[test]
fn a_snapshot_that_is_behind_what_was_applied_changes_nothing() {
    let mut cluster = Cluster::on(vec![disk(9, &[1, 1, 1, 1]); 3]);
    cluster.receive(TWO, ONE, append(9, (1, 4), &[9], 4));
    let before = cluster.state(ONE).clone();
    for last in [3, 4] {
        let effects = cluster.receive(TWO, ONE, install((1, last), &[5], 0));
        assert_eq!(sent(&effects), [(TWO, appended(9, 4))]);
        assert_eq!(*cluster.state(ONE), before);
    }
}

#[test]
fn a_crash_forgets_the_chunks_and_the_leader_begins_anew() {
    let mut cluster = compacted();
    cluster.start(THREE);
    cluster.beat(ONE);
    cluster.round_trip(ONE, THREE);
    for _ in 0..2 {
        cluster.round_trip(ONE, THREE);
    }
    assert_eq!(received_chunks(&cluster), Some(2));
    cluster.restart(THREE);
    cluster.lose_all();
    cluster.beat(ONE);
    cluster.beat(ONE);
    // Two probes, and the chunk that the follower cannot continue with.
    for _ in 0..3 {
        cluster.round_trip(ONE, THREE);
    }
    assert_eq!(received_chunks(&cluster), Some(0));
    cluster.settle();
    assert_eq!(cluster.applied(THREE), [1, 2, 3]);
}

#[test]
fn a_response_about_another_snapshot_or_about_more_chunks_than_there_are_changes_nothing() {
    let mut cluster = after_chunks(1);
    let sent = sent_snapshot(&cluster).expect("it is being sent");
    let (last, chunks) = (sent.snapshot.last, sent.snapshot.chunks.len() as u64);
    for (last, next) in [(position(1, 1), 2), (last, chunks)] {
        let response = received_up_to(cluster.state(ONE).term, last, next);
        cluster.receive(THREE, ONE, response);
        assert_eq!(received_chunks(&cluster), Some(1));
    }
    // Nor does a late one about entries that the log does not have any more.
    let late = appended(cluster.state(ONE).term, 1);
    cluster.receive(THREE, ONE, late);
    assert_eq!(received_chunks(&cluster), Some(1));
}

#[test]
fn chunks_that_were_lost_are_sent_again_once_none_was_acknowledged_between_two_heartbeats() {
    let mut cluster = after_chunks(2);
    cluster.lose_all();
    cluster.beat(ONE);
    assert_eq!(cluster.in_flight(ONE, THREE), []);
    cluster.beat(ONE);
    assert_eq!(cluster.in_flight(ONE, THREE).len(), 1);
    cluster.settle();
    assert_eq!(cluster.applied(THREE), [1, 2, 3]);
}

#[test]
fn chunks_are_sent_ahead_of_responses_within_the_limits_once_the_first_is_acknowledged() {
    for (messages, bytes, ahead) in [
        (64, usize::MAX, 3),
        (2, usize::MAX, 2),
        (64, 2 * ENTRY_BYTES, 2),
        // One is always sent.
        (64, 1, 1),
    ] {
        let mut cluster = compacted_with(
            without_tail()
                .with_in_flight_messages_max(messages)
                .with_in_flight_bytes_max(bytes),
        );
        cluster.start(THREE);
        cluster.beat(ONE);
        while sent_snapshot(&cluster).is_none() {
            cluster.deliver_at(0);
        }
        assert_eq!(cluster.in_flight(ONE, THREE).len(), 1);
        cluster.round_trip(ONE, THREE);
        let numbers = cluster.in_flight(ONE, THREE).into_iter();
        let numbers = numbers.map(|message| match message {
            Message::InstallSnapshot { number, .. } => number,
            other => panic!("{other:?}"),
        });
        assert!(numbers.eq(1..=ahead), "{messages} messages, {bytes} bytes");
        cluster.settle();
        assert_eq!(cluster.applied(THREE), [1, 2, 3]);
    }
}

#[test]
fn a_read_makes_a_leader_resend_no_chunk() {
    let mut cluster = after_chunks(1);
    let before = cluster.in_flight(ONE, THREE);
    cluster.read(ONE, 5);
    assert_eq!(cluster.in_flight(ONE, THREE), before);
}

/// Whether a follower that is sent a snapshot catches up although a command is committed and compacted for each chunk. It is sent one
/// chunk at a time.
fn arrives_while_the_leader_compacts(limits: Limits) -> bool {
    let mut cluster = compacted_with(limits.with_in_flight_messages_max(1));
    // A restarted leader has no tail, and the follower lacks more than that.
    cluster.restart(ONE);
    cluster.elect_and_settle(ONE);
    cluster.start(THREE);
    for number in 4..50 {
        cluster.propose(ONE, [command(number)]);
        cluster.settle_among(&[ONE, TWO]);
        cluster.compact(ONE);
        cluster.beat(ONE);
        for (from, to) in [(ONE, THREE), (THREE, ONE)] {
            for _ in cluster.in_flight(from, to) {
                cluster.deliver(from, to);
            }
        }
    }
    cluster.applied(THREE).contains(&40)
}

#[test]
fn a_snapshot_arrives_although_the_leader_takes_another_after_each_chunk() {
    assert!(arrives_while_the_leader_compacts(Limits::default()));
    assert!(!arrives_while_the_leader_compacts(without_tail()));
}

#[test]
fn a_follower_that_lacks_less_than_a_snapshot_is_sent_the_log() {
    let mut cluster = compacted_with(Limits::default());
    assert_eq!(cluster.state(ONE).log.begin(), position(1, 1));
    cluster.start(THREE);
    cluster.beat_and_settle(ONE);
    assert_eq!(cluster.applied(THREE), [1, 2, 3]);
    assert_eq!(cluster.state(THREE).snapshot, None);
}

#[test]
fn a_log_keeps_no_more_for_a_follower_that_is_down_than_a_snapshot_has() {
    let mut cluster = compacted_with(Limits::default());

    for number in 4..20 {
        cluster.propose_and_settle(ONE, [command(number)]);
        cluster.compact(ONE);
        let log = &cluster.state(ONE).log;
        let tail = log.before().index - log.begin().index;
        assert!(tail <= cluster.applied(ONE).len() as u64);
    }
}

#[test]
fn a_newer_snapshot_replaces_one_that_is_being_sent_if_the_log_lacks_entries_between_them() {
    let mut cluster = after_chunks(2);
    cluster.propose(ONE, [command(4)]);
    cluster.settle_among(&[ONE, TWO]);
    cluster.compact(ONE);
    assert_eq!(received_chunks(&cluster), Some(0));
    cluster.settle();
    cluster.beat_and_settle(ONE);
    assert_eq!(cluster.applied(THREE), [1, 2, 3, 4]);
    assert_eq!(cluster.state(THREE).log.before(), position(1, 5));
}

#[test]
fn a_follower_whose_election_timeout_elapses_keeps_its_chunks_unless_it_enters_a_new_term() {
    for (pre_vote, next) in [(true, 2), (false, 0)] {
        let extensions = Extensions {
            pre_vote,
            ..Extensions::default()
        };
        let raft: Raft<Register> = Raft::new(3, Limits::default()).expect("a sensible number");
        let disks = vec![disk(9, &[]); 3];
        let mut cluster = Cluster::of(raft.with_extensions(extensions), disks);
        cluster.receive(TWO, ONE, install((8, 40), &[1, 2], 0));
        cluster.campaign(ONE);
        assert_eq!(cluster.state(ONE).installing.is_some(), pre_vote);
        if pre_vote {
            let effects = cluster.receive(TWO, ONE, install((8, 40), &[1, 2], 1));
            assert_eq!(sent(&effects), [(TWO, received((8, 40), next))]);
        }
    }
}

#[test]
fn a_new_leader_goes_on_from_its_own_snapshot() {
    let mut cluster = compacted();
    cluster.compact(TWO);
    cluster.start(THREE);
    cluster.beat(ONE);
    while received_chunks(&cluster) != Some(2) {
        cluster.deliver_at(0);
    }
    cluster.lose_all();
    cluster.crash(ONE);
    cluster.campaign_and_settle(TWO);
    assert!(cluster.leads(TWO));
    assert_eq!(cluster.applied(THREE), [1, 2, 3]);
}

#[test]
fn entries_that_a_snapshot_covers_are_passed_over() {
    let mut cluster = Cluster::on(vec![disk(9, &[]); 3]);
    install_all(&mut cluster, (1, 3), &[5]);
    let terms: &[Term] = &[1, 1, 1, 2];
    let effects = cluster.receive(TWO, ONE, append(9, (0, 0), terms, 0));
    assert_eq!(sent(&effects), [(TWO, appended(9, 4))]);
    assert_eq!(cluster.terms(ONE), [2]);
    // All of them: it has more than that.
    let effects = cluster.receive(TWO, ONE, append(9, (0, 0), &[1, 1], 0));
    assert_eq!(sent(&effects), [(TWO, appended(9, 3))]);
    assert_eq!(cluster.terms(ONE), [2]);
}

#[test]
fn a_late_word_of_what_a_snapshot_covers_changes_nothing_and_is_not_answered() {
    let mut cluster = Cluster::on(vec![disk(9, &[]); 3]);
    install_all(&mut cluster, (1, 3), &[5]);
    let before = cluster.state(ONE).clone();
    let (last, commit) = (position(1, 2), 2);
    let late = commit_notice(9, last, commit);
    let effects = cluster.receive(TWO, ONE, late);
    assert_eq!(*cluster.state(ONE), before);
    assert_eq!(sent(&effects), []);
}

#[test]
fn who_has_a_snapshot_votes_by_where_it_ends() {
    let mut cluster = Cluster::on(vec![disk(9, &[]); 3]);
    install_all(&mut cluster, (5, 3), &[5]);
    for (last, granted) in [((5, 2), false), ((4, 9), false), ((5, 3), true)] {
        let term = cluster.state(ONE).term + 1;
        let ask = request_vote(term, position(last.0, last.1));
        let effects = cluster.receive(TWO, ONE, ask);
        assert_eq!(sent(&effects), [(TWO, Message::Vote { term, granted })]);
    }
}

#[test]
fn what_a_disk_holds_after_a_snapshot_is_what_the_server_knows() {
    let durable = Durable {
        snapshot: Some(Arc::new(Snapshot {
            last: position(2, 3),
            chunks: chunks(&[8, 9]),
        })),
        log: {
            let mut log = log(&[1, 1, 2, 3]);
            log.compact(position(2, 3));
            log
        },
        ..disk(3, &[])
    };
    let mut cluster = Cluster::on(vec![durable.clone(), durable.clone(), durable]);
    assert_eq!(cluster.applied(ONE), [8, 9]);
    assert_eq!(cluster.state(ONE).commit, 3);
    cluster.campaign_and_settle(ONE);
    assert_eq!(cluster.applied(TWO), [8, 9, 34]);
}

/// Snapshots take long to write, and the server goes on meanwhile (thesis, §5.1).
#[test]
fn a_snapshot_covers_what_was_applied_when_it_was_taken_though_more_is_committed_when_it_replaces_the_log()
 {
    let mut cluster = Cluster::led(3);
    cluster.propose_and_settle(ONE, [command(1)]);
    assert_eq!(cluster.submit(ONE, Request::TakeSnapshot), []);
    cluster.propose_and_settle(ONE, [command(2), command(3)]);
    assert_eq!(cluster.terms(ONE).len(), 4, "the log has all entries");

    let effects = cluster.compact(ONE);
    let last = position(1, 2);
    assert_eq!(told(&effects), [Output::Compacted { last }]);
    let state = cluster.state(ONE);
    assert_eq!((state.log.before(), &state.taken), (last, &None));
    let snapshot = state.snapshot.as_ref().expect("a snapshot");
    assert_eq!(snapshot.chunks, chunks(&[1]));
    assert_eq!(cluster.terms(ONE), [1, 1]);

    // After a restart, the entries behind it are applied again.
    cluster.restart(ONE);
    assert_eq!(cluster.applied(ONE), [1]);
    cluster.elect_and_settle(ONE);
    assert_eq!(cluster.applied(ONE), [1, 2, 3]);
}

/// A cluster with a leader, whose servers mark their logs as committed after two entries.
fn marking() -> Cluster {
    let limits = Limits {
        unmarked_max: 2,
        ..Limits::default()
    };
    Cluster::led_with(3, limits)
}

/// A node writes it in advance.
#[test]
fn what_the_disk_has_once_a_snapshot_has_replaced_the_log_is_known_before() {
    let mut cluster = marking();
    for number in 1..=20 {
        for server in cluster.ids() {
            if number % 5 == 0 {
                cluster.submit(server, Request::TakeSnapshot);
            }
        }
        cluster.propose(ONE, [command(number), command(100 + number)]);
        if number % 3 > 0 {
            cluster.settle();
        }
        for server in cluster.ids() {
            let (state, protocol) = (cluster.state(server), cluster.protocol().of(server));
            let Some(snapshot) = &state.taken else {
                continue;
            };
            let mut expected = protocol.durable(state);
            expected.apply(&Record::Snapshot {
                snapshot: Arc::clone(snapshot),
                keeps_suffix: true,
            });
            assert!(state.log.committed() > 0);
            assert_eq!(state.durable_with(snapshot), expected, "{server:?}");
        }
        if number % 7 == 0 {
            cluster.ids().for_each(|server| {
                cluster.compact(server);
            });
        }
    }
}

#[test]
fn a_server_that_restarts_applies_at_once_what_is_marked_as_committed() {
    let mut cluster = marking();
    for number in 1..=4 {
        cluster.propose_and_settle(ONE, [command(number)]);
    }
    // Five entries are committed, the first of which does nothing: marked are four.
    cluster.restart(TWO);
    assert_eq!(cluster.applied(TWO), [1, 2, 3]);
}

#[test]
fn a_snapshot_that_was_taken_is_dropped_when_the_leader_sends_a_later_one() {
    let mut cluster = Cluster::led(3);
    cluster.propose_and_settle(ONE, [command(1)]);
    cluster.submit(ONE, Request::TakeSnapshot);
    assert!(cluster.state(ONE).taken.is_some());
    assert_eq!(
        install_all(&mut cluster, (9, 7), &[1, 2, 3]),
        appended(9, 7)
    );
    assert_eq!(cluster.state(ONE).taken, None);
    assert_eq!(cluster.compact(ONE), []);
}
