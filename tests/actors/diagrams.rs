//! `check --svg` draws the counterexample that it prints.

use std::fs;
use std::path::Path;

use quorate_test_support::Text;

use crate::{SCRATCH, exits_with};

/// The words of a text, without the markup of SVG.
fn words(text: &str) -> String {
    let pieces = text.split('<').filter_map(|it| it.split_once('>'));
    let plain = Vec::from_iter(pieces.map(|(_, content)| content)).join(" ");
    Vec::from_iter(plain.split_whitespace()).join(" ")
}

/// The name of the message or the timer in each step that has one.
fn names_of_steps(report: &str) -> Vec<String> {
    let mut names = Vec::new();
    for line in report.lines() {
        let Some((number, action)) = line.trim_start().split_once(". ") else {
            continue;
        };
        let event = action
            .split_once("receives ")
            .or(action.split_once("timer "));
        if let (Ok(_), Some((_, event))) = (number.parse::<u32>(), event) {
            names.push(event.split(['(', ' ']).next().unwrap().to_owned());
        }
    }
    names
}

/// Asserts that the diagram has the title, and the steps of the report in their order.
pub fn assert_draws(report: &str, file: &Path, title: &str) {
    let drawn = words(&fs::read_to_string(file).unwrap());
    let (heading, _) = drawn.split_once(".main-flex").unwrap();
    heading.assert_contains(title);
    let names = names_of_steps(report);
    assert!(names.len() > 3, "{report}");
    let mut rest = drawn.as_str();
    for name in names {
        (_, rest) = rest.split_once(&name).expect(&name);
    }
}

#[test]
fn each_kind_of_search_draws_its_run_under_the_name_of_the_property() {
    for (status, size, title) in [
        (1, "raft --mutant votes-twice", "violates “Election Safety”"),
        (
            1,
            "raft --mutant votes-twice --rounds",
            "violates “Election Safety”",
        ),
        (
            1,
            "raft --mutant votes-twice --terms 1 --engine stateright",
            "violates “Election Safety”",
        ),
        (
            1,
            "paxos --mutant adopts-the-lowest-vote --proposers 2 --property agreement",
            "violates “agreement”",
        ),
        (
            1,
            "2pc --participants 2 --mutant presumes-nothing",
            "violates “nobody stays in doubt”",
        ),
        (
            0,
            "2pc --participants 2",
            "violates “nobody blocks if the coordinator stays down” (expected)",
        ),
    ] {
        let file = Path::new(SCRATCH).join("each-search.svg");
        let _ = fs::remove_file(&file);
        let report = exits_with(status, &format!("check {size} --svg each-search.svg"));
        assert_draws(&report, &file, title);
    }
}

#[test]
fn without_a_counterexample_the_file_is_left_alone() {
    let file = Path::new(SCRATCH).join("left-alone.svg");
    fs::write(&file, "earlier").unwrap();
    let report = exits_with(0, "check paxos --acceptors 1 --svg left-alone.svg");
    report.assert_contains("left-alone.svg was not written");
    assert_eq!(fs::read_to_string(file).unwrap(), "earlier");
}

#[test]
fn a_file_that_cannot_be_written_is_refused_before_the_search() {
    for command in ["check", "simulate"] {
        let line = format!("{command} 2pc --mutant no-with-work --svg no/where.svg");
        let text = exits_with(2, &line);
        text.assert_contains("cannot be written");
        text.assert_lacks("Two-phase commit");
    }
}
