//! An exhaustive check of safety and liveness, and a mutant, for each main protocol.

use quorate_checker::Settings;
use quorate_checker::report::Outcome;
use quorate_models::catalogue;
use quorate_models::two_phase_commit::liveness::IN_DOUBT_DECIDES;

use crate::check;

fn assert_holds(model: &str, instance: &str, states: usize, property: &str) {
    let report = check(model, instance);
    assert!(report.exhausted);
    assert_eq!(report.states.unique, states);
    assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
    let verdict = report.properties.iter().find(|it| it.name == property);
    let verdict = verdict.expect(property);
    assert_eq!((verdict.holds, verdict.vacuous), (Some(true), false));
}

fn assert_violates(model: &str, mutant: &str, property: &str) {
    let model = catalogue::model(model).unwrap();
    let report = model.check_mutant(mutant, &Settings::default()).unwrap();
    assert_eq!(report.breaks, property);
    assert!(report.found && report.panic.is_none(), "{report:#?}");
    assert!(report.counterexample.is_some());
}

const AGREEMENT: &str = "agreement (AC1)";

#[test]
fn two_phase_commit_is_safe_and_live_and_its_mutant_is_found() {
    assert_holds("2pc", "default", 13_096, AGREEMENT);
    assert_holds("2pc", "stabilising", 143_470, IN_DOUBT_DECIDES);
    assert_violates("2pc", "in-doubt-commits", "validity (AC3)");
}

#[test]
fn three_phase_commit_is_safe_and_live_and_its_mutant_is_found() {
    assert_holds("3pc", "default", 1_517, AGREEMENT);
    assert_holds(
        "3pc",
        "default",
        1_517,
        "whoever does not fail decides: non-blocking",
    );
    assert_violates("3pc", "commits-without-acknowledgements", AGREEMENT);
}

#[test]
fn paxos_is_safe_and_live_and_its_mutant_is_found() {
    let safety = "one value is chosen (P2)";
    let liveness = "once campaigns come one at a time, whoever is up and asks learns";
    assert_holds("paxos", "two", 75_021, safety);
    assert_holds("paxos", "back-off-asynchronous", 21_298, liveness);
    assert_violates("paxos", "accepts-anything", safety);
}

#[test]
fn raft_is_safe_and_live_and_its_mutant_is_found() {
    let safety = "Election Safety: at most one server leads a term";
    let liveness = "once campaigns come one at a time, a leader is elected";
    assert_holds("raft", "election", 15_790, safety);
    assert_holds("raft", "elected", 42_360, liveness);
    assert_violates("raft", "ignores-voted-for", safety);
}
