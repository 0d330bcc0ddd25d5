//! Tests the `cargo catalogue` commands that appear in the documentation.

use std::path::Path;

use quorate_test_support::documentation::{in_directory, pages};
use quorate_test_support::{Running, succeeds};

use crate::PROGRAM;

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_documented_commands_of_the_checker_work() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let mut count = 0;
    for example in pages().iter().flat_map(|(_, examples)| examples) {
        let Some(arguments) = example.arguments_of(&["cargo catalogue"]) else {
            continue;
        };
        count += 1;
        if !example.is_server() {
            example.assert_works(PROGRAM, arguments, directory);
            continue;
        }
        let arguments = format!("{arguments} --address 127.0.0.1:0");
        let command = in_directory(PROGRAM, &arguments, directory);
        let host = Running::watch_stdout(command).announced_host();
        assert!(host.starts_with("127.0.0.1:"), "{example:?}: {host}");
    }
    assert!(count > 35, "only {count} commands were found");
}

#[test]
fn the_diagrams_of_three_phase_commit_in_the_guide_are_its_counterexamples() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let guide = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/guide");
    let run = |arguments: &str| succeeds(&mut in_directory(PROGRAM, arguments, directory));
    for (command, subject, file) in [
        (
            "mutants",
            "--mutant timeouts-alone",
            "three-phase-commit.svg",
        ),
        ("check", "--instance partition", "partition.svg"),
    ] {
        let report = run(&format!("{command} 3pc {subject}"));
        let (_, steps) = report.split_once("#/steps/").unwrap();
        let steps = steps.split_whitespace().next().unwrap();
        let draw = format!("draw 3pc {subject} --run {steps} --svg");
        run(&format!("{draw} {file}"));
        let read = |directory: &Path| std::fs::read_to_string(directory.join(file)).unwrap();
        assert!(
            read(directory) == read(&guide),
            "draw it again: cargo catalogue {draw} docs/guide/{file}"
        );
    }
}
