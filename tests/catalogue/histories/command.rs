//! Runs the command `history` in a child process. The test binary acts as the command, so that
//! these tests do not need a build of the models.

use std::path::Path;
use std::process::{Command, ExitCode, Output};

use quorate_checker::cli::CommandLine;
use quorate_histories::HistoryCommand;
use quorate_test_support::{command_of, output_with_input};

const VARIABLE: &str = "QUORATE_TEST_ACTS_AS_COMMAND";

/// Runs the command if this process is such a child.
pub fn act_as_the_command() -> Option<ExitCode> {
    std::env::var_os(VARIABLE)?;
    let line = CommandLine {
        name: "models",
        about: "Checks histories",
        version: "0",
        models: &[],
        commands: &[&HistoryCommand],
    };
    Some(line.run(std::env::args_os()))
}

#[derive(Debug)]
pub struct Run {
    pub status: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl Run {
    pub fn of(output: Output) -> Self {
        Self {
            status: output.status.code(),
            stdout: String::from_utf8(output.stdout).expect("the output is UTF-8"),
            stderr: String::from_utf8(output.stderr).expect("the output is UTF-8"),
        }
    }

    /// Whether either output contains the text, regardless of line wrapping.
    pub fn says(&self, part: &str) -> bool {
        let words = self.stdout.split_whitespace();
        let words: Vec<&str> = words.chain(self.stderr.split_whitespace()).collect();
        words.join(" ").contains(part)
    }

    #[track_caller]
    pub fn expect(&self, status: i32, part: &str) -> &Self {
        let is_expected = self.status == Some(status) && self.says(part);
        assert!(is_expected, "expected {status} and {part:?}: {self:#?}");
        self
    }

    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).expect("the output is one JSON object")
    }
}

pub fn history<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Command {
    let mut command = command_of(std::env::current_exe().unwrap(), ["history"]);
    command.args(arguments).env(VARIABLE, "1");
    command
}

pub fn run_in<'a>(
    directory: &Path,
    arguments: impl IntoIterator<Item = &'a str>,
    input: &[u8],
) -> Run {
    let mut command = history(arguments);
    Run::of(output_with_input(command.current_dir(directory), input))
}

/// Checks a history from standard input. Spaces separate the flags.
pub fn check(history: impl AsRef<[u8]>, flags: &str) -> Run {
    let arguments = ["-"].into_iter().chain(flags.split_whitespace());
    run_in(Path::new("."), arguments, history.as_ref())
}

/// EDN events from the notation `process type function value`, separated by semicolons. The type
/// `do` is an invocation and its `ok`, and `argument -> result` gives them different values. The
/// type `lose` is an invocation and its `info`.
pub fn edn(events: &str) -> String {
    let mut text = String::new();
    for event in events.split(';') {
        let columns: Vec<&str> = event.trim().splitn(4, ' ').collect();
        let [process, kind, function, value] = columns[..] else {
            panic!("{event:?} does not have four columns");
        };
        let (argument, result) = value.split_once(" -> ").unwrap_or((value, value));
        let events = match kind {
            "do" => vec![("invoke", argument), ("ok", result)],
            "lose" => vec![("invoke", argument), ("info", argument)],
            kind => vec![(kind, value)],
        };
        for (kind, value) in events {
            text +=
                &format!("{{:process {process} :type :{kind} :f :{function} :value {value}}}\n");
        }
    }
    text
}
