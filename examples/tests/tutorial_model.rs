//! The tutorial's actor model, on the finished protocol and on versions with a bug.

// The model imports `high_water::HighWater`. These two lines make that the type below.
extern crate high_water as finished;
extern crate self as high_water;

use std::process::Command;

use quorate::mutant::{Mutated, unforced};
use quorate::protocol::ProcessId;
use quorate_actors::ProtocolModel;
use quorate_checker::report::{PropertyReport, Report};
use quorate_test_support::{Text, status_and_text};

#[path = "../tutorial/bin/model.rs"]
#[expect(dead_code, reason = "the tests do not call `main`")]
mod example;

const PAGE: &str = include_str!("../../docs/your-own/tutorial.md");

/// The protocol, into which a test can plant a bug.
type HighWater = Mutated<finished::HighWater>;

#[expect(non_upper_case_globals, reason = "the model uses it as a unit struct")]
const HighWater: HighWater = Mutated {
    protocol: finished::HighWater,
    effects: None,
    recovered: None,
    forgotten: None,
    replaced: None,
};

/// The only property that does not hold.
fn violated(report: &Report) -> &PropertyReport {
    let failed = Vec::from_iter(report.properties.iter().filter(|it| it.holds != Some(true)));
    assert_eq!(failed.len(), 1, "{report:?}");
    assert_eq!(failed[0].holds, Some(false), "{report:?}");
    failed[0]
}

#[test]
fn the_finished_model_passes_with_the_timeout_that_a_node_uses() {
    let mut model = Command::new(env!("CARGO_BIN_EXE_tutorial-model"));
    let (status, printed) = status_and_text(model.arg("check"));
    assert_eq!(status, 0, "{printed}");
    printed.assert_contains_all(&[
        "✓ safety    acknowledged numbers survive",
        "before and after stabilisation",
        "assumption  a crash loses the writes that are not synced yet",
        "✓ liveness  all nodes agree\n              within 100 ms",
    ]);
}

#[test]
fn without_a_sync_an_acknowledged_number_is_lost_in_the_run_that_the_page_shows() {
    let mut protocol = HighWater;
    protocol.effects = Some(|_, _, effects| unforced(effects, |_| true));
    let report = example::model(protocol).check();
    let property = &report.properties[0];
    assert_eq!(property.name, "acknowledged numbers survive");
    let steps = &property.counterexample.as_ref().unwrap().steps;
    assert!(steps.iter().any(|step| step.action.ends_with("crashes")));
    for (number, step) in (1..).zip(steps) {
        PAGE.assert_contains(&format!("    {number}. {}\n", step.action));
    }
}

#[test]
fn a_missing_sync_is_also_found_without_partial_synchrony() {
    let survives = |protocol: HighWater| {
        let check = ProtocolModel::new(protocol)
            .request(ProcessId(0), 7)
            .check();
        let check = check.always("survives", |nodes, outputs| {
            outputs.is_empty() || nodes.iter().filter(|node| node.mark == 7).count() >= 2
        });
        check.check().properties[0].holds
    };
    let mut faulty = HighWater;
    faulty.effects = Some(|_, _, effects| unforced(effects, |_| true));
    assert_eq!(
        [survives(faulty), survives(HighWater)],
        [Some(false), Some(true)]
    );
}

#[test]
fn without_retransmissions_the_nodes_never_agree() {
    let mut protocol = HighWater;
    protocol.forgotten = Some(|()| true);
    let report = example::model(protocol).check();
    assert_eq!(violated(&report).name, "all nodes agree");
}

/// Checks the assertion that the page shows.
fn with_assertion(protocol: HighWater) -> Report {
    use quorate::protocol::Effect;
    ProtocolModel::new(protocol)
        .request(ProcessId(0), 7)
        .asserting("a new mark is forced", |step| {
            let forces = |effect: &Effect<_>| matches!(effect, Effect::Persist(_));
            let is_raised = step.received().is_some() && step.after.mark > step.before.mark;
            !is_raised || step.effects.iter().any(forces)
        })
        .check()
        .check()
}

#[test]
fn an_assertion_finds_a_missing_sync_at_its_step_and_without_a_crash() {
    let (_, listing) = PAGE.split_once("\n.asserting(").unwrap();
    let source = include_str!("tutorial_model.rs");
    for line in listing.lines().take_while(|it| *it != "```") {
        source.assert_contains(line.trim());
    }
    assert_eq!(with_assertion(HighWater).properties[0].holds, Some(true));

    let mut faulty = HighWater;
    faulty.effects = Some(|_, _, effects| unforced(effects, |_| true));
    let report = with_assertion(faulty);
    let property = violated(&report);
    assert_eq!(property.name, "a new mark is forced");
    let steps = &property.counterexample.as_ref().unwrap().steps;
    assert_eq!(steps.len(), 2, "{steps:?}");
    steps[1].action.assert_contains("receives Raise(7)");
}

#[test]
fn a_request_that_is_not_admitted_has_no_effect() {
    let report = ProtocolModel::new(HighWater)
        .request(ProcessId(0), 7)
        .request(ProcessId(1), 9)
        .admitting(|_, number| *number < 9)
        .check()
        .sometimes("7", |_, outputs| outputs.contains(&(ProcessId(0), 7)))
        .sometimes("9", |nodes, _| nodes[1].mark == 9)
        .check();
    assert_eq!(violated(&report).name, "9");
}

#[test]
#[should_panic(expected = "there is no process 3")]
fn a_request_to_an_unknown_process_is_refused() {
    let _ = ProtocolModel::new(HighWater).request(ProcessId(3), 1);
}

#[test]
fn a_read_of_the_mark_misses_a_write_as_the_page_shows() {
    let mut model = Command::new(env!("CARGO_BIN_EXE_tutorial-reads"));
    let (status, printed) = status_and_text(model.arg("check"));
    assert_eq!(status, 1, "{printed}");
    let (_, step) = PAGE.split_once("## 5. Check reads").unwrap();
    let (_, shown) = step.split_once("```text\n").unwrap();
    for line in shown.lines().take_while(|it| *it != "```") {
        printed.assert_contains(line.trim_end_matches('…'));
    }
}
