//! Several protocols in one run, and their message delays.

use std::fs;

use quorate_test_support::Text;

use super::delays::MESSAGE_DELAYS;
use super::{Site, number};

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn all_protocols_share_one_table_that_explains_their_operations() {
    let (output, _) = Site::new().run("--protocol all,raft --rounds 2");
    assert!(
        output.lines().all(|line| line.chars().count() <= 80),
        "{output}"
    );
    let (table, notes) = output.split_once("\n\n").unwrap();
    let rows = Vec::from_iter(
        table
            .lines()
            .map(|line| Vec::from_iter(line.split_whitespace())),
    );
    assert_eq!(
        rows[0].join(" "),
        "protocol operation clients ops/s spread p50 p99 p99.9 max"
    );
    let names = Vec::from_iter(rows[2..].iter().map(|row| row[..2].join(" ")));
    let expected = [
        "Raft put",
        "Raft get",
        "Multi-Paxos put",
        "Multi-Paxos get",
        "Paxos write",
        "Paxos read",
        "2PC transfer",
        "2PC balance",
    ];
    assert_eq!(names, expected);
    for name in expected {
        assert!(notes.contains(&format!("\n{name}: ")), "{notes}");
    }
    assert!(notes.contains("Disk limit: a sync takes"), "{notes}");
    let (_, costs) = notes.split_once("Cost of one operation:").unwrap();
    let costs = Vec::from_iter(costs.lines().filter(|line| line.contains("µs")));
    assert_eq!(costs.len(), expected.len());
    for write in costs.iter().step_by(2) {
        let write = Vec::from_iter(write.split_whitespace());
        let [messages, syncs] = [7, 8].map(|column| write[column].parse::<f64>().unwrap());
        assert!(messages >= 2.0 && syncs >= 1.0, "{output}");
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn an_operation_takes_at_least_the_message_delays_that_the_models_count() {
    let rows = Site::new().rows("--protocol raft,paxos,2pc,3pc --delay-ms 20 --rounds 1");
    assert_eq!(rows.len(), MESSAGE_DELAYS.len());
    for (row, (protocol, work, delays)) in rows.iter().zip(MESSAGE_DELAYS) {
        assert_eq!([&row["protocol"], &row["work"]], [protocol, work]);
        assert_eq!(row["message_delays"], delays, "{row}");
        assert!(
            number(&row["p50_milliseconds"]) >= 20.0 * delays as f64,
            "{row}"
        );
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_median_of_two_rounds_lies_halfway_between_them() {
    for row in Site::new().rows("--protocol crdt --nodes 1 --rounds 2") {
        assert_eq!(row["rounds"], 2);
        for figure in [
            "operations_per_second",
            "p50_milliseconds",
            "p99_milliseconds",
        ] {
            let range = &row[format!("{figure}_range")];
            let (min, max) = (number(&range["min"]), number(&range["max"]));
            assert!(0.0 < min && min <= max, "{row}");
            assert!(
                (number(&row[figure]) - min.midpoint(max)).abs() < 1e-6,
                "{row}"
            );
        }
    }
}

#[test]
fn flags_that_make_no_sense_are_refused_with_their_cause() {
    let site = Site::new();
    for (flags, status, cause) in [
        ("--protocol raft,zab", 2, "invalid value 'zab'"),
        ("--rounds 0", 2, "--rounds"),
        ("--rate 0", 2, "--rate"),
        ("--read-percent 101", 2, "--read-percent"),
        ("--skew NaN", 2, "from 0 to 10"),
        ("--delay-ms 5000", 2, "0.1 to 200 milliseconds"),
        ("--snapshots --report r", 2, "cannot be used with"),
        ("--snapshots --config c", 2, "cannot be used with"),
        ("--config c --delay-ms 1", 2, "cannot be used with"),
        ("--identity reader", 2, "--config"),
        ("--protocol all --history h", 2, "records one cluster"),
        ("--protocol all --nodes 1", 2, "at least one shard"),
        ("--protocol all --quorums 2,2", 2, "applies to quorum"),
        (
            "--protocol 2pc --history h",
            2,
            "two-phase-commit has accounts",
        ),
        ("--replacement --nodes 2", 2, "at least 3 nodes"),
        ("--snapshots --seconds 9999", 2, "must be at most"),
    ] {
        site.refuses(flags, status, cause);
    }
}

#[test]
fn each_row_says_which_flags_it_ignores_and_no_caption_gives_values_to_two_phase_commit() {
    let site = Site::new();
    let flags = "--protocol paxos,2pc --nodes 2 --rounds 1 --value-bytes 4096";
    let ignored = Vec::from_iter(
        site.rows(flags)
            .iter()
            .map(|row| row["ignores"].to_string()),
    );
    let of_accounts = r#"["--value-bytes","--keys"]"#;
    assert_eq!(
        ignored,
        [r#"["--keys","--skew"]"#, "[]", of_accounts, of_accounts]
    );

    let (output, _) = site.run(&format!("{flags} --plot plot.svg"));
    let output = Vec::from_iter(output.split_whitespace()).join(" ");
    let caption = "4096-byte values (none in 2PC)";
    output.assert_contains_all(&[caption, "every shard. It ignores --value-bytes and --keys."]);
    fs::read_to_string(site.path("plot.svg"))
        .unwrap()
        .assert_contains(caption);
}

#[test]
fn the_table_of_one_round_also_defines_its_operations() {
    let (output, _) = Site::new().run("--protocol 2pc --nodes 2");
    output.assert_contains("\n2PC overdraw: a transfer that a shard declines");
}

#[test]
fn a_report_folds_its_warnings_into_one_line() {
    let site = Site::new();
    site.run("--nodes 1 --rate 10000000 --report page.html");
    let page = fs::read_to_string(site.path("page.html")).unwrap();
    let (_, rest) = page.split_once("<details class=\"warning\">").unwrap();
    let (folded, results) = rest.split_once("</details>").unwrap();
    folded.assert_contains("reached only");
    results.assert_lacks("reached only");
}
