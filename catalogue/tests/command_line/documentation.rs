//! Tests the `cargo models` commands that appear in the documentation.

use std::path::Path;

use quorate_test_support::Running;
use quorate_test_support::documentation::{QUORATE, in_directory, pages};

use crate::PROGRAM;

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_documented_commands_of_the_checker_work() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let mut count = 0;
    for example in pages().iter().flat_map(|(_, examples)| examples) {
        let Some(arguments) = example.arguments_of(&["cargo models"]) else {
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
    assert!(count > 50, "only {count} commands were found");
}

#[test]
fn every_documented_command_that_no_test_runs_says_why() {
    for (page, examples) in pages() {
        // `tools/tutorial` runs all commands of these pages in `.ci/nightly`.
        if page.ends_with("your-own/tutorial.md") || page.ends_with("your-own/state-machine.md") {
            continue;
        }
        for example in examples {
            let is_run = example
                .arguments_of(&["cargo actors", "cargo models"])
                .is_some()
                || example.arguments_of(&QUORATE).is_some()
                || example.is_fault();
            assert!(is_run || example.is_skipped(), "{page:?}: {example:?}");
        }
    }
}
