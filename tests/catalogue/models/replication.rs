//! Verdicts on replicated objects fit together: those on stronger and weaker models, and all with
//! what is known to be impossible.

use itertools::Itertools;
use quorate::consistency::Consistency;
use quorate_checker::Settings;
use quorate_checker::report::Report;
use quorate_models::replication::atlas::{ROWS, Row, failed_premises, table};
use quorate_models::replication::cap::{Attacks, attack_all, cap};
use quorate_models::replication::delays::Delays;
use quorate_models::replication::promise::Promise;
use quorate_models::replication::workload::Workload;
use quorate_test_support::Text;

use crate::named;

fn check(name: &str, instance: &str, flags: &str) -> Report {
    let report = named::check(name, instance, flags, &Settings::default());
    let report = report.expect("a listed instance");
    assert!(report.exhausted);
    let failed = failed_premises(&report);
    assert!(failed.is_empty(), "{name} {instance} {flags}: {failed:?}");
    report
}

/// The promises that a check has found to be kept.
fn kept(report: &Report) -> Vec<Promise> {
    let properties = report.properties.iter();
    let kept = properties.filter(|property| property.holds == Some(true));
    kept.filter_map(|property| property.name.parse().ok())
        .collect()
}

/// Instances of few states, whose protocols keep different promises.
const SMALL: [(&str, &str); 10] = [
    ("log-based", "local-reads"),
    ("primary-backup", "one-copy"),
    ("primary-backup", "default"),
    ("primary-backup", "reads-anywhere"),
    ("primary-backup", "asynchronous-reads-anywhere"),
    ("quorum-registers", "last-writer-wins-one-writer"),
    ("quorum-registers", "any-replica"),
    ("t-connected", "default"),
    ("operation-based", "memory"),
    ("state-based", "register"),
];

#[test]
fn whoever_keeps_a_consistency_model_keeps_all_weaker_ones() {
    for (model, instance) in SMALL {
        let report = check(model, instance, "");
        let kept = kept(&report);
        let is_claimed = |promise: &Promise| {
            let mut claims = report.properties.iter();
            claims.any(|claim| claim.name == promise.name())
        };
        for promise in Promise::all().filter(is_claimed) {
            let follows = kept.iter().any(|kept| kept.implies(promise));
            assert_eq!(
                follows,
                kept.contains(&promise),
                "{promise} of {model} {instance}"
            );
        }
    }
}

/// Gilbert, Lynch 2002, Theorem 1, for each object and each mutant; but for two mutants that write without end.
#[test]
fn nobody_is_linearizable_and_available_while_the_network_is_cut() {
    let (objects, mutants) = attack_all().unwrap();
    assert_eq!(objects.len(), ROWS.len());
    for Attacks { name, attacks } in objects.iter().chain(&mutants) {
        assert!(!attacks.is_empty(), "{name}");
        for attack in attacks {
            assert!(attack.given_up.is_some(), "{name}: {attack:?}");
        }
    }
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/comparing/cap.md");
    let page = std::fs::read_to_string(page).expect("the page");
    let rows = cap(&objects).rows.into_iter();
    let rows = rows.map(|row| format!("| {} |", row.iter().join(" | ")));
    for text in rows.chain([format!("any of {} mutants", mutants.len())]) {
        assert!(page.contains(&text), "docs/comparing/cap.md lacks: {text}");
    }
}

/// Lipton, Sandberg 1988.
#[test]
fn where_histories_are_sequential_a_write_or_a_read_waits_for_a_message() {
    let is_local = |row: &&Row| row.delays() == Delays { write: 0, read: 0 };
    let local: Vec<&Row> = ROWS.iter().filter(is_local).collect();
    assert!(!local.is_empty() && local.len() < ROWS.len());
    for row in local {
        let kept = kept(&check(row.model.name(), row.instance, ""));
        let sequential = Promise::Consistency(Consistency::Sequential);
        assert!(!kept.contains(&sequential), "{row:?}");
    }
}

#[test]
fn a_model_that_is_not_defined_for_an_object_does_not_follow_from_a_stronger_one() {
    let report = check("write-once", "default", "--clients 0:wx/1:rx");
    let row = ROWS
        .iter()
        .find(|row| row.model.name() == "write-once")
        .unwrap();
    let line = &table(String::new(), [(row, &report)]).objects[0];
    let line: serde_json::Value = serde_json::from_str(line).unwrap();
    let has = |list: &str, model: &str| line[list].as_array().unwrap().contains(&model.into());
    assert!(has("keeps", "linearizable"), "{line}");
    assert!(
        has("not_defined", "regular-weak") && !has("keeps", "regular-weak"),
        "{line}"
    );
}

#[test]
fn the_atlas_takes_a_broken_promise_for_a_verdict_and_a_wrong_reduction_for_a_failure() {
    let mut report = check("state-based", "register", "--keeps linearizable");
    let reduction = report.properties.last_mut().unwrap();
    reduction.holds = Some(false);
    let name = reduction.name;
    assert_eq!(failed_premises(&report), [name]);
}

#[test]
fn what_objects_cannot_do_is_refused() {
    let refused = |name: &str, instance: &str, flags: &str| {
        let report = named::check(name, instance, flags, &Settings::default());
        report.expect_err("it is refused").to_string()
    };
    let error = refused("state-based", "counter", "--clients 0:wx");
    error.assert_contains("has an operation that counters do not support");
    let error = refused("primary-backup", "default", "--clients 0:+xa");
    error.assert_contains("has an operation that registers do not support");
    let error = refused("primary-backup", "default", "--terms 2");
    assert!(error.contains("applies only to Raft and Paxos"), "{error}");
    refused("log-based", "default", "--terms 0").assert_contains("must be at least 1");
    refused("primary-backup", "default", "--partition 3")
        .assert_contains("process 3 does not exist");
    refused("primary-backup", "default", "--partition 0,1,2")
        .assert_contains("names every process");
    let error = refused("operation-based", "default", "--keeps regular-strong");
    error.assert_contains("regular-strong applies only to read/write registers");
}

#[test]
fn a_workload_reads_as_it_is_written_and_a_wrong_one_says_what_to_do() {
    for text in [
        "0:wx",
        "0:wx,ry/1:wy,rx",
        "12:rz/3:wa,wb",
        "0:+x,-y",
        "0:+xa,-yb,rx",
    ] {
        let workload: Workload = text.parse().expect("a workload");
        assert_eq!(workload.to_string(), text);
    }
    for text in [
        "",
        "0",
        "0:",
        "x:rx",
        "0:r",
        "0:cx",
        "0:rx,",
        "0:rx//1:rx",
        "70000:rx",
        "0:wxy",
        "0:+",
        "0:+xab",
    ] {
        let error = text.parse::<Workload>().expect_err(text);
        assert!(error.contains("as in 0:wx,ry/1:wy,rx"), "{text}: {error}");
    }
    let many = format!("0:{}", ["wx"; 256].join(","));
    let error = many.parse::<Workload>().expect_err("too many writes");
    assert!(error.contains("255"), "{error}");
}
