//! No value of a user wedges a `state_machine::Cluster`, or makes it lose data.

use std::time::{Duration, Instant};

use quorate::codec::{self, VALUE_BYTES_MAX};
use quorate_node::state_machine::Leadership;
use quorate_test_support::Text;

use super::jobs::{Command, Feature, Flaw, Note, Supported, add, assert_fails};
use super::own_process::{counted, in_own_process, standard_error_of};
use super::served::{Log, Served, on_both_logs};

on_both_logs! {
    #[ignore = "slow: .ci/run runs it"]
    a_snapshot_that_does_not_read_back_is_reported_and_never_replaces_the_log,
    #[ignore = "slow: .ci/run runs it"]
    a_follower_that_has_missed_ten_megabytes_and_the_longest_command_catches_up,
    #[ignore = "slow: .ci/run runs it"]
    a_snapshot_with_ten_megabytes_of_cached_replies_is_transferred,
    a_value_that_does_not_survive_the_codec_fails_only_its_own_request,
    start_fails_if_a_command_does_not_decode,
    start_fails_if_the_machine_rejects_its_snapshot,
    #[ignore = "slow: .ci/run runs it"]
    a_snapshot_that_a_follower_rejects_is_sent_again_only_after_a_pause,
    #[ignore = "slow: .ci/run runs it"]
    a_follower_that_has_rejected_two_snapshots_keeps_following_its_only_possible_leader,
    #[ignore = "slow: .ci/run runs it"]
    an_idle_cluster_keeps_its_leader,
    a_slow_apply_is_counted_and_causes_a_warning_that_names_the_setting,
}

fn a_snapshot_that_does_not_read_back_is_reported_and_never_replaces_the_log(log: Log) {
    let alerts = [
        "skip_serializing_if",
        "rejects the result of `snapshot`",
        "a chunk is unexpected",
        "a job is missing",
        "an omitted field",
    ];
    in_own_process(&alerts, || {
        for flaw in [
            Flaw::Undecodable,
            Flaw::Rejected,
            Flaw::Panics,
            Flaw::SnapshotPanics,
            Flaw::OmitsCount,
        ] {
            let mut served = Served::new(log.of(1).snapshot_bytes(1000), 1);
            let refused = counted("quorate_snapshots_refused_total");
            served.execute(Command::SetFlaw(Some(flaw)));
            served.execute(add(2000));
            served.write_until(|| counted("quorate_snapshots_refused_total") > refused);
            served.start(0).unwrap();
            assert_eq!(served.status(0).snapshot, 0, "{flaw:?}");
            assert_eq!(served.execute(Command::SetFlaw(None)), 1);
            let taken = counted("quorate_snapshots_total");
            served.write_until(|| counted("quorate_snapshots_total") > taken);
        }
    });
}

fn a_follower_that_has_missed_ten_megabytes_and_the_longest_command_catches_up(log: Log) {
    // An unoptimised build on a busy machine needs seconds for a step with the longest command.
    let mut served = Served::new(log.of(3).election_timeout(Duration::from_secs(3)), 2);
    for _ in 0..100 {
        served.execute(add(100_000));
    }
    let longest = add(VALUE_BYTES_MAX - 5);
    assert_eq!(codec::size(&longest), VALUE_BYTES_MAX);
    served.execute(longest);
    served.start(2).unwrap();
    served.elect(2);
    assert_eq!(served.execute(add(1)), 102);
}

fn a_snapshot_with_ten_megabytes_of_cached_replies_is_transferred(log: Log) {
    let mut served = Served::new(log.of(3).snapshot_bytes(100_000), 2);
    for _ in 0..100 {
        served.execute(Command::Fetch(100_000));
        served.client = served.cluster.client().unwrap();
    }
    served.execute(add(200_000));
    for node in [0, 1] {
        served.write_until(|| served.status(node).snapshot > 200);
    }
    // A restart drops the entries that a leader keeps for lagging followers.
    for node in [0, 1, 2] {
        served.start(node).unwrap();
    }
    served.elect(2);
    assert_eq!(served.execute(add(1)), 2);
}

