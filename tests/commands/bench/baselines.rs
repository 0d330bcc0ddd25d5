//! The verdicts of `--baseline`. The saved rounds are edited, so that no verdict depends on time.

use std::fs;

use quorate_test_support::Text;
use serde_json::{Value, json};

use super::{Site, json_lines, number};

const FLAGS: &str = "--nodes 1 --rounds 3 --read-percent 0";

/// Saves a baseline of one row, which does not know the speed of its machine.
fn saved(site: &Site) -> Value {
    site.run("--nodes 1 --rounds 1 --read-percent 0 --save-baseline base");
    let mut saved: Value = serde_json::from_slice(&fs::read(site.path("base")).unwrap()).unwrap();
    saved["sync_milliseconds"] = Value::Null;
    saved["system_calls_per_second"] = Value::Null;
    saved
}

/// Gives the row three rounds with these throughputs, and with 1,000 messages per operation.
fn set_rounds(saved: &mut Value, rates: [f64; 3]) {
    let (row, [min, median, max]) = (&mut saved["rows"][0], rates);
    row["rounds"] = 3.into();
    row["operations_per_second_range"] = json!({"min": min, "median": median, "max": max});
    row["series"] = json!({
        "operations_per_second": rates,
        "p50_milliseconds": [1, 1, 1],
        "messages_per_operation": [1000, 1000, 1000],
        "syncs_per_operation": [1, 1, 1],
    });
}

/// The field `baseline` of the only row.
fn change(site: &Site, saved: &Value, flags: &str) -> Value {
    fs::write(site.path("base"), saved.to_string()).unwrap();
    site.rows(&format!("{flags} --baseline base"))[0]["baseline"].take()
}

#[test]
fn a_row_is_marked_only_if_its_change_exceeds_the_scatter_of_the_rounds() {
    let site = Site::new();
    let mut saved = saved(&site);
    for (rates, verdict) in [
        ([1e-30; 3], "faster"),
        ([1e30; 3], "slower"),
        ([1e-9, 1e-6, 1e-3], "no clear change"),
    ] {
        set_rounds(&mut saved, rates);
        assert_eq!(change(&site, &saved, FLAGS)["verdict"], verdict);
    }
}

#[test]
fn another_workload_machine_or_disk_is_not_comparable() {
    let site = Site::new();
    let mut saved = saved(&site);
    set_rounds(&mut saved, [1e-30; 3]);
    saved["machine"]["cores"] = "999".into();
    saved["sync_milliseconds"] = 1e-9.into();
    saved["system_calls_per_second"] = 1e15.into();
    let change = change(&site, &saved, &format!("{FLAGS} --value-bytes 8"));
    assert_eq!(change["verdict"], "not comparable");
    assert_eq!(change["messages"]["verdict"], "not comparable");
    change["differences"].to_string().assert_contains_all(&[
        "value size: 256 bytes then, 8 bytes now",
        "machine differs in cores: 999 then",
        "a sync took",
        "processors differ",
    ]);

    let (output, _) = site.run("--nodes 1 --rounds 1 --read-percent 0 --baseline base");
    output.assert_contains("not comparable");
}

#[test]
fn messages_and_syncs_per_operation_are_compared_without_a_flag() {
    let site = Site::new();
    let mut saved = saved(&site);
    set_rounds(&mut saved, [1.0; 3]);
    saved["rows"][0]["series"]["syncs_per_operation"] = json!([1e30, 1e30, 1e30]);
    let change = change(&site, &saved, FLAGS);
    let expected = json!({"before": 1000.0, "now": 0.0, "verdict": "fewer"});
    assert_eq!(change["messages"], expected);
    assert_eq!(change["syncs"]["verdict"], "fewer");
    assert!(number(&change["syncs"]["now"]) > 0.0, "{change}");
}

#[test]
fn a_run_that_has_no_row_of_the_baseline_fails_but_keeps_its_results() {
    let site = Site::new();
    saved(&site);
    let flags = "--nodes 1 --rounds 1 --clients 2 --json --baseline base --save-baseline new";
    let output = site.command(flags).output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let errors = String::from_utf8(output.stderr).unwrap();
    errors.assert_contains_all(&["nothing was compared", "--read-percent 0"]);
    let rows = json_lines(str::from_utf8(&output.stdout).unwrap());
    assert_eq!(rows.len(), 2);
    for row in rows {
        assert_eq!(row["baseline"], json!({"verdict": "not in the baseline"}));
    }
    assert!(site.path("new").exists());
}

#[test]
fn the_ranges_of_a_baseline_of_version_1_still_give_a_verdict() {
    let site = Site::new();
    let mut saved = saved(&site);
    set_rounds(&mut saved, [1e-30; 3]);
    saved["version"] = 1.into();
    saved["rows"][0].as_object_mut().unwrap().remove("series");
    let change = change(&site, &saved, FLAGS);
    assert_eq!(change["verdict"], "faster");
    assert!(change["messages"].is_null(), "{change}");
}

#[test]
fn a_load_of_only_writes_finds_the_row_that_an_older_release_named_after_both_operations() {
    let site = Site::new();
    let mut saved = saved(&site);
    assert_eq!(saved["rows"][0]["work"], "put");
    saved["rows"][0]["work"] = "put+get".into();
    set_rounds(&mut saved, [1e-30; 3]);
    assert_eq!(change(&site, &saved, FLAGS)["verdict"], "faster");
}
