//! The example of `docs/guide/variants.md`.

use std::process::Command;

use quorate::protocol::ProcessSet;
use quorate::raft::{Configuration, Purpose, Rules};
use quorate_actors::adapter::Code;
use quorate_actors::raft;
use quorate_test_support::{Text, status_and_text};

#[test]
fn the_example_checks_flexible_quorums_and_measures_both_variants() {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let mut program = Command::new(env!("CARGO_BIN_EXE_flexible-quorums"));
    let (status, text) = status_and_text(program.current_dir(&directory));
    assert_eq!(status, 0, "{text}");
    text.assert_contains("Leader Completeness: holds");
    let measured = text
        .lines()
        .filter(|it| it.contains("syncs for each request"));
    assert_eq!(measured.count(), 2, "{text}");
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);
}

struct Sizes {
    election: usize,
    others: usize,
}

impl Rules for Sizes {
    fn is_quorum(&self, _: &Configuration, purpose: Purpose, servers: ProcessSet) -> bool {
        match purpose {
            Purpose::Election => servers.len() >= self.election,
            _ => servers.len() >= self.others,
        }
    }
}

#[test]
fn at_the_size_of_the_example_each_smaller_quorum_violates_a_property() {
    let mut size = raft::Size::default();
    (size.servers, size.commands, size.rounds) = (4, 0, true);
    for (election, others, violated) in [(2, 3, "Election Safety"), (3, 1, "Leader Completeness")] {
        let rules: &dyn Rules = Box::leak(Box::new(Sizes { election, others }));
        let report = raft::check(size, Code::with_rules(rules)).check();
        let property = report.properties.iter().find(|it| it.name == violated);
        assert_eq!(property.unwrap().holds, Some(false), "{violated}");
    }
}
