//! The command `sample`.

use quorate_checker::instances::Method;
use serde_json::Value;

use crate::run;
use crate::sizes::default_run;

/// The exit status, and the distribution of a sample that has only one.
fn sampled(arguments: &str) -> (i32, Value) {
    let (status, text) = run(&format!("sample {arguments} --format json"));
    let report: Value = serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"));
    (status, report["distributions"][0].clone())
}

#[test]
fn each_sampled_line_of_the_summary_has_a_mutant_that_misses_its_quantile() {
    let mut rows = default_run();
    rows.retain(|row| matches!(row.method, Method::Sample(_)));
    assert!(!rows.is_empty());
    for row in rows {
        let command = row.model.name();
        let mut mutants = row.model.entry.mutants().into_iter();
        let mutant = mutants
            .find(|it| it.instance == row.instance)
            .unwrap()
            .mutant;
        let (status, text) = run(&format!(
            "sample {command} --mutant {mutant} --runs 20 --from start"
        ));
        assert!(
            status == 1 && text.contains("MISSED") && !text.contains("a run violates"),
            "{text}"
        );
    }
}

#[test]
fn plain_raft_is_within_a_tenth_of_the_means_in_ongaros_thesis() {
    let flags = "--servers 5 --election-max-milliseconds 600 --from failover --at-timeout --property exists";
    for (down, thesis) in [(1, 475.0), (2, 650.0)] {
        let mean = sampled(&format!(
            "raft {flags} --down {down} --runs 500 --horizon-ms 6000"
        ))
        .1["mean"]
            .as_f64()
            .unwrap();
        assert!((mean / thesis - 1.0).abs() < 0.1, "{mean}");
    }
}

#[test]
fn an_election_takes_a_timeout_a_round_trip_and_two_syncs() {
    let flags = "--servers 2 --election-max-milliseconds 9000 --delay-ms 5 --from start --property exists --runs 1";
    let [fast, slow] = [0, 7].map(|sync| {
        sampled(&format!("raft {flags} --sync-ms {sync}")).1["max"]
            .as_f64()
            .unwrap()
    });
    assert_eq!((slow - fast).round(), 14.0);
}

#[test]
fn deployed_logs_fail_over_at_the_limits_of_the_supported_links_and_disks() {
    for log in ["raft", "multi-paxos"] {
        let flags =
            "--deployed --delay-ms 100 --sync-ms 300 --from failover --property new --runs 60";
        let (status, times) = sampled(&format!("{log} {flags} --percent 90 --within-ms 12000"));
        assert_eq!(status, 0, "{times}");
    }
}

#[test]
fn a_given_percentage_replaces_that_of_a_mutants_line() {
    let percent = |flag: &str| {
        let flags = "paxos --mutant no-back-off --runs 2 --from start --horizon-ms 500";
        sampled(&format!("{flags} {flag}")).1["percent"].as_f64()
    };
    assert_eq!(["", "--percent 99"].map(percent), [Some(95.0), Some(99.0)]);
}

#[test]
fn a_plot_shows_a_curve_for_each_beginning_and_all_of_its_text() {
    let beginnings = "start,faults,failover,crashes";
    let flags = format!("--runs 5 --property commit --from {beginnings} --plot beginnings.svg");
    crate::exits_with(0, &format!("sample raft {flags}"));
    let plot = std::fs::read_to_string(format!("{}/beginnings.svg", crate::SCRATCH)).unwrap();
    let mut hidden = Vec::new();
    for class in beginnings.split(',') {
        assert!(plot.contains(&format!("<path class=\"{class}\"")), "{plot}");
        if !plot.contains(&format!(".{class}{{stroke:")) {
            hidden.push(class);
        }
    }

    let number = |text: &str| text.split('"').next().unwrap().parse::<usize>().unwrap();
    let width = number(plot.split_once(" width=\"").unwrap().1);
    let labels = Vec::from_iter(plot.split("<text class=\"\" x=\"").skip(1));
    assert!(labels.len() > 4, "{plot}");
    for label in labels {
        let text = label.split(['>', '<']).nth(1).unwrap();
        // A character takes about 7 pixels in a wide font.
        if number(label) + 7 * text.len() > width {
            hidden.push(text);
        }
    }
    assert_eq!(hidden, [""; 0]);
}

#[test]
#[cfg(unix)]
fn a_plot_of_which_only_a_part_fits_leaves_the_old_file() {
    use quorate_test_support::{Text, in_shell, status_and_text};

    let file = std::path::Path::new(crate::SCRATCH).join("plot-without-space.svg");
    std::fs::write(&file, "old").unwrap();
    let sample = crate::command("sample 2pc --runs 1 --plot plot-without-space.svg");
    let mut limited = in_shell("trap '' XFSZ; ulimit -f 1", &sample);
    limited.current_dir(crate::SCRATCH);
    status_and_text(&mut limited)
        .1
        .assert_contains("File too large");
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "old");
}
