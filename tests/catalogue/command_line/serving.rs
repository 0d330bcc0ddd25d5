//! Tests the web server that the `explore` command starts: its `Host` and `Origin` checks, its
//! resource limits and its URLs.

use std::net::TcpStream;

use quorate_test_support::{Running, command_of, http};
use serde_json::Value;

use super::{PROGRAM, assert_refused, models};

/// An instance that is too large to search exhaustively during a test.
const HUGE: &str = "raft --servers 5 --terms 9 --commands 3";

pub struct Explorer {
    process: Running,
    pub host: String,
}

impl Explorer {
    /// Serves Quorate's page, unless `arguments` choose Stateright's.
    pub fn start(arguments: &str) -> Self {
        if arguments.contains("--stateright") || arguments.contains("--quorate") {
            return Self::start_after(":", arguments);
        }
        Self::start_after(":", &format!("{arguments} --quorate"))
    }

    /// Runs `command` in a shell, and then replaces that shell with the Explorer.
    fn start_after(command: &str, arguments: &str) -> Self {
        let script = format!("{command}; exec \"$0\" explore {arguments} --address 127.0.0.1:0");
        let mut process = Running::watch_stdout(command_of("sh", ["-c", &script, PROGRAM]));
        let host = process.announced_host();
        Self { process, host }
    }

    /// The whole response to a request such as `GET /`.
    fn send(&self, request: &str, headers: &str) -> String {
        http::send(&self.host, &format!("{request} HTTP/1.1\r\n{headers}"))
    }

    pub fn json(&self, request: &str) -> Value {
        let response = self.send(request, &format!("Host: {}", self.host));
        let (_, body) = response.split_once("\r\n\r\n").unwrap();
        serde_json::from_str(body).unwrap_or_default()
    }

    fn poll(&self, request: &str, has_ended: impl Fn(&Value) -> bool) -> Value {
        let mut responses = std::iter::repeat_with(|| self.json(request));
        responses.find(has_ended).unwrap()
    }
}

#[test]
fn a_foreign_host_or_origin_starts_no_search_unless_the_host_is_allowed() {
    let explorer = Explorer::start("2pc --instance small --allow-host lab.example");
    for request in ["POST /api/search", "GET /.status", "GET /"] {
        let refused = explorer.send(request, "Host: other.example");
        assert!(refused.starts_with("HTTP/1.1 403"), "{refused}");
        assert!(refused.contains("--allow-host other.example"), "{refused}");
        let refused = explorer.send(request, "Host: localhost\r\nOrigin: http://other.example");
        assert!(refused.starts_with("HTTP/1.1 403"), "{refused}");
    }
    let search = explorer.json("GET /api/search");
    assert!(search["running"] == false && search["states"] == 0);
    let headers = "Host: lab.example\r\nOrigin: http://lab.example";
    let accepted = explorer.send("POST /api/search", headers);
    assert!(accepted.starts_with("HTTP/1.1 200"), "{accepted}");
    assert_refused(&["explore", "--allow-host", "http://a"], &["host name"]);
}

#[test]
fn the_limits_of_the_command_line_stop_the_search_of_both_pages() {
    for (flags, why) in [
        ("--threads 1 --time 1", "at the time limit"),
        ("--memory 4", "at the memory limit"),
    ] {
        let explorer = Explorer::start(&format!("{HUGE} {flags}"));
        explorer.json("POST /api/search");
        let has_stopped = |status: &Value| status["recent_path"].to_string().contains("stopped");
        let status = explorer.poll("GET /.status", has_stopped);
        assert_eq!(status["recent_path"], format!("The search stopped {why}."));
        assert_eq!(status["done"], false, "it must not say that safety holds");

        let search = explorer.poll("GET /api/search", |search| search["running"] == false);
        assert_eq!(search["stopped"], why);
    }
}

#[test]
fn the_server_responds_again_after_it_has_run_out_of_file_descriptors() {
    let explorer = Explorer::start_after("ulimit -n 12", "2pc --quorate");
    let connect = || TcpStream::connect(&explorer.host).unwrap();
    let idle: Vec<TcpStream> = std::iter::repeat_with(connect).take(40).collect();
    if cfg!(target_os = "linux") {
        let descriptors = format!("/proc/{}/fd", explorer.process.child.id());
        while std::fs::read_dir(&descriptors).unwrap().count() < 12 {
            std::thread::yield_now();
        }
    }
    drop(idle);
    let subject = explorer.json("GET /api/subject");
    assert_eq!(subject["about"]["model"], "two-phase-commit");
}

#[test]
fn staterights_page_opens_without_the_slash_and_keeps_the_query() {
    let response = Explorer::start("").send("GET /stateright?model=raft", "Host: localhost");
    assert!(response.starts_with("HTTP/1.1 307"), "{response}");
    assert!(response.contains("Location: /stateright/?model=raft\r\n"));
}

#[test]
fn the_front_page_has_cards_unless_the_command_line_names_a_model() {
    let shows_cards =
        |arguments| Explorer::start(arguments).json("GET /api/front")["shows_cards"].take();
    assert_eq!([shows_cards(""), shows_cards("raft")], [true, false]);
    let parameters = Explorer::start("raft --servers 2 --deployed").json("GET /api/parameters");
    let query = "model=raft&--servers=2&--deployed=";
    assert_eq!(parameters["query"], query);
}

#[test]
fn the_explorer_opens_a_violation_after_stabilisation() {
    let mutant = "--mutant ignores-commit-index";
    let text = models(
        &format!("mutants raft {mutant}")
            .split(' ')
            .collect::<Vec<_>>(),
    )
    .stdout;
    let text = String::from_utf8(text).unwrap();
    let run = text.split_once("#/steps/").unwrap().1.trim_end();
    let run = run.lines().next().unwrap();
    let shown = Explorer::start(&format!("raft {mutant}")).json(&format!("GET /api/run/{run}"));
    assert!(
        shown.to_string().contains("the system stabilises"),
        "{shown}"
    );
    let last = shown["states"].as_array().unwrap().last().unwrap();
    assert!(last["claims"].to_string().contains("violated"), "{last}");
}

#[test]
fn a_printed_link_opens_its_run_in_an_explorer_of_another_model() {
    let check = "check 2pc --instance small --participants 1";
    let text = models(&check.split(' ').collect::<Vec<_>>()).stdout;
    let text = String::from_utf8(text).unwrap();
    let (_, link) = text.split_once("http://127.0.0.1:3000/?").unwrap();
    let (query, run) = link.lines().next().unwrap().split_once("#/steps/").unwrap();
    assert_eq!(
        query,
        "model=two-phase-commit&instance=small&--participants=1"
    );
    let run = Explorer::start("paxos").json(&format!("GET /api/run/{run}&{query}"));
    let last = run["states"].as_array().unwrap().last().unwrap();
    assert!(last["claims"].to_string().contains("violated"), "{last}");
}
