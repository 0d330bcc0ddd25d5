//! Broken links, single options and flexible quorums.

use quorate_test_support::Text;

use crate::{exits_with, report};

const SMALL: &str = "--terms 1 --commands 0 --early-safety --lost-writes none";
const FOUR: &str = "--servers 4 --terms 1 --commands 0 --broken-links 1-3,1-4";

/// The output of a check that must fail with a run of few lines.
fn short_failure(arguments: &str) -> String {
    let text = exits_with(1, &format!("check {arguments}"));
    assert!(text.lines().count() < 70, "{text}");
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    text.assert_contains("a leader keeps its office (violated)");
    text
}

#[test]
fn with_one_broken_link_among_three_servers_raft_needs_pre_vote() {
    let size = format!("raft {SMALL} --broken-links 1-3");
    short_failure(&size).assert_contains_all(&[
        "server 2 has moved on to term",
        "from server 2, and it becomes follower",
    ]);
    short_failure(&format!("{size} --check-quorum")).assert_contains("StaleTerm(term 4)");
    let text = exits_with(
        0,
        &format!("check raft {SMALL} --broken-links 1-3 --pre-vote"),
    );
    text.assert_contains("server 1 and server 3 cannot reach each other");
    text.assert_lacks("as in its");
}

#[test]
fn with_one_broken_link_among_three_servers_multi_paxos_needs_pre_vote() {
    let size = "multi-paxos --ballots 1 --commands 0 --early-safety --broken-links 1-3";
    short_failure(size).assert_contains("has moved on to ballot");
    exits_with(0, &format!("check {size} --pre-vote"));
}

#[test]
fn with_pre_vote_alone_a_leader_that_reaches_one_of_four_servers_blocks_the_others() {
    short_failure(&format!("raft {FOUR} --pre-vote"))
        .assert_contains("Server 1 still leads term 1, but it reaches only the servers {1, 2}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn with_check_quorum_too_four_servers_replace_that_leader() {
    let (status, report) = report(&format!(
        "raft {FOUR} --pre-vote --check-quorum --early-safety"
    ));
    assert_eq!(status, 0, "{report}");
    assert_eq!(report["worst_cases"].as_array().unwrap().len(), 2);
}

#[test]
fn a_run_says_if_the_links_leave_no_majority() {
    short_failure(&format!(
        "raft {SMALL} --deployed --broken-links 1-2,1-3,2to3"
    ))
    .assert_contains("No server reaches a majority");
}

#[test]
fn json_has_the_links_in_their_normal_form() {
    let (_, report) = report(&format!("raft {SMALL} --broken-links 3to1,2to1,1to3"));
    assert_eq!(report["parameters"]["broken_links"], "1-3,2to1");
}

#[test]
fn quorums_that_can_be_disjoint_violate_agreement() {
    for quorums in ["1,2", "2,1"] {
        exits_with(1, &format!("check paxos --quorums {quorums}"))
            .assert_contains("agreement (violated)");
    }
}

#[test]
fn liveness_tolerates_as_many_acceptors_as_both_quorums_can_spare() {
    let check = |quorums| {
        let size = "--proposers 1 --acceptors 4 --property decision --early-safety";
        let text = exits_with(0, &format!("check paxos {size} --quorums {quorums}"));
        Vec::from_iter(text.split_whitespace()).join(" ")
    };
    check("4,1").assert_lacks("also with");
    check("3,2").assert_contains("also with an acceptor down");
    check("2,2").assert_contains("2 acceptors down");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn four_acceptors_are_safe_and_live_with_quorums_of_three_and_two_but_not_two_and_two() {
    exits_with(0, "check paxos --acceptors 4 --quorums 3,2");
    exits_with(1, "check paxos --acceptors 4 --quorums 2,2")
        .assert_contains("agreement (violated)");
}

#[test]
fn invalid_links_and_quorums_are_refused_with_their_cause() {
    for (arguments, cause) in [
        ("check raft --broken-links 1-4", "exceeds --servers"),
        ("check raft --broken-links 2-2", "two different servers"),
        ("check raft --broken-links 0-1", "from 1 to 9"),
        ("check raft --broken-links 1,2", "write 1-2 for both"),
        (
            "check raft --scenario reads --broken-links 1-2",
            "only crash",
        ),
        ("check paxos --quorums 4,1", "exceeds --acceptors"),
        ("explore paxos --quorums 0,3", "at least 1"),
        ("check paxos --quorums 2", "such as 3,2"),
    ] {
        exits_with(2, arguments).assert_contains(cause);
    }
}
