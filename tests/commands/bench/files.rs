//! Baselines and reports.

use std::fs;

use quorate_test_support::Text;
use serde_json::{Value, json};

use super::{Site, json_lines, number};

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_run_is_compared_with_a_saved_baseline_and_warns_of_other_conditions() {
    let site = Site::new();
    let rows = site.rows("--nodes 1 --rounds 1 --save-baseline base");
    let mut saved: Value = serde_json::from_slice(&fs::read(site.path("base")).unwrap()).unwrap();
    let figure = "operations_per_second_range";
    assert_eq!(saved["rows"][0]["work"], "put");
    assert!(
        (number(&saved["rows"][0][figure]["max"]) - number(&rows[0][figure]["max"])).abs() < 1e-6
    );
    for (row, rate) in [(0, 1e-3), (1, 1e12)] {
        saved["rows"][row][figure] = json!({"min": rate, "median": rate, "max": rate});
        saved["rows"][row]["rounds"] = 3.into();
    }
    saved["machine"]["cores"] = "999".into();
    fs::write(site.path("base"), saved.to_string()).unwrap();

    let (output, errors) = site.run("--nodes 1 --value-bytes 8 --baseline base --json");
    let rows = json_lines(&output);
    let verdicts = Vec::from_iter(rows.iter().map(|row| &row["baseline"]["verdict"]));
    assert_eq!(verdicts, ["faster", "slower"]);
    let ratio = number(&rows[0]["baseline"]["operations_per_second_ratio"]);
    assert!((ratio * 1e-3 - number(&rows[0]["operations_per_second"])).abs() < 1e-6);
    let warnings = errors.lines().filter(|line| line.contains("differs in"));
    let [workload, machine] = Vec::from_iter(warnings)[..] else {
        panic!("{errors}");
    };
    workload.assert_contains("value size: 256 bytes then, 8 bytes now");
    machine.assert_contains("machine differs in cores: 999 then");
}

#[test]
fn a_run_is_compared_with_a_baseline_that_d242f2b_has_saved() {
    let (site, saved) = (Site::new(), include_str!("../../fixtures/baseline-1.json"));
    fs::write(site.path("base"), saved).unwrap();
    let saved: Value = serde_json::from_str(saved).unwrap();
    let rows = site.rows("--nodes 1 --rounds 1 --baseline base");
    assert_eq!(rows.len(), 2);
    for (row, old) in rows.iter().zip(saved["rows"].as_array().unwrap()) {
        let old = number(&old["operations_per_second_range"]["median"]);
        let ratio = number(&row["baseline"]["operations_per_second_ratio"]);
        assert!((ratio * old / number(&row["operations_per_second"]) - 1.0).abs() < 1e-6);
    }
}

#[test]
fn a_report_is_one_page_with_the_plots_the_machine_and_the_escaped_command() {
    let site = Site::new();
    site.run("--nodes 1 --report page.html --directory <script>&");
    let page = fs::read_to_string(site.path("page.html")).unwrap();
    page.assert_contains_all(&[
        "--directory '&lt;script&gt;&amp;'</pre>",
        "<td>Raft</td><td>put</td>",
        "<span>Raft get</span>",
        "<polyline",
        "<dt>cores</dt>",
        "<dt>sync time</dt>",
    ]);
    let (_, bar) = page.split_once(";background:").unwrap();
    assert!(
        page.contains(&format!("stroke=\"{}\"", &bar[..7])),
        "the plot has the bars' colour"
    );
    for reference in ["<script", "src=", "href=", "url("] {
        assert!(!page.contains(reference), "{reference}");
    }
}

#[test]
fn files_that_cannot_be_used_are_refused_before_measuring_and_stay_unchanged() {
    let site = Site::new();
    let files = [
        ("text", "hello"),
        ("other", "{}"),
        (
            "later",
            r#"{"format": "quorate-bench-baseline", "version": 2}"#,
        ),
        (
            "partial",
            r#"{"format": "quorate-bench-baseline", "version": 1}"#,
        ),
    ];
    for (name, contents) in files {
        fs::write(site.path(name), contents).unwrap();
    }
    for (flags, cause) in [
        ("--baseline missing", "cannot read the baseline missing"),
        ("--baseline text --save-baseline text", "not a file that"),
        ("--baseline other --report new", "not a file that"),
        (
            "--baseline later",
            "it has version 2, and this program reads",
        ),
        ("--baseline partial", "it is damaged: missing field"),
        ("--report missing/page", "cannot write missing/page"),
        ("--plot .", "cannot write ."),
        ("--save-baseline quorate-bench/base", "removed afterwards"),
        ("--baseline text --report ./text", "name the same file"),
        ("--save-baseline new --report new", "name the same file"),
    ] {
        site.refuses(flags, 1, cause);
    }
    for (name, contents) in files {
        assert_eq!(fs::read_to_string(site.path(name)).unwrap(), contents);
    }
    assert!(!site.path("new").exists());
}
