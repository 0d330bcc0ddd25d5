//! Three-phase commit, the replicated objects, the sketches and the ledger as Stateright actor models.

use itertools::Itertools;
use quorate_checker::cli::evidence;
use quorate_checker::entry::parsed_flags;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Engine, Settings};
use quorate_models::catalogue;
use quorate_test_support::Text;

fn check(model: &str, instance: &str, flags: &str, engine: Engine) -> Report {
    let model = catalogue::model(model).unwrap();
    let settings = Settings {
        engine,
        ..Settings::default()
    };
    let flags = parsed_flags(model, flags).unwrap();
    let report = model.check(instance, &flags, &settings).unwrap();
    assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
    report
}

fn verdict(report: &Report, property: &str) -> Option<bool> {
    let mut properties = report.properties.iter();
    properties.find(|it| it.name == property).unwrap().holds
}

#[test]
fn stateright_confirms_the_safety_of_a_small_instance_of_each_replicated_object() {
    let one_each = "--clients 0:wx/1:rx --restarts false";
    let two_processes = format!("{one_each} --processes 2");
    for (model, instance, flags, is_linearizable) in [
        ("primary-backup", "default", one_each, true),
        ("t-connected", "one-register", one_each, false),
        ("quorum-registers", "default", one_each, true),
        ("log-based", "default", &two_processes, true),
        (
            "write-once",
            "default",
            "--nodes 2 --keeps linearizable",
            true,
        ),
        ("operation-based", "one-element", "", false),
        ("state-based", "one-element", "", false),
    ] {
        let report = check(model, instance, flags, Engine::Stateright);
        assert_eq!(
            verdict(&report, "linearizable"),
            Some(is_linearizable),
            "{model}"
        );
    }
}

#[test]
fn staterights_own_search_agrees_on_three_phase_commit_with_and_without_a_partition() {
    for (instance, is_atomic) in [("default", true), ("partition", false)] {
        let [own, theirs] =
            [Engine::Quorate, Engine::StaterightBfs].map(|it| check("3pc", instance, "", it));
        assert_eq!(own.states.unique, theirs.states.unique);
        assert_eq!(theirs.properties[0].holds, Some(is_atomic), "{instance}");
    }
}

#[test]
fn causal_memory_diverges_although_every_update_arrives() {
    let flags = "--clients 0:wx/1:wx --restarts false";
    let model = catalogue::model("operation-based").unwrap();
    let flags = parsed_flags(model, flags).unwrap();
    let report = model.check("memory", &flags, &Settings::default()).unwrap();
    let mut properties = report.properties.iter();
    let convergent = properties.find(|it| it.name == "convergent").unwrap();
    let told = evidence(convergent).join(" ").split_whitespace().join(" ");
    told.assert_contains("have applied concurrent ones in different orders");
}
