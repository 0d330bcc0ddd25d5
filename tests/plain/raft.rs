//! The model of Raft.

use std::collections::HashSet;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Configuration, Index, Published, Purpose, Rules, Term};
use quorate_plain::check::{Output, check};
use quorate_plain::raft::{Bug, SIZES, model};
use quorate_test_support::Text;
use stateright::Model;

use crate::{assert_each_property_fails, report_of};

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
    let output = report_of(&model(SIZES[1], &Published), true);
    output.assert_contains("with a command: 10749 states\n");
}

#[test]
fn each_property_can_fail_with_restarts() {
    let size = SIZES[2];
    let broken = vec![
        ("Election Safety", model(size, &VotesTwice)),
        (
            "all servers commit an entry",
            model(size, &FollowersNeverCommit),
        ),
    ];
    assert_each_property_fails(model(size, &Published), broken);
}

/// No rule decides what a server stores, so this search erases each stored vote itself.
#[test]
fn the_size_with_restarts_finds_a_forgotten_vote() {
    let model = model(SIZES[2], &Published);
    let election_safety = Model::property(&model, "Election Safety").condition;
    let mut pending = model.init_states();
    let mut visited = HashSet::new();
    while let Some(mut state) = pending.pop() {
        if !election_safety(&model, &state) {
            return;
        }
        for disk in state.actor_storages.iter_mut().flatten() {
            disk.voted_for = None;
        }
        if visited.insert(state.clone()) {
            pending.extend(model.next_states(&state));
        }
    }
    panic!("Election Safety holds in all {} states", visited.len());
}

#[test]
fn the_size_with_restarts_passes_and_its_progress_is_shown_and_erased() {
    let (mut report, mut progress) = (Vec::new(), Vec::new());
    let mut out = Output {
        report: &mut report,
        progress: &mut progress,
    };
    assert!(check(&model(SIZES[2], &Published), &mut out).unwrap());
    let report = String::from_utf8(report).unwrap();
    report.assert_contains("with restarts: 12036 states\n");
    report.assert_lacks("Searched");
    let progress = String::from_utf8(progress).unwrap();
    progress.assert_contains(" states of Raft, 3 servers");
    let (_, last_line) = progress.rsplit_once('\r').unwrap();
    last_line.assert_lacks("Searched");
}
