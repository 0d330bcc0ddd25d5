//! Which writes a crash loses, and what reports say about that.

use quorate::mutant::{Mutated, unforced};
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{Output, Record, Request, State, TwoPhaseCommit};
use quorate_actors::ProtocolModel;
use quorate_actors::faults::LostWrites;
use quorate_test_support::Text;

use crate::{exits_with, report};

const ATOMIC: &str = "disks are atomic";
const LAZY: &str = "a sync takes no time";
const ALL: &str = "a crash loses every write that is not synced yet";

/// The disks of each search of a check that passes.
fn disks_of(arguments: &str) -> Vec<&'static str> {
    let text = exits_with(0, &format!("check {arguments} --format json"));
    let reports = text.lines().filter(|it| it.starts_with('{'));
    let known = |line: &str| [ATOMIC, LAZY, ALL].into_iter().find(|it| line.contains(it));
    reports.map(|line| known(line).unwrap()).collect()
}

#[test]
fn every_check_loses_writes_at_its_own_size_or_at_a_smaller_one_unless_the_user_chooses() {
    for (arguments, disks) in [
        ("2pc --participants 1", &[LAZY][..]),
        ("2pc --participants 1 --restarts 2", &[LAZY]),
        ("2pc --participants 1 --transactions 2", &[LAZY]),
        ("2pc --participants 2 --cooperative", &[LAZY]),
        ("2pc --participants 1 --lost-writes none", &[ATOMIC]),
        ("2pc --participants 1 --lost-writes", &[ALL]),
        ("paxos --acceptors 1", &[LAZY]),
        ("paxos --acceptors 1 --lost-writes all", &[ALL]),
        ("paxos --acceptors 1 --proposers 3", &[ATOMIC, LAZY]),
        ("paxos --acceptors 1 --engine stateright", &[ATOMIC, LAZY]),
        (
            "paxos --acceptors 1 --proposers 1 --engine stateright-bfs",
            &[ATOMIC, LAZY],
        ),
        ("raft --servers 1", &[LAZY]),
        ("raft --servers 1 --lost-writes none", &[ATOMIC]),
        ("raft --servers 1 --any-terms --entries 1", &[ATOMIC, LAZY]),
        (
            "raft --commands 0 --safety --early-safety",
            &[ATOMIC, LAZY, LAZY, LAZY],
        ),
        (
            "raft --servers 1 --any-terms --entries 1 --lost-writes none",
            &[ATOMIC],
        ),
        ("multi-paxos --servers 2 --commands 1", &[LAZY]),
        ("raft --scenario retries --servers 2", &[LAZY]),
    ] {
        assert_eq!(disks_of(arguments), disks, "{arguments}");
    }
    // A mutant's size includes its disks.
    let (_, planted) = report("paxos --mutant keeps-own-value");
    planted["disks"].as_str().unwrap().assert_contains(ATOMIC);
    let (_, resized) = report("paxos --mutant keeps-own-value --acceptors 1");
    resized["disks"].as_str().unwrap().assert_contains(LAZY);
}

#[test]
fn the_smaller_sizes_catch_a_leader_that_counts_its_unsynced_writes() {
    for line in [
        "raft --mutant counts-unsynced-entries --commands 0 --terms 2 --early-safety",
        "multi-paxos --mutant counts-unsynced-votes --commands 3 --ballots 3 --slots 1 --rounds",
    ] {
        exits_with(1, &format!("check {line}"));
    }
}

#[test]
fn a_sample_from_the_start_needs_no_goal_that_only_faults_make_false() {
    exits_with(0, "sample paxos --from start --runs 5");
    exits_with(0, "sample 2pc --cooperative --from start --runs 5");
}

#[test]
fn each_command_prints_the_disks_that_it_assumed() {
    for (command, disks) in [
        ("check 2pc --participants 1", "a crash loses the writes"),
        ("check raft --servers 1 --lost-writes none", ATOMIC),
        ("sample paxos --runs 2", "a crash loses the writes"),
        ("simulate paxos --seeds 2", "a crash loses the writes"),
        ("sample paxos --runs 2 --lost-writes all", ALL),
        ("simulate 2pc --seeds 2 --lost-writes all", ALL),
        ("simulate raft --seeds 4 --steps 10", ATOMIC),
    ] {
        exits_with(0, command).assert_contains(disks);
    }
}

/// A coordinator that writes its epoch lazily, or not.
fn coordinator(is_lazy: bool) -> ProtocolModel<Mutated<TwoPhaseCommit>> {
    let mut protocol = Mutated::of(TwoPhaseCommit::new(1).unwrap());
    if is_lazy {
        protocol.effects =
            Some(|_, _, effects| unforced(effects, |it| matches!(it, Record::Started { .. })));
    }
    ProtocolModel::new(protocol)
        .request(ProcessId(0), Request::Begin)
        .admitting(|state, _| matches!(state, State::Coordinator(it) if it.begun == 0))
}

/// Whether the coordinator never assigns an id twice.
fn ids_are_unique(model: ProtocolModel<Mutated<TwoPhaseCommit>>, lost: Option<LostWrites>) -> bool {
    let check = model
        .check()
        .always("the next id is new", |states, outputs| {
            let State::Coordinator(own) = &*states[0] else {
                unreachable!("process 0 is the coordinator");
            };
            !outputs.iter().any(|(_, output)| {
                matches!(output, Output::Begun(id) if (id.epoch, id.number) > (own.epoch, own.begun))
            })
        })
        .partial_synchrony()
        .bound(|state| !matches!(state, State::Coordinator(it) if it.epoch > 2));
    let check = match lost {
        Some(lost) => lost.add_to(check),
        None => check,
    };
    check.check().properties[0].holds.unwrap()
}

#[test]
fn a_crash_loses_a_lazy_write_of_a_start() {
    assert!(ids_are_unique(coordinator(true).atomic_disks(), None));
    for lost in [None, Some(LostWrites::Lazy), Some(LostWrites::All)] {
        assert!(ids_are_unique(coordinator(false), lost));
        assert!(!ids_are_unique(coordinator(true), lost));
    }
}

#[test]
fn an_absent_server_returns_if_disks_lose_writes() {
    let size = "--scenario reads --clients w --owners 1 --absent 3 --live";
    for log in ["raft", "multi-paxos"] {
        exits_with(0, &format!("check {log} {size} --lost-writes lazy"));
    }
}

#[test]
fn a_planted_rollback_raises_each_alarm_in_both_logs() {
    let lost = "it has lost entry 1, which it has acknowledged";
    let contradicted = "a leader contradicts its committed entry 1";
    for (size, cause) in [
        ("raft", lost),
        ("multi-paxos", lost),
        (
            "raft --servers 3 --terms 1 --commands 0 --lost-writes none",
            contradicted,
        ),
        (
            "multi-paxos --servers 3 --commands 2 --lost-writes none --early-safety",
            contradicted,
        ),
    ] {
        let text = exits_with(1, &format!("check {size} --mutant rolls-back-its-disk"));
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        text.assert_contains_all(&["no rollback alarm (violated)", cause]);
    }
}
