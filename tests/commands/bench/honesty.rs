//! Reads that miss, stalls, and counters that do not cover a measurement.

use std::cell::Cell;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::time::Duration;
use std::{fs, future, io, thread};

use quorate_command::load::{Load, Pacing, Sample, disagree, is_stall};
use quorate_node::transport::Address;
use quorate_test_support::Text;

use super::{Site, json_lines, number};

async fn sample(metrics: &[Address], operation: impl AsyncFn(&mut ()) -> io::Result<()>) -> Sample {
    let load = Load {
        system: "mock",
        work: "nothing",
        processes: &[],
        metrics,
        time: Duration::from_millis(20),
    };
    let mut pacing = Pacing::default();
    pacing.warm_up = Duration::ZERO;
    load.measure(pacing, &mut [(), ()], operation)
        .await
        .unwrap()
}

#[tokio::test]
async fn the_longest_wait_shows_one_operation_that_has_stalled() {
    let is_first = Cell::new(true);
    let freezes_once = async |(): &mut ()| {
        if is_first.replace(false) {
            let _ = tokio::time::timeout(Duration::from_millis(150), future::pending::<()>()).await;
        }
        Ok(())
    };
    let sample = sample(&[], freezes_once).await;
    assert!(sample.longest_milliseconds >= 150.0, "{sample:?}");
}

#[test]
fn only_long_outliers_are_stalls_and_only_wide_ranges_disagree() {
    assert!(is_stall(2000.0, 1.4));
    assert!(!is_stall(17.0, 0.1) && !is_stall(450.0, 400.0));
    assert!(disagree(320.0, 559.0) && !disagree(1437.0, 1558.0));
}

/// A node that reports these start times and counts, one pair for each request, and then goes down.
fn node(reports: &'static [(u32, u32)]) -> Address {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().into();
    thread::spawn(move || {
        for (start, count) in reports {
            let (mut stream, _) = listener.accept().unwrap();
            let mut request = BufReader::new(&stream).lines();
            request.find(|line| line.as_ref().unwrap().is_empty());
            let body = format!(
                "quorate_start_timestamp_seconds {start}\nquorate_syncs_total {count}\n\
                 quorate_messages_sent_total {count}\nquorate_requests_shed_total 0\n"
            );
            write!(stream, "HTTP/1.0 200 OK\r\n\r\n{body}").unwrap();
        }
    });
    address
}

#[tokio::test]
async fn counts_are_left_out_unless_every_node_has_counted_throughout() {
    let cases: [(&[_], _); 4] = [
        (&[(1, 10), (1, 90)], None),
        (&[(1, 90), (2, 10)], Some("has restarted")),
        // The new process has already overtaken the old one's count.
        (&[(1, 10), (2, 90)], Some("has restarted")),
        (&[(1, 10)], Some("could not be read")),
    ];
    for (reports, cause) in cases {
        let nodes = [node(&[(1, 0), (1, 1000)]), node(reports)];
        let sample = sample(&nodes, async |()| Ok(())).await;
        let syncs = sample.measured.syncs_per_operation;
        match (cause, &sample.uncounted) {
            (None, None) => assert!(syncs.unwrap() > 0.0),
            (Some(cause), Some(reason)) => {
                assert!(reason.contains(cause) && reason.contains(&nodes[1].to_string()));
                assert_eq!(
                    (syncs, sample.measured.messages_per_operation),
                    (None, None)
                );
            }
            _ => panic!("{reports:?}: {sample:?}"),
        }
    }
}

#[track_caller]
fn assert_every_read_finds_a_value(flags: &str) {
    let site = Site::new();
    site.run(&format!("{flags} --keys 300 --history h"));
    let mut reads = json_lines(&fs::read_to_string(site.path("h")).unwrap());
    reads.retain(|event| event["type"] == "ok" && event["f"] == "read");
    assert!(!reads.is_empty(), "{flags}");
    assert!(reads.iter().all(|it| !it["value"].is_null()), "{flags}");
}

#[test]
fn every_get_of_one_client_finds_its_key() {
    assert_every_read_finds_a_value("--nodes 1");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn of_very_many_large_values_only_some_are_written_first_and_read() {
    let flags = "--protocol primary-backup --keys 1000000000 --value-bytes 1000000";
    let (_, errors) = Site::new().run(flags);
    errors.assert_contains("only the first 67 of 1000000000 keys");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn every_read_finds_a_value_during_concurrent_writes_and_at_lagging_replicas() {
    for protocol in ["paxos --skew 0", "crdt", "causal", "quorum --quorums 1,1"] {
        let flags = "--read-percent 50 --clients 32 --delay-ms 5";
        assert_every_read_finds_a_value(&format!("--protocol {protocol} {flags}"));
    }
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "slow: .ci/nightly runs it"]
fn the_work_of_the_delay_proxies_is_not_counted_as_that_of_the_clients() {
    // A write takes dozens of delayed messages between the nodes, but only one request.
    let flags = "--protocol paxos --nodes 5 --delay-ms 1 --read-percent 0 --seconds 0.5";
    let row = &Site::new().rows(flags)[0];
    let clients = number(&row["client_cpu_microseconds_per_operation"]);
    let nodes = number(&row["cpu_microseconds_per_operation"]);
    assert!(clients < nodes / 6.0, "{row}");
}