fn a_value_that_does_not_survive_the_codec_fails_only_its_own_request(log: Log) {
    let served = Served::new(log.of(1), 1);
    for (command, cause) in [
        (add(8_388_580), "the limit is 8388352"),
        (add(VALUE_BYTES_MAX - 4), "no effect: a value of"),
        (
            Command::Undecodable(Note::default()),
            "no effect: postcard cannot decode",
        ),
        (Command::Lossy { priority: 1 }, "skipped field"),
        (
            Command::Fetch(VALUE_BYTES_MAX),
            "the command was applied, but the reply has",
        ),
    ] {
        assert_fails(served.run(served.client.execute(&command)), cause);
    }
    let query = |bytes| served.run(served.client.query(&bytes));
    assert_fails(query(VALUE_BYTES_MAX - 5), "no effect: the reply has");
    assert_eq!(
        codec::size(&query(VALUE_BYTES_MAX - 6).unwrap()),
        VALUE_BYTES_MAX
    );
    assert_eq!(served.execute(add(1)), 1);
}

fn start_fails_if_a_command_does_not_decode(log: Log) {
    let (mut served, feature) = (Served::new(log.of(1), 1), Feature::unique());
    served.execute(Command::Use(Supported(feature)));
    served.execute(add(1));
    feature.retire();
    assert_fails(served.start(0), "node-0");
    feature.revive();
    served.start(0).unwrap();
    assert_eq!(served.execute(add(1)), 2);
}

fn start_fails_if_the_machine_rejects_its_snapshot(log: Log) {
    let mut served = Served::new(log.of(1).snapshot_bytes(100), 1);
    let feature = Feature::unique();
    served.execute(Command::SetFlaw(Some(Flaw::RejectedOnceRetired(feature))));
    served.await_snapshot(0);
    served.stop(0);
    feature.retire();
    assert_fails(served.start(0), "`StateMachine::restore`");
}

/// Runs nodes 0 and 1, which have compacted the entries that node 2 lacks.
fn with_snapshot_for_node_2(log: Log, flaw: Flaw) -> Served {
    let mut served = Served::new(log.of(3).snapshot_bytes(1000), 2);
    served.execute(Command::SetFlaw(Some(flaw)));
    served.execute(add(2000));
    served.await_snapshot(0);
    served.await_snapshot(1);
    // A restart drops the entries that a leader keeps for lagging followers.
    served.start(0).unwrap();
    served.start(1).unwrap();
    served.execute(add(1));
    served
}

fn a_follower_that_has_rejected_two_snapshots_keeps_following_its_only_possible_leader(log: Log) {
    let errors = standard_error_of(|| {
        let mut served = with_snapshot_for_node_2(log, Flaw::RejectedAtFirst(2, 2));
        served.stop(1);
        served.start(2).unwrap();
        assert_eq!(served.execute(add(1)), 3);
        assert_eq!(counted("rejected_snapshots"), 2);
    });
    if let Some(errors) = errors {
        errors.assert_lacks("as a leader or a candidate");
        errors.assert_contains_all(&["the next one after 50.0ms", "the next one after 100.0ms"]);
    }
}

fn a_snapshot_that_a_follower_rejects_is_sent_again_only_after_a_pause(log: Log) {
    in_own_process(&["`StateMachine::restore` rejects"], || {
        let mut served = with_snapshot_for_node_2(log, Flaw::RejectedAt(2));
        let began = Instant::now();
        served.start(2).unwrap();
        served.write_until(|| counted("rejected_snapshots") >= 2);
        for _ in 0..200 {
            served.execute(add(1));
        }
        // The pauses double from 50 ms, so the seventh and all later ones last 2.4 s.
        let rejected = counted("rejected_snapshots");
        assert!(rejected <= 8 + began.elapsed().as_secs(), "{rejected}");
    });
}

fn an_idle_cluster_keeps_its_leader(log: Log) {
    let served = Served::new(log.of(3), 3);
    let mut leadership = served.nodes[&0].leadership();
    served.run(async {
        // A busy machine can cause an election, so one quiet period suffices.
        for _ in 0..5 {
            leadership
                .wait_for(|it: &Leadership| it.leader.is_some())
                .await
                .unwrap();
            let change = tokio::time::timeout(Duration::from_secs(2), leadership.changed());
            if change.await.is_err() {
                return;
            }
        }
        panic!("the leader keeps changing");
    });
}

fn a_slow_apply_is_counted_and_causes_a_warning_that_names_the_setting(log: Log) {
    in_own_process(
        &["raise the timeout with `Cluster::election_timeout`"],
        || {
            Served::new(log.of(1), 1).execute(Command::Work(Duration::from_millis(200)));
            assert_ne!(counted("quorate_slow_steps_total"), 0);
        },
    );
}
