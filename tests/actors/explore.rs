//! The responses behind Stateright's page. The suite `explorer` opens the page in a browser.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::Value;

use crate::Running;

/// The status once the search has ended.
fn final_status(arguments: &str) -> Value {
    let mut server = Running::start(&format!("explore {arguments} --address 127.0.0.1:0"));
    let url = server.line();
    loop {
        let mut connection =
            TcpStream::connect(url.trim_start_matches("http://").trim_end_matches('/')).unwrap();
        write!(connection, "GET /.status HTTP/1.0\r\n\r\n").unwrap();
        let mut response = String::new();
        connection.read_to_string(&mut response).unwrap();
        let status: Value =
            serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap();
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
        "Liveness holds (worst run)",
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
