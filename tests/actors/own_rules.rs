//! A user's rules get the checks and the commands of `cargo actors`.

use std::mem::discriminant;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{Record, TransactionId};
use quorate::{multi_paxos, paxos, raft, two_phase_commit};
use quorate_actors::Variant;
use quorate_test_support::{Text, checking_output, with_captured_output};

use crate::SCRATCH;
use crate::diagrams::assert_draws;

#[track_caller]
fn assert_status(expected: u8, variant: Variant, arguments: &str) {
    let words = ["variant"].into_iter().chain(arguments.split_whitespace());
    let status = variant.main_with_args(words);
    assert_eq!(status, ExitCode::from(expected), "{arguments}");
}

struct CommitsOldEntries;

impl raft::Rules for CommitsOldEntries {
    fn commits(&self, _: raft::Term, _: raft::Term) -> bool {
        true
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_default_checks_of_raft_find_figure_8() {
    checking_output(
        || assert_status(1, Variant::raft(&CommitsOldEntries), ""),
        |text| text.assert_contains_all(&["A variant of Raft", "Leader Completeness (violated)"]),
    );
}

struct VotesTwice;

impl raft::Rules for VotesTwice {
    fn may_vote(
        &self,
        current: raft::Term,
        asked: raft::Term,
        _: Option<ProcessId>,
        _: ProcessId,
    ) -> bool {
        asked == current
    }
}

#[test]
fn the_first_violation_ends_the_checks_and_comes_from_the_simplest_size() {
    let file = Path::new(SCRATCH).join("variant.svg");
    checking_output(
        || {
            let _ = std::fs::remove_file(&file);
            let words = ["variant".as_ref(), "--svg".as_ref(), file.as_os_str()];
            let status = Variant::raft(&VotesTwice).main_with_args(words);
            assert_eq!(status, ExitCode::from(1));
        },
        |text| {
            assert_eq!(text.matches("(violated)").count(), 1, "{text}");
            assert_draws(&text, &file, "A variant of Raft violates “Election Safety”");
            text.assert_contains_all(&["3 servers, 1 term", "were both elected in term 1"]);
        },
    );
}

#[test]
fn a_walk_that_fails_has_a_line_in_the_json_of_the_default_checks() {
    checking_output(
        // The limit keeps the exhaustive searches from finding the bug first.
        || {
            assert_status(
                1,
                Variant::raft(&VotesTwice),
                "--stop-at-states 1 --format json",
            )
        },
        |text| {
            let walks = text.lines().find(|it| it.contains("\"first_seed\""));
            walks.expect(&text).assert_contains("\"holds\":false");
        },
    );
}

struct KeepsOwnValue;

impl paxos::Rules for KeepsOwnValue {
    fn adopts(&self, _: Option<paxos::Ballot>, _: paxos::Ballot, _: usize) -> bool {
        false
    }
}

impl multi_paxos::Rules for KeepsOwnValue {
    fn adopts(&self, _: u64, _: u64) -> bool {
        false
    }
}

#[test]
fn the_default_checks_of_paxos_and_multi_paxos_follow_the_variant() {
    checking_output(
        || {
            assert_status(1, Variant::paxos(&KeepsOwnValue), "");
            assert_status(1, Variant::multi_paxos(&KeepsOwnValue), "check");
        },
        |text| {
            text.assert_contains_all(&["agreement (violated)", "one value in each slot (violated)"])
        },
    );
}

/// Writes records of one kind lazily, or else a participant's own aborts.
struct Lazy(Option<Record>);

impl two_phase_commit::Rules for Lazy {
    fn forces(&self, record: &Record) -> bool {
        self.0.as_ref().map(discriminant) != Some(discriminant(record))
            && two_phase_commit::Published.forces(record)
    }

    fn forces_own_abort(&self) -> bool {
        self.0.is_some()
    }
}

#[test]
fn the_default_checks_of_two_phase_commit_need_each_forced_record() {
    let transaction = TransactionId::default();
    let records = [
        Some(Record::Started { epoch: 0 }),
        Some(Record::Commit {
            transaction,
            participants: [].into(),
        }),
        Some(Record::Prepared {
            transaction,
            peers: [].into(),
        }),
        Some(Record::Committed { transaction }),
        None,
    ];
    checking_output(
        || {
            for record in records {
                let rules = Box::leak(Box::new(Lazy(record)));
                assert_status(1, Variant::two_phase_commit(rules), "");
            }
        },
        |text| assert_eq!(text.matches("A variant of two").count(), 5, "{text}"),
    );
}

/// The published rules, which note that they were asked.
struct Watched(AtomicBool);

impl raft::Rules for Watched {
    fn commits(&self, entry: raft::Term, current: raft::Term) -> bool {
        self.0.store(true, Ordering::Relaxed);
        entry == current
    }
}

impl two_phase_commit::Rules for Watched {
    fn epoch(&self, recovered: u64) -> u64 {
        self.0.store(true, Ordering::Relaxed);
        recovered + 1
    }
}

#[test]
fn each_command_runs_the_variant_with_or_without_the_name_of_its_protocol() {
    static RULES: Watched = Watched(AtomicBool::new(false));
    let (raft, commit) = (Variant::raft(&RULES), Variant::two_phase_commit(&RULES));
    with_captured_output(|| {
        for (variant, arguments) in [
            (&raft, "--servers 1"),
            (&raft, "check --servers 1 --engine stateright"),
            (&raft, "check --safety raft --servers 1"),
            (&raft, "check --scenario reads --owners 1 --clients w"),
            (&raft, "simulate --seeds 1 --steps 100"),
            (&raft, "sample raft --runs 1 --from start"),
            (&commit, "simulate --participants 1 --seeds 1"),
            (&commit, "check two-phase-commit --participants 1"),
        ] {
            assert_status(0, variant.clone(), arguments);
            assert!(RULES.0.swap(false, Ordering::Relaxed), "{arguments}");
        }
    });
}

#[test]
fn listed_checks_replace_the_default_ones_and_lose_writes_unless_they_say_otherwise() {
    let checks = ["--servers 1", "  --servers=2  --lost-writes none --terms 1"];
    let variant = Variant::raft(&raft::Published).checks(checks);
    checking_output(
        || {
            assert_status(0, variant.clone(), "--list");
            assert_status(0, variant.clone(), "check");
        },
        |text| {
            let commands = text.lines().filter_map(|it| it.split_once(" check raft "));
            let expected = [
                "--servers 1 --lost-writes=lazy",
                "--servers=2 --lost-writes none --terms 1",
            ];
            assert_eq!(Vec::from_iter(commands.map(|it| it.1)), expected.repeat(2));
        },
    );
}

#[test]
fn a_variant_keeps_its_servers_at_the_sizes_that_lose_writes() {
    let size = "check --servers 4 --terms 1 --commands 0 --rounds";
    checking_output(
        || assert_status(0, Variant::raft(&raft::Published), size),
        |text| {
            text.assert_contains("4 servers, 1 term, 0 commands, crashes lose");
            text.assert_lacks("3 servers");
        },
    );
}

#[test]
fn what_a_variant_cannot_do_is_refused_with_its_cause() {
    let variant = || Variant::raft(&raft::Published);
    let listing = |check: &str| variant().checks(["--servers 1", check]);
    let cases = [
        (variant(), "check paxos", "the known ones are: raft"),
        (variant(), "check --mutant figure-8", "omit --mutant"),
        (variant(), "simulate --mutant figure-8", "omit --mutant"),
        (variant(), "mutants", "there is no mutant to check"),
        (variant(), "chek", "'chek'"),
        (variant().checks([""; 0]), "", "lists no check"),
        (listing("--sevrers 4"), "", "the check \"--sevrers 4 "),
        (listing("--deaf 4"), "", "--deaf exceeds --servers"),
        (listing("--property blue"), "", "no property 'blue'"),
        (
            listing("--time=1"),
            "",
            "--time belongs on the command line",
        ),
    ];
    checking_output(
        || {
            for (variant, arguments, _) in &cases {
                assert_status(2, variant.clone(), arguments);
            }
        },
        |text| {
            for (_, _, cause) in &cases {
                text.assert_contains(cause);
            }
            text.assert_lacks("passed   ");
        },
    );
}
