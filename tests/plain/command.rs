//! The program behind `cargo plain`.

use std::net::{TcpListener, TcpStream};
use std::path::Path;

use quorate_test_support::{
    Running, Text, command_of, documentation, eventually, free_address, http, status_and_text,
};

const PROGRAM: &str = env!("CARGO_BIN_EXE_quorate-plain");
const MANUAL: &str = include_str!("../../docs/checking/plain.md");

fn run(arguments: &str) -> (i32, String) {
    status_and_text(&mut command_of(PROGRAM, arguments.split_whitespace()))
}

/// Starts the Explorer on a free port. Returns its process and its address.
fn explore(arguments: &str) -> (Running, String) {
    let address = free_address();
    let mut command = command_of(PROGRAM, arguments.split_whitespace());
    command.arg(&address);
    let mut server = Running::watch_stdout(command);
    server
        .line()
        .assert_starts_with(&format!("http://{address} "));
    eventually(|| {
        server.assert_is_running();
        TcpStream::connect(&address).is_ok()
    });
    (server, address)
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn all_plain_models_pass_with_the_states_that_the_manual_shows() {
    let (status, text) = run("");
    assert_eq!(status, 0, "{text}");
    MANUAL.assert_contains(&format!("```text\n{text}```\n"));
}

#[test]
fn the_bug_in_two_phase_commit_gets_the_counterexample_that_the_manual_shows() {
    let (status, text) = run("2pc --bug");
    assert_eq!(status, 1, "{text}");
    text.assert_contains("  ✗ always: a commit needs every Yes\n");
    let (counterexample, last_line) = text.trim_end().rsplit_once('\n').unwrap();
    MANUAL.assert_contains(counterexample);
    last_line.assert_ends_with("`cargo actors` adds them.");
}

#[test]
fn each_planted_bug_is_found_and_no_property_is_said_to_hold() {
    let (status, text) = run("--bug");
    assert_eq!(status, 1, "{text}");
    text.assert_contains_all(&[
        "  ✗ always: a commit needs every Yes\n",
        "  ✗ always: at most one value is chosen\n",
        "  ✗ always: Leader Completeness\n",
        "1. server 1's timer Election fires\n",
    ]);
    text.assert_lacks("✓");
}

#[test]
fn explore_serves_staterights_explorer_for_each_protocol() {
    for (protocol, property, first_step) in [
        ("2pc", "a commit needs every Yes", "the request Commit("),
        ("paxos", "a learned value is chosen", "receives Prepare("),
        ("raft", "Leader Completeness", "Election"),
    ] {
        let (_server, address) = explore(&format!("{protocol} explore"));
        http::get(&address, "/").assert_contains("Stateright Explorer");
        http::get(&address, "/.status").assert_contains(property);
        http::get(&address, "/.states/0").assert_contains(first_step);
    }
}

#[test]
fn an_address_that_cannot_be_served_is_named() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = listener.local_addr().unwrap().to_string();
    for address in [&taken, "3000"] {
        let (status, text) = run(&format!("paxos explore {address}"));
        assert_eq!(status, 2, "{text}");
        text.assert_starts_with(&format!("error: cannot serve {address}: "));
    }
}

#[test]
fn bad_arguments_get_their_cause_and_the_usage() {
    for (arguments, cause) in [
        ("zab", "unknown protocol 'zab'"),
        ("explore", "unknown protocol 'explore'"),
        ("paxos raft", "unexpected argument 'raft'"),
        ("paxos explore 127.0.0.1:0 now", "unexpected argument 'now'"),
        ("paxos --acceptors 5", "unknown flag '--acceptors'"),
        ("--bugs --help", "unknown flag '--bugs'"),
    ] {
        let (status, text) = run(arguments);
        assert_eq!(status, 2, "{text}");
        text.assert_starts_with(&format!("error: {cause}\n\nUsage: cargo plain "));
    }
}

#[test]
fn help_prints_the_usage() {
    let (status, text) = run("raft --help");
    assert_eq!(status, 0, "{text}");
    text.assert_starts_with("Usage: cargo plain ");
}

#[test]
fn a_report_that_cannot_be_written_gets_status_2() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut command = command_of(PROGRAM, ["2pc"]);
    let (status, text) = status_and_text(command.stdout(writer));
    assert_eq!(status, 2, "{text}");
    text.assert_starts_with("error: ");
}

#[test]
fn the_explorer_searches_by_itself_and_serves_no_file_of_the_working_directory() {
    let project = Path::new(env!("CARGO_TARGET_TMPDIR")).join("project-with-ui");
    std::fs::create_dir_all(project.join("ui")).unwrap();
    std::fs::write(project.join("ui/app.js"), "private").unwrap();
    let address = free_address();
    let mut command = command_of(PROGRAM, ["2pc", "explore", &address]);
    command.current_dir(project);
    let _server = Running::watch_stdout(command);
    eventually(|| TcpStream::connect(&address).is_ok());
    http::get(&address, "/app.js").assert_lacks("private");
    eventually(|| http::get(&address, "/.status").contains("\"done\":true"));
}

#[test]
fn the_documented_commands_work() {
    let mut count = 0;
    for (_, examples) in documentation::pages() {
        for example in examples {
            let Some(arguments) = example.arguments_of(&["cargo plain"]) else {
                continue;
            };
            count += 1;
            if example.is_server() {
                let (_server, address) = explore(arguments);
                http::get(&address, "/.status").assert_contains("properties");
            } else {
                example.assert_works(PROGRAM, arguments, Path::new("."));
            }
        }
    }
    assert!(count >= 4, "only {count} commands were found");
}

#[test]
fn the_explorer_numbers_rafts_servers_from_1_everywhere() {
    let (_server, address) = explore("raft explore");
    let steps = http::get(&address, "/.states/0/0");
    steps.assert_lacks("Id(");
    steps.assert_lacks(">0</text>");
    steps.assert_contains_all(&["server 2 receives RequestVote(", ">server 1</text>"]);
}

#[test]
fn the_explorer_leaves_no_goal_to_staterights_judgement() {
    let (_server, address) = explore("paxos explore");
    http::get(&address, "/.status").assert_lacks("Eventually");
    http::get(&address, "/.states").assert_contains("eventually: a value is learned (false here)");
}

#[test]
fn the_explorer_says_that_a_state_violates_an_invariant_before_any_search() {
    let (_server, address) = explore("2pc explore --bug");
    let (_, text) = run("2pc --bug");
    let actions = text.lines().filter_map(|line| line.split_once(". "));
    let mut path = "/.states/0".to_owned();
    let mut last_step = String::new();
    for (_, action) in actions.take(7) {
        let choices = http::get(&address, &path);
        let mut choices = choices.split("{\"action\":\"").skip(1).enumerate();
        let (index, step) = choices.find(|(_, it)| it.starts_with(action)).unwrap();
        last_step.assert_lacks("✗");
        last_step = step.to_owned();
        path += &format!("/{index}");
    }
    last_step.assert_contains("✗ always: a commit needs every Yes (false here)");
    // Stateright's own panel for a state would say "Safety holds".
    last_step.assert_contains("app.showCurrentStateProperties(false)");
}

#[test]
fn a_shallow_bug_is_reported_before_any_protocol_is_searched_in_depth() {
    let (_, text) = run("--bug");
    let position = |title| text.find(title).unwrap();
    assert!(position("Raft, ") < position("Paxos, "), "{text}");
}
