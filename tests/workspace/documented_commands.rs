//! The commands in the manual's `sh` blocks.

use quorate_test_support::documentation::{QUORATE, pages};

#[test]
fn every_documented_command_that_no_test_runs_says_why() {
    for (page, examples) in pages() {
        // `tools/follow-tutorial` runs all commands of these pages in `.ci/nightly`.
        if page.ends_with("your-own/tutorial.md") || page.ends_with("your-own/state-machine.md") {
            continue;
        }
        for example in examples {
            let is_run = example
                .arguments_of(&["cargo actors", "cargo catalogue", "cargo plain"])
                .is_some()
                || example.arguments_of(&QUORATE).is_some()
                || example.is_fault();
            assert!(is_run || example.is_skipped(), "{page:?}: {example:?}");
        }
    }
}
