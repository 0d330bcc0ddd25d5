//! Stateright's page and its responses. The suite `explorer` has more tests in a browser.

use quorate_test_support::http;
use serde_json::Value;

use crate::start;

/// The status once the search has ended.
fn final_status(arguments: &str) -> Value {
    let mut server = start(&format!("explore {arguments} --address 127.0.0.1:0"));
    status_at_end(&server.announced_host())
}

pub fn status_at_end(host: &str) -> Value {
    loop {
        let status: Value = serde_json::from_str(&http::get(host, "/.status")).unwrap();
        if status["is_running"] == false {
            return status;
        }
    }
}

#[test]
fn the_search_starts_by_itself_and_gives_both_kinds_of_verdict() {
    let status = final_status("2pc --participants 2");
    let verdicts = status["verdicts"].to_string();
    for verdict in [
        "Safety holds",
        "Liveness holds within 4,000 ms (worst run)",
        "Liveness violated (expected)",
        "Example found",
    ] {
        assert!(verdicts.contains(verdict), "{status}");
    }
    assert_eq!(
        (&status["done"], &status["opens"]),
        (&true.into(), &Value::Null)
    );
}

#[test]
fn a_planted_liveness_bug_opens_its_run() {
    let status = final_status("paxos --mutant promises-once");
    let mut properties = status["properties"].as_array().unwrap().iter();
    let violated = properties.find(|it| it[0] == "Eventually").unwrap();
    assert!(
        status["opens"].is_string() && status["opens"] == violated[2],
        "{status}"
    );
}

#[test]
fn the_search_stops_at_the_time_limit() {
    let status = final_status("raft --terms 9 --time 1");
    let progress = status["recent_path"].as_str().unwrap();
    assert!(
        status["done"] == false && progress.contains("time"),
        "{status}"
    );
}

