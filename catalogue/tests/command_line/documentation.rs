//! Tests the `cargo catalogue` commands that appear in the documentation.

use std::path::Path;

use quorate_test_support::Running;
use quorate_test_support::documentation::{in_directory, pages};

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
    assert!(count > 50, "only {count} commands were found");
}
