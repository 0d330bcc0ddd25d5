//! Builds commands, and runs them to their end.

use std::ffi::OsStr;
use std::io::Write;
use std::process::{Command, Output, Stdio};

use serde_json::Value;

/// Splits arguments at spaces.
pub fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// A command that does not inherit the log level.
pub fn command_of(
    program: impl AsRef<OsStr>,
    arguments: impl IntoIterator<Item: AsRef<OsStr>>,
) -> Command {
    let mut command = Command::new(program);
    command.args(arguments).env_remove("RUST_LOG");
    command
}

/// Runs a line of the shell, such as `ulimit -n 12`, and then the command in the same process.
pub fn in_shell(line: &str, command: &Command) -> Command {
    let mut shell = command_of("sh", ["-c", &format!("{line}; exec \"$0\" \"$@\"")]);
    shell.arg(command.get_program()).args(command.get_args());
    shell
}

/// Runs a command that must succeed, and returns its standard output.
#[track_caller]
pub fn succeeds(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Asserts that a command exits with status 1, and has the cause on standard error.
#[track_caller]
pub fn fails(mut command: Command, cause: &str) {
    let output = command.stdin(Stdio::null()).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{command:?}: {errors}");
    assert!(errors.contains(cause), "{command:?}: {errors}");
}

/// The exit status, and the standard output followed by the standard error.
pub fn status_and_text(command: &mut Command) -> (i32, String) {
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().expect(&text), text)
}

/// Runs a command with these bytes on its standard input.
pub fn output_with_input(command: &mut Command, input: impl AsRef<[u8]>) -> Output {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
    // The command may refuse its input before it has read all of it.
    let _ = child.stdin.take().unwrap().write_all(input.as_ref());
    child.wait_with_output().unwrap()
}

/// Parses output that has one JSON value on each line.
pub fn json_rows(output: impl AsRef<[u8]>) -> Vec<Value> {
    let lines = str::from_utf8(output.as_ref()).unwrap().lines();
    Vec::from_iter(lines.map(|line| serde_json::from_str(line).expect(line)))
}
