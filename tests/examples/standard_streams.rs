//! Output files that name a standard stream, which must not overwrite a log.

use std::fs::{self, File};

use quorate_test_support::{Text, command_of, words};

#[test]
fn a_file_that_names_a_standard_stream_is_appended_to_its_log() {
    const ELECTION: &str = env!("CARGO_BIN_EXE_election");
    const LEASE: &str = env!("CARGO_BIN_EXE_lease");
    let directory = tempfile::tempdir().unwrap();
    let log = directory.path().join("log");
    for (program, arguments, contents) in [
        (ELECTION, "check --svg /dev/stdout", "</svg>"),
        (ELECTION, "check --svg /dev/stderr", "</svg>"),
        (ELECTION, "draw --run 0/0 --svg /dev/stdout", "</svg>"),
        (ELECTION, "export --itf /dev/stdout", "#meta"),
        (
            LEASE,
            "request sample --runs 5 --plot /dev/stdout",
            "</svg>",
        ),
    ] {
        fs::write(&log, "an earlier line\n").unwrap();
        let appended = File::options().append(true).open(&log).unwrap();
        let mut command = command_of(program, words(arguments));
        if arguments.ends_with("stderr") {
            command.stderr(appended);
        } else {
            command.stdout(appended);
        }
        command.output().unwrap();
        let text = fs::read_to_string(&log).unwrap();
        text.assert_starts_with("an earlier line\n");
        text.assert_contains(contents);
    }
}