#[test]
fn the_list_of_actions_skips_two_numbers_for_the_entries_that_are_not_steps() {
    let mut server = start("explore 2pc --participants 1 --address 127.0.0.1:0");
    let host = server.announced_host();
    assert!(http::get(&host, "/").contains(r#"<ol class="path-list""#));
    assert!(http::get(&host, "/app.js").contains(r#"pathList().setAttribute("start", "-1")"#));
}

fn assert_shows_an_example_during_its_search(model: &str) {
    let mut server = start(&format!("explore {model} --address 127.0.0.1:0"));
    let host = server.announced_host();
    loop {
        let status: Value = serde_json::from_str(&http::get(&host, "/.status")).unwrap();
        assert_eq!(status["is_running"], true);
        if status["verdicts"].to_string().contains("Example found") {
            return;
        }
    }
}

#[test]
fn an_example_is_shown_while_a_search_by_rounds_goes_on() {
    assert_shows_an_example_during_its_search("raft --terms 9 --commands 0 --rounds");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn an_example_is_shown_while_the_search_goes_on() {
    assert_shows_an_example_during_its_search("raft --terms 9 --commands 0");
}

#[test]
fn the_progress_names_the_round_or_the_phase() {
    for (flag, phase) in [
        ("--rounds", "round "),
        ("--servers 3", "after stabilisation"),
    ] {
        let mut server = start(&format!(
            "explore raft --terms 9 {flag} --address 127.0.0.1:0"
        ));
        let host = server.announced_host();
        loop {
            let status: Value = serde_json::from_str(&http::get(&host, "/.status")).unwrap();
            assert_eq!(status["is_running"], true);
            if status["recent_path"].to_string().contains(phase) {
                break;
            }
        }
    }
}

#[test]
fn the_slowest_sampled_run_opens_and_does_not_look_exhaustive() {
    let mut server = start(
        "sample paxos --runs 5 --property leads --format json --explore --address 127.0.0.1:0",
    );
    server.line();
    let status = status_at_end(&server.announced_host());
    assert!(
        status["done"] == false && status["properties"][0][2].is_string(),
        "{status}"
    );
    assert!(
        status["properties"][0][1]
            .as_str()
            .unwrap()
            .contains("slowest sampled run"),
        "{status}"
    );
}

#[test]
#[ignore = "needs Chromium: .ci/run runs it"]
fn a_browser_follows_the_counterexample_of_figure_8() {
    let mut server = start("explore raft --mutant figure-8 --address 127.0.0.1:0");
    let host = server.announced_host();
    let steps = status_at_end(&host)["opens"]
        .as_str()
        .unwrap()
        .matches('/')
        .count();
    assert_eq!(steps, 18);
    let mut browser = std::process::Command::new("chromium");
    browser.args([
        "--headless",
        "--no-sandbox",
        "--no-proxy-server",
        "--virtual-time-budget=30000",
        "--dump-dom",
    ]);
    browser.args([
        format!("--user-data-dir={}/chromium", crate::SCRATCH),
        format!("http://{host}/"),
    ]);
    let page = String::from_utf8(
        browser
            .output()
            .expect("tools/install installs Chromium")
            .stdout,
    )
    .unwrap();
    // The guide names this step.
    assert!(page.contains("was committed in step 14"), "{page}");
    let (_, path) = page.split_once("<ol class=\"path-list").expect(&page);
    let (path, _) = path.split_once("</ol>").unwrap();
    // The path begins with "Pre-init" and "Init".
    assert_eq!(path.matches("<li").count(), steps + 2, "{path}");
    assert!(
        path.contains("term 4") && page.contains("Counterexample found") && page.contains("<svg"),
        "{page}"
    );
}

#[test]
fn a_state_is_also_served_in_the_models_own_text_and_picture() {
    let mut server = start("explore 2pc --participants 1 --address 127.0.0.1:0");
    let plain = http::get(server.announced_host(), "/api/plain/0/1");
    let plain: Value = serde_json::from_str(&plain).unwrap();
    for field in ["state", "svg", "outcome"] {
        assert!(plain[field].is_string(), "{plain}");
    }
}

#[test]
fn the_page_opens_the_counterexample_that_check_prints() {
    let size = "raft --broken-links 1-3 --lost-writes none";
    let report = crate::exits_with(1, &format!("check {size} --format json"));
    let report: Value = serde_json::from_str(&report).unwrap();
    let mut properties = report["properties"].as_array().unwrap().iter();
    let violated = properties.find(|it| it["holds"] == false).unwrap();
    let mut server = start(&format!("explore {size} --address 127.0.0.1:0"));
    let host = server.announced_host();
    let opened = loop {
        let status: Value = serde_json::from_str(&http::get(&host, "/.status")).unwrap();
        if let Some(run) = status["opens"].as_str() {
            break run.to_owned();
        }
        assert_eq!(status["is_running"], true);
    };
    let run: Value =
        serde_json::from_str(&http::get(&host, &format!("/api/run/{opened}"))).unwrap();
    let shown = run["states"].as_array().unwrap()[1..].iter();
    let printed = violated["counterexample"]["steps"]
        .as_array()
        .unwrap()
        .iter();
    assert_eq!(
        Vec::from_iter(shown.map(|state| &state["action"]["words"])),
        Vec::from_iter(printed.map(|step| &step["action"]))
    );
}

#[test]
fn the_limits_also_apply_to_quorates_page() {
    let mut server = start("explore raft --terms 9 --quorate --memory 8 --address 127.0.0.1:0");
    let host = server.announced_host();
    http::send(&host, &format!("POST /api/search HTTP/1.1\r\nHost: {host}"));
    assert_eq!(
        status_at_end(&host)["search"]["stopped"],
        "at the memory limit"
    );
}

#[test]
fn random_play_commits_an_entry_and_does_not_end_the_faults() {
    let mut server = start("explore raft --quorate --address 127.0.0.1:0");
    let host = server.announced_host();
    let get = |path: &str| serde_json::from_str::<Value>(&http::get(&host, path)).unwrap();
    for seed in 0..5 {
        let played = get(&format!("/api/play/0?steps=40&seed={seed}"));
        let numbers = played["actions"].as_array().unwrap().iter();
        let run = String::from_iter(numbers.map(|number| format!("/{number}")));
        let run = get(&format!("/api/run/0{run}"));
        let states = run["states"].as_array().unwrap().iter();
        let steps =
            String::from_iter(states.map(|it| format!("{} {}", it["action"], it["events"])));
        assert!(
            steps.contains("Committed(") && !steps.contains("stabilises"),
            "{steps}"
        );
    }
}
