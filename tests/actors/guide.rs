//! The diagrams of the guide show today's counterexamples. `UPDATE_GOLDEN=1` writes them again.

use quorate_test_support::http;

use crate::explore::status_at_end;
use crate::start;

const GUIDE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/guide");

#[test]
fn each_diagram_is_the_counterexample_of_the_bug_that_its_page_plants() {
    for protocol in ["two-phase-commit", "paxos", "raft", "multi-paxos"] {
        let page = std::fs::read_to_string(format!("{GUIDE}/{protocol}.md")).unwrap();
        let (_, section) = page.split_once("## A planted bug").unwrap();
        let (_, command) = section.split_once("cargo actors check ").unwrap();
        let (arguments, _) = command.split_once(" #").unwrap();
        let mut server = start(&format!("explore {arguments} --address 127.0.0.1:0"));
        let host = server.announced_host();
        let status = status_at_end(&host);
        let run = status["opens"].as_str().unwrap();
        let drawn = http::get(&host, &format!("/api/diagram/{run}?width=900")) + "\n";
        let file = format!("{GUIDE}/{protocol}.svg");
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(&file, &drawn).unwrap();
        }
        assert!(
            drawn == std::fs::read_to_string(&file).unwrap(),
            "{file} is outdated: run with UPDATE_GOLDEN=1, and check the page's step numbers"
        );
    }
}
