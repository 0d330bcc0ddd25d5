//! The examples of `docs/guide/variants.md`.

use std::process::{Command, ExitCode};

use quorate::protocol::ProcessSet;
use quorate::raft::{Configuration, Purpose, Rules, Term};
use quorate_actors::{Variant, raft};
use quorate_test_support::{Text, checking_output, status_and_text, succeeds};

const FLEXIBLE_QUORUMS: &str = env!("CARGO_BIN_EXE_flexible-quorums");

/// The output of an example that must pass, and must leave no files behind.
fn output_of(program: &str) -> String {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let (status, text) = status_and_text(Command::new(program).current_dir(&directory));
    assert_eq!(status, 0, "{text}");
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);
    text
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_example_checks_flexible_quorums_and_measures_both_variants() {
    let text = output_of(FLEXIBLE_QUORUMS);
    assert_eq!(text.matches("passed ").count(), 3, "{text}");
    assert_eq!(text.matches("syncs for each request").count(), 2, "{text}");
}

#[test]
fn lazy_commits_pass_their_checks_and_need_fewer_syncs() {
    let text = output_of(env!("CARGO_BIN_EXE_lazy-commit"));
    let syncs = |label: &str| {
        let (_, rest) = text.split_once(label).unwrap();
        rest.split_whitespace()
            .next()
            .unwrap()
            .parse::<f64>()
            .unwrap()
    };
    assert!(syncs("lazy commit:") < syncs("published:"), "{text}");
}

/// The flags of the checks that the example of flexible quorums lists.
fn checks() -> Vec<String> {
    let listed = succeeds(Command::new(FLEXIBLE_QUORUMS).arg("--list"));
    let flags = listed
        .lines()
        .map(|it| it.split_once(" check raft ").unwrap().1);
    flags.map(str::to_owned).collect()
}

struct Flexible {
    election: usize,
    others: usize,
    commits_old_entries: bool,
}

const CORRECT: Flexible = Flexible {
    election: 3,
    others: 2,
    commits_old_entries: false,
};

impl Rules for Flexible {
    fn is_quorum(&self, _: &Configuration, purpose: Purpose, servers: ProcessSet) -> bool {
        match purpose {
            Purpose::Election => servers.len() >= self.election,
            _ => servers.len() >= self.others,
        }
    }

    fn commits(&self, entry: Term, current: Term) -> bool {
        self.commits_old_entries || entry == current
    }
}

fn assert_fails(rules: &'static Flexible, property: &str) {
    checking_output(
        || {
            let status = Variant::raft(rules)
                .checks(checks())
                .main_with_args(["variant"]);
            assert_eq!(status, ExitCode::from(1));
        },
        |text| text.assert_contains(&format!("{property} (violated)")),
    );
}

#[test]
fn the_checks_of_the_example_refute_elections_by_two_servers() {
    const RULES: Flexible = Flexible {
        election: 2,
        others: 3,
        ..CORRECT
    };
    assert_fails(&RULES, "Election Safety");
}

#[test]
fn the_checks_of_the_example_refute_commits_by_one_server() {
    const RULES: Flexible = Flexible {
        others: 1,
        ..CORRECT
    };
    assert_fails(&RULES, "Leader Completeness");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_checks_of_the_example_find_figure_8() {
    const RULES: Flexible = Flexible {
        commits_old_entries: true,
        ..CORRECT
    };
    assert_fails(&RULES, "Leader Completeness");
}

#[test]
fn the_first_check_of_the_example_finds_a_copy_that_counts_before_its_sync() {
    let mut all = raft::mutants::without_clients().into_iter();
    let mut code = all
        .find(|it| it.name == "counts-unsynced-entries")
        .unwrap()
        .code;
    code.rules = &CORRECT;
    let flags = checks().remove(0);
    let size =
        <raft::Size as clap::Parser>::parse_from(["raft"].into_iter().chain(flags.split(' ')));
    let report = raft::check(size, code).check();
    let property = report
        .properties
        .iter()
        .find(|it| it.name == "Leader Completeness");
    assert_eq!(property.unwrap().holds, Some(false));
}
