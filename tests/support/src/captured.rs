//! Runs tests that print as child processes.

use std::process::Command;

use crate::commands::status_and_text;

const IS_CHILD: &str = "QUORATE_TEST_IS_CHILD";
const FINISHED: &str = "The body of the test has returned.";

/// Runs the body of the current test in a child process, and shows its output only if it fails. A
/// command line writes directly to standard output, which the test harness does not capture.
pub fn with_captured_output(body: impl FnOnce()) {
    checking_output(body, |_| ());
}

/// Like [`with_captured_output`], but then passes the body's output to `check`.
pub fn checking_output(body: impl FnOnce(), check: impl FnOnce(String)) {
    if std::env::var_os(IS_CHILD).is_some() {
        body();
        println!("{FINISHED}");
        return;
    }
    let thread = std::thread::current();
    let test = thread.name().expect("the thread has the name of its test");
    check(output_of_test(test));
}

/// The output of a test that uses [`with_captured_output`]. The test must pass.
pub fn output_of_test(test: &str) -> String {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args([test, "--exact", "--include-ignored", "--nocapture"]);
    let (status, text) = status_and_text(command.env(IS_CHILD, "1"));
    // A name that matches no test would also exit with 0.
    assert!(status == 0 && text.contains(FINISHED), "{text}");
    text
}
