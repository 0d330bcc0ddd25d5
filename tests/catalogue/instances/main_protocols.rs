//! An exhaustive check of safety and liveness, and a mutant, for each main protocol.

use quorate_checker::Settings;
use quorate_checker::entry::parsed_flags;
use quorate_checker::report::Outcome;
use quorate_models::catalogue;

fn assert_holds(model: &str, flags: &str, states: usize, properties: [&str; 2]) {
    let model = catalogue::model(model).unwrap();
    let flags = parsed_flags(model, flags).unwrap();
    let report = model
        .check("default", &flags, &Settings::default())
        .unwrap();
    assert!(report.exhausted);
    assert_eq!(report.states.unique, states);
    assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
    for property in properties {
        let verdict = report.properties.iter().find(|it| it.name == property);
        let verdict = verdict.expect(property);
        assert_eq!((verdict.holds, verdict.vacuous), (Some(true), false));
    }
}

fn assert_violates(model: &str, mutant: &str, property: &str) {
    let model = catalogue::model(model).unwrap();
    let report = model.check_mutant(mutant, &Settings::default()).unwrap();
    assert_eq!(report.breaks, property);
    assert!(report.found && report.panic.is_none(), "{report:#?}");
    assert!(report.counterexample.is_some());
}

const SETTLES: &str = "all running servers commit one leader's log";

#[test]
fn two_phase_commit_is_safe_and_live_and_its_mutant_is_found() {
    assert_holds(
        "2pc",
        "--participants 2",
        301,
        ["agreement", "nobody stays in doubt"],
    );
    assert_violates("2pc", "majority-commits", "validity");
}

#[test]
fn three_phase_commit_is_safe_and_live_and_its_mutant_is_found() {
    let (safety, liveness) = (
        "agreement (AC1)",
        "whoever does not fail decides: non-blocking",
    );
    assert_holds("3pc", "", 1_601, [safety, liveness]);
    assert_violates("3pc", "commits-without-acknowledgements", safety);
}

#[test]
fn paxos_is_safe_and_live_and_its_mutant_is_found() {
    let liveness = "a proposed value leads to a decision";
    assert_holds("paxos", "--acceptors 2", 1_536, ["agreement", liveness]);
    assert_violates("paxos", "keeps-own-value", "agreement");
}

#[test]
fn raft_is_safe_and_live_and_its_mutant_is_found() {
    assert_holds(
        "raft",
        "--terms 1 --commands 0",
        2_409,
        ["Election Safety", SETTLES],
    );
    assert_violates("raft", "votes-twice", "Election Safety");
}

#[test]
fn multi_paxos_is_safe_and_live_and_its_mutant_is_found() {
    let safety = "one value in each slot";
    assert_holds(
        "multi-paxos",
        "--ballots 1 --commands 1",
        228,
        [safety, SETTLES],
    );
    assert_violates("multi-paxos", "skips-phase-1", safety);
}
