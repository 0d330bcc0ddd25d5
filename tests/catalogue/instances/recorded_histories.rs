//! The history checker reads the files that the `quorate` program writes.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use quorate::consistency::{Budget, Consistency};
use quorate_histories::{Finding, Reading};
use quorate_test_support::{command_of, json_rows, succeeds, words};
use tempfile::TempDir;

/// Builds `quorate` from the working tree, and returns its path. Building it for the suite
/// `commands` reuses the libraries that `cargo test` has compiled.
fn build_quorate() -> PathBuf {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(words(
        "test --no-run --test commands --message-format json-render-diagnostics",
    ));
    cargo.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    // Cargo sets these variables for a test, and some build scripts run again if they change.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(&name);
        }
    }
    let messages = json_rows(succeeds(cargo.stderr(Stdio::inherit())));
    let named = messages
        .iter()
        .filter(|it| it["target"]["name"] == "quorate");
    let mut programs = named.filter_map(|it| it["executable"].as_str());
    programs.next().expect("Cargo builds the program").into()
}

fn directory() -> TempDir {
    tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap()
}

/// The verdict of `cargo catalogue history`.
fn is_linearizable(file: &Path) -> bool {
    let bytes = std::fs::read(file).unwrap();
    let history = quorate_histories::read(&bytes[..], &Reading::default()).unwrap();
    assert!(history.operations() > 20);
    let judged = history.judge(Consistency::Linearizable, Budget::new(10_000_000));
    judged.unwrap().into_iter().all(|it| match it.finding {
        Finding::Holds(_) => true,
        Finding::Violated(_) => false,
        Finding::Undecided => panic!("{:?} is undecided", it.object),
    })
}

#[test]
#[ignore = "builds the quorate program: .ci/run runs it"]
fn the_history_checker_reads_the_history_of_each_protocol() {
    let (quorate, directory) = (build_quorate(), directory());
    for flags in [
        "simulate --seed 1 --protocol raft",
        "simulate --seed 1 --protocol multi-paxos",
        "simulate --seed 1 --protocol paxos",
        "simulate --seed 1 --protocol 2pc",
        "bench --protocol raft --clients 3 --keys 100 --seconds 0.3",
        "bench --protocol paxos --clients 3 --keys 100 --seconds 0.3",
    ] {
        let file = directory.path().join(flags.replace(' ', ""));
        let mut command = command_of(&quorate, words(flags));
        succeeds(command.arg("--history").arg(&file).current_dir(&directory));
        assert!(is_linearizable(&file), "{flags}");
    }
}

#[test]
#[ignore = "builds the quorate program: .ci/run runs it"]
fn the_history_checker_confirms_the_violations_that_a_simulation_without_syncs_reports() {
    let (quorate, directory) = (build_quorate(), directory());
    let file = directory.path().join("history.ndjson");
    for protocol in ["raft", "paxos", "2pc"] {
        let reports_a_violation = |seed: u32| {
            let flags = format!(
                "simulate --ignore-syncs --protocol {protocol} --seed {seed} --format json"
            );
            let mut command = command_of(&quorate, words(&flags));
            command.arg("--history").arg(&file).current_dir(&directory);
            let rows = json_rows(command.output().unwrap().stdout);
            rows.iter()
                .any(|row| !row["violations"]["inconsistent-history"].is_null())
        };
        assert!(
            (0..200).any(reports_a_violation),
            "no seed of {protocol} fails"
        );
        assert!(!is_linearizable(&file), "{protocol}");
    }
}
