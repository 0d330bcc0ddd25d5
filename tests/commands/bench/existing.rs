//! Benchmarks of a cluster that already runs.

use std::fs;

use quorate_test_support::{Cluster, Running, Text, eventually, fails, in_shell};
use rustix::process::Signal;

use super::{Site, number};

/// A running cluster, and the flag that makes it the target.
fn target(flags: &[&str]) -> (Cluster, Running, String) {
    let cluster = Cluster::new();
    let running = cluster.run_with(&[flags, &["--room-bytes", "0"]].concat());
    let config = format!("--config {}", cluster.file().display());
    (cluster, running, config)
}

#[test]
fn a_benchmark_over_tls_leaves_exactly_the_keys_that_the_cluster_had() {
    let (cluster, mut running, config) = target(&["--tls"]);
    for key in [
        "key-00000000",
        "quorate-bench/",
        "quorate-bench/other/key-00000000",
        "z",
    ] {
        cluster.prints(0, ["put", key, "mine"]);
    }
    let (site, before) = (Site::new(), cluster.prints(0, ["range"]));
    let rows = site.rows(&format!("{config} --metrics --read-percent 10 --clients 8"));
    assert!(number(&rows[0]["syncs_per_operation"]) > 0.0, "{rows:?}");
    assert!(rows[0]["cpu_microseconds_per_operation"].is_null());
    assert_eq!(cluster.prints(0, ["range"]), before);

    cluster.prints(0, ["certificate", "client", "viewer", "--role", "read"]);
    site.refuses(&format!("{config} --identity viewer"), 7, "role");
    let report = format!("{config} --report {}", cluster.file().display());
    site.refuses(&report, 2, "--config and --report name the same file");
    running.stop();
}

#[test]
fn an_interrupted_benchmark_deletes_its_keys() {
    let (cluster, mut running, config) = target(&[]);
    let site = Site::new();
    let mut bench = Running::start(site.command(&format!("{config} --seconds 1000 --clients 8")));
    let line = bench.says("writing keys under quorate-bench/");
    let prefix = line.split(' ').next_back().unwrap();
    eventually(|| cluster.prints(0, ["range"]).starts_with(prefix));
    bench.child.signal(Signal::INT);
    let (status, errors) = bench.ends();
    assert_eq!(status.code(), Some(1), "{errors}");
    assert!(errors.ends_with("interrupted"), "{errors}");
    assert_eq!(cluster.prints(0, ["range"]), "");
    running.stop();
}

#[test]
fn a_benchmark_fails_if_a_read_returns_another_value_than_it_has_written() {
    let (cluster, mut running, config) = target(&[]);
    let site = Site::new();
    let flags = format!("{config} --seconds 1000 --read-percent 100 --keys 1");
    let mut bench = Running::start(site.command(&flags));
    let line = bench.says("writing keys under quorate-bench/");
    let key = format!("{}key-00000000", line.split(' ').next_back().unwrap());
    eventually(|| cluster.prints(0, ["range"]).starts_with(&key));
    cluster.prints(0, ["put", &key, "other"]);
    let (status, errors) = bench.ends();
    assert_eq!(status.code(), Some(1), "{errors}");
    errors.assert_contains(&format!("a read of {key} returned a value that"));
    running.stop();
}

#[test]
fn a_cluster_whose_objects_cannot_be_deleted_is_refused() {
    let (site, cluster) = (Site::new(), Cluster::made(&["--protocol", "2pc"]));
    let config = format!("--config {}", cluster.file().display());
    site.refuses(&config, 1, "accounts could not be deleted");
    cluster.edit("two-phase-commit", "paxos");
    site.refuses(&config, 1, "registers could not be deleted");
}

#[test]
fn a_file_that_cannot_be_written_completely_keeps_its_old_contents() {
    let (_cluster, mut running, config) = target(&[]);
    let site = Site::new();
    for flag in ["--save-baseline", "--report", "--plot", "--history"] {
        fs::write(site.path("file"), "old").unwrap();
        let bench = site.command(&format!("{config} --rounds 1 {flag} file"));
        let mut limited = in_shell("trap '' XFSZ; ulimit -f 0", &bench);
        limited.current_dir(site.path(""));
        fails(limited, "File too large");
        let contents = fs::read_to_string(site.path("file")).unwrap();
        assert_eq!(contents, "old", "{flag}");
        assert_eq!(site.path("").read_dir().unwrap().count(), 1, "{flag}");
    }
    running.stop();
}
