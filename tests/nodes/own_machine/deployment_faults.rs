//! No value of a user wedges a `Deployment`, or makes it lose data.

use std::time::Duration;

use quorate::replicated_log::{Batch, Entry, Origin, Output, Proposal, Request};
use quorate_test_support::eventually;

use super::deployed::{Deployed, Log, describe, on_both_logs, propose};
use super::jobs::{Command, Feature, Flaw, Note, Supported, add, assert_fails};
use super::own_process::in_own_process;

on_both_logs! {
    a_snapshot_that_does_not_read_back_never_replaces_the_log,
    #[ignore = "slow: .ci/run runs it"]
    a_follower_that_has_missed_ten_megabytes_catches_up,
    #[ignore = "slow: .ci/run runs it"]
    a_snapshot_with_ten_megabytes_of_cached_replies_is_transferred,
    #[ignore = "slow: .ci/run runs it"]
    a_follower_catches_up_on_a_backlog_of_tiny_commands,
    a_command_that_fits_a_request_but_no_message_is_refused,
    a_command_that_does_not_decode_is_refused_with_the_cause,
    start_fails_if_a_record_does_not_decode,
    start_fails_if_the_machine_rejects_its_snapshot,
    #[ignore = "slow: .ci/run runs it"]
    an_idle_cluster_with_default_timers_keeps_its_leader,
    a_slow_apply_causes_a_warning_that_names_the_setting,
}

fn a_snapshot_that_does_not_read_back_never_replaces_the_log<P: Log>() {
    let mut cluster = Deployed::<P>::alone();
    cluster.execute(add(1));
    for (flaw, cause) in [
        (Flaw::Undecodable, "skip_serializing_if"),
        (Flaw::Rejected, "rejects the result of `snapshot`"),
        (Flaw::Panics, "panicked"),
        (Flaw::SnapshotPanics, "panicked"),
        (Flaw::OmitsCount, "an omitted field"),
    ] {
        cluster.execute(Command::SetFlaw(Some(flaw)));
        assert_fails(cluster.submit(0, &Request::Compact), cause);
        assert_fails(cluster.submit(0, &Request::TakeSnapshot), cause);
    }
    cluster.start(0).unwrap();
    cluster.execute(Command::SetFlaw(None));
    cluster.submit(0, &Request::Compact).unwrap();
    cluster.start(0).unwrap();
    assert_eq!(cluster.execute(add(1)), 2);
}

fn a_follower_that_has_missed_ten_megabytes_catches_up<P: Log>() {
    let mut cluster = Deployed::<P>::majority();
    for _ in 0..100 {
        cluster.execute(add(100_000));
    }
    cluster.rely_on_the_absent_node();
    assert_eq!(cluster.execute(add(1)), 101);
}

fn a_snapshot_with_ten_megabytes_of_cached_replies_is_transferred<P: Log>() {
    let mut cluster = Deployed::<P>::majority();
    for _ in 0..100 {
        cluster.execute(Command::Fetch(100_000));
    }
    cluster.submit(1, &Request::Compact).unwrap();
    cluster.execute(add(1));
    // A restart drops the entries that a leader keeps for lagging followers.
    cluster.start(1).unwrap();
    cluster.rely_on_the_absent_node();
    assert_eq!(cluster.execute(add(1)), 2);
}

fn a_follower_catches_up_on_a_backlog_of_tiny_commands<P: Log>() {
    const BATCH: u64 = 5000;
    let mut cluster = Deployed::<P>::majority();
    for _ in 0..14 {
        let first = cluster.open();
        let proposals = (1..=BATCH).map(|sequence| Proposal::Command {
            origin: Some(Origin { sequence, ..first }),
            command: add(0),
        });
        cluster.at_leader(&Request::Propose(proposals.collect()));
    }
    cluster.rely_on_the_absent_node();
    assert_eq!(cluster.execute(add(0)), 14 * BATCH + 1);
}

fn a_command_that_fits_a_request_but_no_message_is_refused<P: Log>() {
    let cluster = Deployed::<P>::alone();
    cluster.execute(add(1));
    assert_fails(
        cluster.submit(0, &propose(None, add(8_388_580))),
        "the limit is 8388352",
    );
    assert_eq!(cluster.execute(add(1)), 2);
}

fn a_command_that_does_not_decode_is_refused_with_the_cause<P: Log>() {
    let request = propose(None, Command::Undecodable(Note::default()));
    assert_fails(
        Deployed::<P>::alone().submit(0, &request),
        "no effect: postcard cannot decode",
    );
}

fn start_fails_if_a_record_does_not_decode<P: Log>() {
    let (mut cluster, feature) = (Deployed::<P>::alone(), Feature::unique());
    cluster.execute(Command::Use(Supported(feature)));
    cluster.execute(add(1));
    feature.retire();
    assert_fails(cluster.start(0), "node-0");
    feature.revive();
    cluster.start(0).unwrap();
    assert_eq!(cluster.execute(add(1)), 2);
}

fn start_fails_if_the_machine_rejects_its_snapshot<P: Log>() {
    let (mut cluster, feature) = (Deployed::<P>::alone(), Feature::unique());
    cluster.execute(Command::SetFlaw(Some(Flaw::RejectedOnceRetired(feature))));
    // The snapshot is written lazily, so a node that stops at once may recover from its log.
    eventually(|| {
        feature.revive();
        cluster.execute(add(1));
        cluster.submit(0, &Request::Compact).unwrap();
        cluster.execute(add(1));
        feature.retire();
        cluster.start(0).is_err()
    });
    assert_fails(cluster.start(0), "`StateMachine::restore`");
}

fn an_idle_cluster_with_default_timers_keeps_its_leader<P: Log>() {
    let cluster = Deployed::<P>::new(describe(3).timeout(Duration::from_secs(2)), 3);
    let term = || match cluster.at_leader(&propose(None, add(0))) {
        Output::Committed { by, .. } => by,
        other => panic!("{other:?}"),
    };
    // A busy machine can cause an election, so one quiet period suffices.
    let has_quiet_period = (0..5).any(|_| {
        let before = term();
        // This request sends no message and has no response, so it lasts for the whole timeout.
        cluster.submit(0, &Request::TakeSnapshot).unwrap_err();
        term() == before
    });
    assert!(has_quiet_period, "the term has reached {}", term());
}

fn a_slow_apply_causes_a_warning_that_names_the_setting<P: Log>() {
    in_own_process(&["raise the timeout with `Deployment::timeouts`"], || {
        Deployed::<P>::alone().execute(Command::Work(Duration::from_millis(200)));
    });
}

#[test]
fn a_message_has_a_limited_number_of_entries_however_tiny_they_are() {
    let mut log = quorate::raft::Log::<u8>::default();
    for _ in 0..2 {
        log.append(Batch::new(1, vec![Entry::NoOp; 40_000]));
    }
    let (entries, _) = log.slice(1, 1 << 20, |_| 1);
    assert_eq!(entries.len(), 65_536);
}
