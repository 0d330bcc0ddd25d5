//! The responses behind Stateright's page. The suite `explorer` opens the page in a browser.

use quorate_test_support::http;
use serde_json::Value;

use crate::start;

/// The status once the search has ended.
fn final_status(arguments: &str) -> Value {
    let mut server = start(&format!("explore {arguments} --address 127.0.0.1:0"));
    let host = server.announced_host();
    loop {
        let status: Value = serde_json::from_str(&http::get(&host, "/.status")).unwrap();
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
    assert!(
        http::get(&host, "/app.js").contains(r#"("ol.path-list")?.setAttribute("start", "-1")"#)
    );
}

#[test]
fn an_example_is_shown_while_the_search_goes_on() {
    let mut server = start("explore raft --terms 9 --commands 0 --address 127.0.0.1:0");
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
fn a_single_step_is_served_without_its_alternatives() {
    let mut server = start("explore paxos --acceptors 1 --address 127.0.0.1:0");
    let host = server.announced_host();
    let [all, one] = ["/.states/0", "/.step/0/1"]
        .map(|path| serde_json::from_str::<Vec<Value>>(&http::get(&host, path)).unwrap());
    assert_eq!((one.len(), &one[0]["svg"]), (1, &all[1]["svg"]));
}
