//! Baselines and reports.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::symlink;

use quorate_test_support::{Text, fails};
use serde_json::Value;

use super::{Site, number};

/// Returns the rows of a run that is compared with this baseline.
fn assert_is_compared_with(saved: &str) -> Vec<Value> {
    let site = Site::new();
    fs::write(site.path("base"), saved).unwrap();
    let saved: Value = serde_json::from_str(saved).unwrap();
    let rows = site.rows("--nodes 1 --rounds 1 --baseline base");
    assert_eq!(rows.len(), 2);
    for (row, old) in rows.iter().zip(saved["rows"].as_array().unwrap()) {
        let old = number(&old["operations_per_second_range"]["median"]);
        let ratio = number(&row["baseline"]["operations_per_second_ratio"]);
        assert!((ratio * old / number(&row["operations_per_second"]) - 1.0).abs() < 1e-6);
    }
    rows
}

#[test]
fn a_run_is_compared_with_a_baseline_that_d242f2b_has_saved() {
    assert_is_compared_with(include_str!("../../fixtures/baseline-1.json"));
}

#[test]
fn a_run_is_compared_with_the_counts_in_a_baseline_of_version_2() {
    let rows = assert_is_compared_with(include_str!("../../fixtures/baseline-2.json"));
    assert!(number(&rows[0]["baseline"]["syncs"]["before"]) > 0.0);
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
fn reports_and_plots_are_written_in_place_but_baselines_and_histories_are_replaced() {
    let site = Site::new();
    let files = [
        ("report", true),
        ("plot", true),
        ("save-baseline", false),
        ("history", false),
    ];
    let mut flags = "--nodes 1 --rounds 1".to_owned();
    for (name, _) in files {
        fs::write(site.path(name), "old").unwrap();
        fs::hard_link(site.path(name), site.path(format!("{name}.link"))).unwrap();
        flags += &format!(" --{name} {name}");
    }
    site.run(&flags);
    for (name, is_in_place) in files {
        let new = fs::read_to_string(site.path(name)).unwrap();
        let linked = fs::read_to_string(site.path(format!("{name}.link"))).unwrap();
        assert_ne!(new, "old", "{name}");
        assert!(linked == if is_in_place { &new } else { "old" }, "{name}");
    }
}

#[test]
fn a_link_to_a_new_file_stays_a_link() {
    let site = Site::new();
    let names = ["report", "plot", "save-baseline", "history"];
    let mut flags = "--nodes 1 --rounds 1".to_owned();
    for name in names {
        symlink(format!("{name}.new"), site.path(name)).unwrap();
        flags += &format!(" --{name} {name}");
    }
    site.run(&flags);
    for name in names {
        assert!(site.path(name).is_symlink(), "{name}");
        assert!(site.path(name).metadata().unwrap().len() > 0, "{name}");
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
            r#"{"format": "quorate-bench-baseline", "version": 3}"#,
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
            "it has version 3, and this program reads",
        ),
        ("--baseline partial", "it is damaged: missing field"),
        ("--report missing/page", "cannot write missing/page"),
        ("--plot .", "cannot write ."),
    ] {
        site.refuses(flags, 1, cause);
    }
    for (flags, cause) in [
        ("--save-baseline quorate-bench/base", "removed afterwards"),
        ("--baseline text --report ./text", "name the same file"),
        ("--save-baseline new --report new", "name the same file"),
    ] {
        site.refuses(flags, 2, cause);
    }
    for (name, contents) in files {
        assert_eq!(fs::read_to_string(site.path(name)).unwrap(), contents);
    }
    assert!(!site.path("new").exists());
}

#[test]
fn a_run_that_records_nothing_keeps_the_old_history() {
    let site = Site::new();
    fs::write(site.path("history"), "old").unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let flags = format!("--nodes 1 --port {port} --history history");
    fails(site.command(&flags), "cannot listen");
    assert_eq!(fs::read_to_string(site.path("history")).unwrap(), "old");
}
