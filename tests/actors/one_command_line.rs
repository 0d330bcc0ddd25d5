//! A main protocol, a replicated object and a plain Stateright model have the same command line.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, ExitCode};

use itertools::Itertools;
use quorate_test_support::{Running, documentation, status_and_text};

use crate::SCRATCH;

#[path = "../../examples/lock_server.rs"]
#[expect(dead_code, reason = "the test does not call `main`")]
mod lock_server;
mod replicated_mark;

/// The arguments, the exit status, and the words that the output must have. A [`Program`] replaces
/// the words in capitals.
type Row = (&'static str, i32, &'static [&'static str]);

/// In place of an exit status: the command runs until Ctrl-C.
const SERVES: i32 = -1;

#[rustfmt::skip]
const FOR_ALL: &[Row] = &[
    ("--help", 0, &["Exit status:", "completions"]),
    ("--version", 0, &[env!("CARGO_PKG_VERSION")]),
    ("--list", 0, &["check MODEL"]),
    ("--list --deep", 0, &["check MODEL"]),
    ("check MODEL --list", 0, &["check MODEL"]),
    ("check SMALL", 0, &["✓ safety", "✓ liveness", "✓ witness", "Passed"]),
    ("check MODEL --instance default --stop-at-states 1", 3, &["? safety", "UNDECIDED"]),
    ("check SMALL --property SAFE", 0, &["✓ safety", "Only the selected"]),
    ("check SMALL --safety", 0, &["✓ safety", "Liveness was not checked"]),
    ("check SMALL --liveness", 0, &["needs no further flag", "✓ liveness"]),
    ("check SMALL --format json", 0, &["{\"model\":", "\"exhausted\":true"]),
    ("check MODEL --mutant BUG --search full", 1, &["(violated)"]),
    ("check SMALL --verbose --fingerprint 128", 0, &["collision risk"]),
    ("check SMALL --threads 2 --time 600 --memory 4000", 0, &["Passed"]),
    ("check LARGE --memory 1", 3, &["? safety", "memory limit", "UNDECIDED"]),
    ("check SMALL --confirm-liveness", 2, &["needs --engine stateright"]),
    ("check SMALL --property blue", 2, &["no property 'blue'"]),
    ("check SMALL --seeds 1", 2, &["unexpected argument '--seeds'"]),
    ("check MODEL --mutant BUG --fail-fast", 1, &["planted bug:", "(violated)", " 1. ", "Final state:", "Explore:", "Open:", "FAILED"]),
    ("check MODEL --mutant BUG --format json", 1, &["\"found\":true"]),
    ("check MODEL --mutant blue", 2, &["unknown mutant", "'blue'"]),
    ("check HIDDEN", 3, &["the planted bug has not shown"]),
    ("check HIDDEN --format json", 3, &["\"found\":false"]),
    ("list MODEL", 0, &["Instances", "default", "Mutants:", "BUG"]),
    ("list MODEL --format json", 0, &["\"BUG\""]),
    ("mutants MODEL --list", 0, &["check MODEL --mutant BUG"]),
    ("mutants MODEL --mutant BUG", 0, &["(violated)", "Found 1 of 1 mutant"]),
    ("mutants MODEL --mutant BUG --format json", 0, &["\"found\":true"]),
    ("mutants blue", 2, &["'blue'"]),
    ("simulate SMALL --steps 2", 0, &["≈ safety", "seeds 0 to 999"]),
    ("simulate SMALL --seed 7 --seeds 2 --steps 3", 0, &["seeds 7 to 8"]),
    ("simulate SMALL --seeds 2 --witnesses 3", 1, &["too rare"]),
    ("simulate SMALL --seeds 2 --format json", 0, &["\"last_seed\":1"]),
    ("simulate SMALL --seeds 2 --safety", 0, &["note: --safety has no effect"]),
    ("simulate MODEL --mutant BUG", 1, &["(violated)", "Repeat:", "Explore:"]),
    ("simulate HIDDEN --seeds 5", 3, &["the planted bug has not shown"]),
    ("explore SMALL --address 127.0.0.1:0", SERVES, &["http://127.0.0.1:"]),
    ("explore SMALL --stateright --address 127.0.0.1:0", SERVES, &["http://127.0.0.1:"]),
    ("explore MODEL --mutant BUG --quorate --address 127.0.0.1:0", SERVES, &["http://127.0.0.1:"]),
    ("explore --allow-host localhost --address 127.0.0.1:0", SERVES, &["http://127.0.0.1:"]),
    ("export SMALL --run 0/0", 0, &["\"format\": \"ITF\"", "run 0/0"]),
    ("export MODEL --mutant BUG --itf FILE", 0, &["\"format\": \"ITF\""]),
    ("completions bash", 0, &["complete -F", "--mutant"]),
];

/// A whole default run of `cargo actors` is too slow for this test.
#[rustfmt::skip]
const FOR_FEW_CHECKS: &[Row] = &[
    ("", 0, &["✓", "Passed"]),
    ("check", 0, &["✓", "Passed"]),
    ("check MODEL --deep", 0, &["✓ safety", "Passed"]),
    ("mutants", 0, &["found", "--mutant BUG"]),
    ("list", 0, &["Instances:", "BUG"]),
];

#[rustfmt::skip]
const FOR_MANY_CHECKS: &[Row] = &[
    ("list MODEL", 0, &["Instances (* is checked only on request):"]),
    ("list", 0, &["Models:", "multi-paxos"]),
    ("--except paxos --except raft --except multi-paxos --stop-at-states 1", 3, &["Two-phase commit", "? Not shown", "UNDECIDED"]),
];

#[rustfmt::skip]
const FOR_ACTORS: &[Row] = &[
    ("check SMALL --worst-run", 0, &["The worst run of"]),
    ("check ATOMIC --engine stateright", 0, &["Stateright and Quorate reach the same states"]),
    ("check ATOMIC --engine stateright --confirm-liveness", 0, &["Stateright and Quorate find the same worst cases"]),
    ("check MODEL --mutant BUG --svg FILE", 1, &["(violated)", "<svg"]),
    ("simulate MODEL --mutant BUG --svg FILE", 1, &["(violated)", "<svg"]),
    ("sample SMALL --runs 3", 0, &["Sampled, not exhaustive", "median"]),
    ("sample SMALL --runs 3 --seed 5 --delay-ms 1..2 --horizon-ms 900 --plot FILE", 0, &["from seed 5", "horizon of 900 ms", "1 to 2 ms", "<svg"]),
    ("sample SMALL --runs 3 --from start --down 0 --at-timeout --worst-run", 0, &["start, 0 down", " 1. "]),
    ("sample SMALL --runs 20 --from start --within-ms 1 --percent 50", 1, &["MISSED"]),
    ("sample SMALL --runs 1 --explore --address 127.0.0.1:0", SERVES, &["http://127.0.0.1:"]),
    ("sample HIDDEN --runs 3", 3, &["the planted bug has not shown"]),
    ("draw SMALL --run 0/0 --width 500 --light", 0, &["<svg", "width=\"500\""]),
    ("draw SMALL --run 0/0 --svg FILE", 0, &["<svg"]),
];

/// The lock server has no actors, and therefore no timers and no messages.
#[rustfmt::skip]
const FOR_PLAIN_MODELS: &[Row] = &[
    ("check SMALL --worst-run", 0, &["Passed"]),
    ("check SMALL --engine stateright", 3, &["this engine cannot check the model"]),
    ("check SMALL --engine stateright-bfs --safety", 0, &["✓ safety"]),
    ("check MODEL --mutant BUG --svg FILE", 1, &["no sequence diagram"]),
    ("sample SMALL --runs 3", 2, &["needs an actor model with timers"]),
    ("draw SMALL --run 0/0 --width 500 --light", 2, &["no sequence diagram"]),
];

struct Program {
    model: &'static str,
    /// The flags of a size that takes milliseconds.
    small: &'static str,
    /// The flags of a size that needs more than a MiB.
    large: &'static str,
    /// The flags of a small size whose disks lose no write.
    atomic: &'static str,
    /// A word of a safety property's name.
    safe: &'static str,
    /// A mutant that violates safety.
    bug: &'static str,
    /// The flags of a mutant at a size that hides its bug.
    hidden: &'static str,
    rows: [&'static [Row]; 3],
}

static PROGRAMS: [Program; 3] = [
    Program {
        model: "2pc",
        small: "--participants 1",
        large: "--participants 5",
        atomic: "--participants 1 --lost-writes none",
        safe: "agreement",
        bug: "no-with-work",
        hidden: "--mutant majority-commits --participants 1",
        rows: [FOR_ALL, FOR_MANY_CHECKS, FOR_ACTORS],
    },
    Program {
        model: "high-water",
        small: "--numbers 1",
        large: "--numbers 3",
        atomic: "--atomic true",
        safe: "survive",
        bug: "never-syncs",
        hidden: "--mutant never-syncs --atomic true",
        rows: [FOR_ALL, FOR_FEW_CHECKS, FOR_ACTORS],
    },
    Program {
        model: "lock-server",
        small: "--clients 2",
        large: "--clients 9",
        atomic: "",
        safe: "exclusion",
        bug: "lends-twice",
        hidden: "--mutant lends-twice --clients 1",
        rows: [FOR_ALL, FOR_FEW_CHECKS, FOR_PLAIN_MODELS],
    },
];

/// If this variable is set, the test acts as the program whose model and arguments it names.
const ACT_AS: &str = "QUORATE_TEST_ACTS_AS";

fn act_as(words: &str) -> ! {
    let line = match words.starts_with("lock-server") {
        true => lock_server::LINE,
        false => replicated_mark::LINE,
    };
    let code = line.run(words.split_whitespace().map(Into::into));
    let status = (0..=3).find(|it| ExitCode::from(*it) == code);
    std::process::exit(status.unwrap().into())
}

impl Program {
    fn fill_in(&self, text: &str) -> String {
        let replacements = [
            ("SMALL", format!("MODEL {}", self.small)),
            ("LARGE", format!("MODEL {}", self.large)),
            ("ATOMIC", format!("MODEL {}", self.atomic)),
            ("HIDDEN", format!("MODEL {}", self.hidden)),
            ("FILE", "MODEL.written".to_owned()),
            ("MODEL", self.model.to_owned()),
            ("SAFE", self.safe.to_owned()),
            ("BUG", self.bug.to_owned()),
        ];
        let replace = |text: String, (word, own): (&str, String)| text.replace(word, &own);
        replacements.into_iter().fold(text.to_owned(), replace)
    }

    fn command(&self, arguments: &str) -> Command {
        if self.model == "2pc" {
            return crate::command(arguments);
        }
        let own = format!("{TEST} --exact --nocapture --quiet");
        let program = std::env::current_exe().unwrap();
        let mut command = documentation::in_directory(program, &own, Path::new(SCRATCH));
        command.env(ACT_AS, format!("{} {arguments}", self.model));
        command
    }

    /// The exit status, and the output without line breaks. The content of `FILE` follows it.
    fn run(&self, (arguments, status, _): &Row) -> (i32, String) {
        let mut command = self.command(&self.fill_in(arguments));
        if *status == SERVES {
            return (SERVES, Running::watch_stdout(command).says("http://"));
        }
        let file = Path::new(SCRATCH).join(self.fill_in("FILE"));
        let _ = std::fs::remove_file(&file);
        let (status, mut text) = status_and_text(&mut command);
        text += &std::fs::read_to_string(file).unwrap_or_default();
        (status, text.split_whitespace().join(" "))
    }

    fn failure(&self, row: &Row) -> Option<String> {
        let (status, text) = self.run(row);
        let mut missing = Vec::from_iter(row.2.iter().map(|it| self.fill_in(it)));
        missing.retain(|it| !text.contains(it));
        let arguments = self.fill_in(row.0);
        (status != row.1 || !missing.is_empty()).then(|| {
            let model = self.model;
            format!("{model}: `{arguments}` exits with {status} and lacks {missing:?}: {text}")
        })
    }
}

const TEST: &str = "one_command_line::each_command_flag_and_exit_status_means_the_same_everywhere";

#[test]
fn each_command_flag_and_exit_status_means_the_same_everywhere() {
    if let Ok(words) = std::env::var(ACT_AS) {
        act_as(&words);
    }
    let failures = std::thread::scope(|scope| {
        let threads = PROGRAMS.each_ref().map(|program| {
            let rows = program.rows.into_iter().flatten();
            scope.spawn(|| Vec::from_iter(rows.filter_map(|row| program.failure(row))))
        });
        threads.map(|thread| thread.join().unwrap()).concat()
    });
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn the_table_has_each_command_and_each_flag_of_the_help() {
    // The program adds no command, and its model has only these flags.
    let (program, own) = (&PROGRAMS[1], ["--numbers", "--atomic"]);
    let help = |arguments: &str| status_and_text(&mut program.command(arguments)).1;
    let overview = help("--help");
    let (_, rest) = overview.split_once("Commands:\n").unwrap();
    let lines = rest.lines().take_while(|it| it.starts_with("  "));
    let mut commands = Vec::from_iter(lines.filter_map(|it| it.split_whitespace().next()));
    commands.retain(|it| *it != "help");
    assert!(commands.len() >= 9, "{overview}");

    let mut listed = BTreeSet::from_iter(commands.iter().map(|it| (*it).to_owned()));
    for command in commands {
        for text in ["", program.model].map(|model| help(&format!("{command} {model} --help"))) {
            let flags = text.lines().filter(|it| it.trim_start().starts_with('-'));
            let flags = flags.filter_map(|it| {
                it.split_whitespace()
                    .take(2)
                    .find(|it| it.starts_with("--"))
            });
            listed.extend(flags.map(str::to_owned));
        }
    }
    assert!(listed.len() > 40, "{listed:?}");
    let rows = PROGRAMS.iter().flat_map(|it| it.rows).flatten();
    for word in rows.flat_map(|row| row.0.split(' ')).chain(own) {
        listed.remove(word);
    }
    assert_eq!(listed, BTreeSet::new());
}
