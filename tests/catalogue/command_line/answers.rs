//! Tests that reports say what was checked, explain each verdict, and suggest what to do next.

use quorate_models::catalogue::MODELS;
use quorate_test_support::{Text, words};

use super::searches::interleaved;
use super::{assert_refused, json_lines, models};

#[track_caller]
fn report(arguments: &str, status: i32) -> String {
    let (code, text) = interleaved(arguments);
    assert_eq!(code, Some(status), "{text}");
    text
}

/// The lines between a heading and the link to the Explorer, without their padding.
fn after(text: &str, heading: &str) -> Vec<String> {
    let rest = text.split_once(heading).expect(text).1.lines().skip(1);
    let lines = rest.take_while(|line| !line.contains("Explore:"));
    let unpadded = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    lines.map(unpadded).collect()
}

#[test]
fn a_check_under_asynchrony_says_that_it_skipped_liveness_and_names_the_flag() {
    let check = "check 3pc --instance asynchronous --participants 1";
    let text = report(check, 0);
    text.assert_contains("\nLiveness was not checked. Add --liveness to check it.\n");
    let check = "check 3pc --instance asynchronous --liveness";
    let text = report(check, 0);
    text.assert_starts_with("--liveness adds --timers accurate\n");
    text.assert_contains_all(&["✓ liveness", "\n  fairness "]);
    text.assert_lacks("Liveness was not checked");
}

#[test]
fn a_model_without_liveness_says_so_and_lists_no_fairness() {
    let text = report("check sketches --instance raft-all-crash", 0);
    text.assert_contains("These parameters have no liveness property.\n");
    assert!(!text.contains("fairness"), "{text}");
    assert_refused(
        &["check", "registers", "--liveness"],
        &["no liveness property"],
    );
    assert_refused(&["check", "--liveness"], &["need a model"]);
    let conflict = "check 3pc --instance asynchronous --liveness --timers asynchronous";
    assert_refused(
        &conflict.split(' ').collect::<Vec<_>>(),
        &["no liveness property", "--liveness adds these flags"],
    );
}

#[test]
fn the_flag_finds_a_liveness_property_in_every_model_that_has_one_and_at_other_sizes() {
    let without = ["registers", "sketches"];
    let names = MODELS.iter().map(|model| model.name());
    let sizes = [
        "paxos --proposers 4 --acceptors 5",
        "raft --servers 5",
        "2pc --instance small",
    ];
    for model in names.filter(|name| !without.contains(name)).chain(sizes) {
        let text = report(&format!("--stop-at-states 1 check {model} --liveness"), 3);
        assert!(text.contains("\n  ? liveness "), "{model}: {text}");
    }
}

#[test]
fn the_added_flags_make_liveness_hold() {
    for model in [
        "paxos --acceptors 1",
        "raft --servers 2 --terms 1",
        "ledger",
        "3pc",
        "log-based --clients 0:wx",
        "write-once --clients 0:wx",
    ] {
        let text = report(&format!("check {model} --liveness"), 0);
        text.assert_contains("\n  ✓ liveness ");
    }
}

#[test]
fn json_says_whether_liveness_was_checked_and_why_a_violation_is_expected() {
    let of = |flags: &[&str]| {
        let check = [
            "check",
            "3pc",
            "--instance",
            "total-failure",
            "--format",
            "json",
        ];
        json_lines(&models(&[&check, flags].concat())).remove(0)
    };
    assert_eq!(of(&["--safety"])["liveness_checked"], false);
    let report = of(&[]);
    assert_eq!(report["liveness_checked"], true);
    for property in report["properties"].as_array().unwrap() {
        assert_eq!(
            property["why_expected"].is_string(),
            property["holds"] == false
        );
    }
}

#[test]
fn an_undecided_search_keeps_its_witnesses_and_offers_commands_that_run() {
    for (check, offers) in [
        (
            "3pc --participants 4 --crashes 2",
            &["--participants 3", "--crashes 1"][..],
        ),
        ("paxos --instance actors", &[]),
    ] {
        let text = report(&format!("--stop-at-states 1500 check {check}"), 3);
        assert!(text.contains("was still finding "), "{text}");
        text.assert_contains("\n  ✓ witness ");
        let commands = text
            .lines()
            .filter_map(|line| line.split_once("cargo catalogue "));
        let commands: Vec<&str> = commands.map(|(_, command)| command).collect();
        for offer in offers.iter().chain(&["--stop-at-states ", "simulate "]) {
            let command = commands.iter().find(|it| it.contains(offer)).expect(&text);
            let (limit, status) = match *offer {
                "simulate " => ("--seeds 1 --steps 5", 0),
                "--stop-at-states " => continue,
                _ => ("--stop-at-states 1", 3),
            };
            report(&format!("{command} {limit}"), status);
        }
    }
}

#[test]
fn every_expected_violation_of_an_instance_has_a_reason() {
    let mut count = 0;
    for model in MODELS {
        let presentation = model.presentation();
        for listed in model.instances() {
            let opened = model
                .open(&model.selection().in_instance(listed.instance))
                .unwrap();
            for property in opened.exhibit.claims().iter().filter(|it| !it.expected) {
                let reason = presentation.reason(model.name(), property.name);
                assert!(reason.is_some(), "{}: {}", model.name(), property.name);
                count += 1;
            }
        }
    }
    assert!(count > 300, "{count}");
}

#[test]
fn a_counterexample_ends_with_the_parts_that_its_property_reads() {
    let told = report("check 3pc --instance partition", 0);
    told.assert_contains("In this run, coordinator commits t1.1, and participant 1 aborts t1.1.");
}

#[test]
fn a_report_names_the_arguments_that_repeat_it() {
    let given = "primary-backup --instance reads-anywhere --clients 0:wx,ry/1:wy,rx \
                 --clients 0:wx/1:rx --restarts false";
    let (_, text) = interleaved(&format!("check {given}"));
    let (_, rest) = text
        .split_once("Explore: cargo catalogue explore ")
        .unwrap();
    let (printed, _) = rest.split_once(" --quorate").unwrap();
    let [first, again] = [given, printed].map(|arguments| {
        let check = format!("check {arguments} --format json");
        json_lines(&models(&words(&check))).remove(0)
    });
    assert_eq!(again["parameters"], first["parameters"]);
    assert_eq!(again["states"], first["states"]);
}

#[test]
fn a_renumbered_cycle_is_printed_once_and_marked() {
    let text = report("check raft --instance split-votes", 0);
    let cycle = after(&text, "The following steps repeat forever:");
    let end = cycle
        .iter()
        .position(|line| line.ends_with("up to renumbering or symmetry."));
    let steps = cycle[..end.expect(&text)].iter();
    assert_eq!(
        steps
            .filter(|line| line.starts_with(char::is_numeric))
            .count(),
        15
    );
}

#[test]
fn cap_prints_the_shortest_run_of_one_object_and_refuses_an_unknown_one() {
    let output = crate::exits_with(0, &["cap", "--object", "lww-local-replica"]);
    String::from_utf8_lossy(&output.stdout).assert_contains_all(&[
        "a read is stale in 12 of 12 scenarios",
        "- client 1 reads x = 0, after client 0 writes x = 1",
    ]);
    let output = crate::exits_with(0, &["cap", "--object", "abd"]);
    let text = String::from_utf8_lossy(&output.stdout);
    text.assert_contains("a client waits forever in 12 of 12 scenarios");
    assert!(!text.contains("stale"), "{text}");
    crate::assert_refused(&["cap", "--object", "abc"], &["abc", "abd"]);
}
