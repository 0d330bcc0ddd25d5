//! The model of Raft.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Configuration, Index, Published, Purpose, Rules, Term};
use quorate_plain::check::check;
use quorate_plain::raft::{Bug, SIZES, model};
use quorate_test_support::Text;

use crate::assert_each_property_fails;

struct VotesTwice;

impl Rules for VotesTwice {
    fn may_vote(&self, current: Term, asked: Term, _: Option<ProcessId>, _: ProcessId) -> bool {
        asked == current
    }
}

struct NeverVotes;

impl Rules for NeverVotes {
    fn may_vote(&self, _: Term, _: Term, _: Option<ProcessId>, _: ProcessId) -> bool {
        false
    }
}

struct FollowersNeverCommit;

impl Rules for FollowersNeverCommit {
    fn commits_to(&self, _: Index, _: Index) -> Index {
        0
    }
}

/// One server is a quorum, and a server adopts the term of any message, even an earlier term. With
/// two terms and no command, logs can only mismatch if a server leads the same term twice.
struct ReturnsToEarlierTerms;

impl Rules for ReturnsToEarlierTerms {
    fn term(&self, _: Term, heard: Term) -> Term {
        heard
    }

    fn is_quorum(&self, _: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
        !servers.is_empty()
    }
}

#[test]
fn each_property_can_fail_with_two_terms() {
    let size = SIZES[0];
    let broken = vec![
        ("Election Safety", model(size, &VotesTwice)),
        ("Log Matching", model(size, &ReturnsToEarlierTerms)),
        ("State Machine Safety", model(size, &Bug)),
        ("Leader Completeness", model(size, &Bug)),
        (
            "all servers commit an entry of each term",
            model(size, &NeverVotes),
        ),
    ];
    assert_each_property_fails(model(size, &Published), broken);
}

#[test]
fn each_property_can_fail_with_a_command() {
    let size = SIZES[1];
    let broken = vec![
        ("Election Safety", model(size, &VotesTwice)),
        ("Log Matching", model(size, &VotesTwice)),
        ("State Machine Safety", model(size, &VotesTwice)),
        (
            "all servers commit an entry",
            model(size, &FollowersNeverCommit),
        ),
        (
            "all servers apply a command",
            model(size, &FollowersNeverCommit),
        ),
    ];
    assert_each_property_fails(model(size, &Published), broken);
}

#[test]
fn the_size_with_a_command_passes_after_all_its_states() {
    let mut output = Vec::new();
    assert!(check(model(SIZES[1], &Published), &mut output).unwrap());
    let output = String::from_utf8(output).unwrap();
    output.assert_contains("with a command: 10749 states\n");
}
