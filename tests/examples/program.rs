//! Runs the examples as child processes.

use quorate_test_support::{command_of, status_and_text};

/// The exit status, and the standard output followed by the standard error.
pub fn run(program: &str, arguments: &[&str]) -> (i32, String) {
    status_and_text(&mut command_of(program, arguments))
}
