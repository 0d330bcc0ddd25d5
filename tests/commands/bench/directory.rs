//! The directory and the results of a benchmark that ends early.

use std::fs;
use std::io::read_to_string;
use std::os::unix::process::ExitStatusExt;

use quorate_test_support::{Running, Text, command_of, current_program, fails, quorate};
use rustix::process::Signal;

use super::{Site, json_lines};

/// A benchmark that is measuring, and goes on for long.
fn endless(site: &Site, flags: &str, progress: &str) -> Running {
    Running::start_until(site.command(&format!("{flags} --seconds 19")), progress)
}

#[track_caller]
fn assert_interrupted(site: &Site, mut bench: Running, signal: Signal) {
    bench.child.signal(signal);
    let (status, errors) = bench.ends();
    assert_eq!(status.signal(), Some(signal.as_raw()), "{errors}");
    assert!(!errors.contains("log of the nodes"), "{errors}");
    assert!(!site.path("quorate-bench").exists());
}

#[test]
fn an_interrupted_benchmark_removes_its_directory_which_no_other_can_take_meanwhile() {
    let site = Site::new();
    let bench = endless(&site, "--nodes 1", "measuring");
    let output = site.command("").output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(errors.contains("another benchmark is running"), "{errors}");
    assert_interrupted(&site, bench, Signal::INT);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn every_experiment_removes_its_directory_when_it_is_terminated() {
    for (flags, progress) in [
        ("--protocol all", "measuring"),
        ("--kinds", "measuring"),
        ("--snapshots", "measuring"),
        ("--replacement", "writing"),
    ] {
        let site = Site::new();
        assert_interrupted(&site, endless(&site, flags, progress), Signal::TERM);
    }
    for experiment in ["--cut", "--failover --delay-ms 1"] {
        let (site, mut command) = (Site::new(), quorate(["bench"]));
        command
            .args(experiment.split(' '))
            .current_dir(site.path(""));
        let bench = Running::start_until(command, "measuring");
        assert_interrupted(&site, bench, Signal::TERM);
    }
}

#[test]
fn the_leftovers_of_a_killed_benchmark_are_removed_unless_the_user_has_added_a_file() {
    let site = Site::new();
    drop(endless(&site, "--nodes 1", "measuring"));
    let own = site.path("quorate-bench/notes");
    fs::write(&own, "mine").unwrap();
    let output = site.command("").output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(errors.contains("quorate-bench already exists"), "{errors}");
    fs::remove_file(own).expect("the file is still there");

    let (_, errors) = site.run("--nodes 1");
    errors.assert_contains("an earlier benchmark left behind");
    assert!(!site.path("quorate-bench").exists());
}

#[test]
fn an_interrupted_benchmark_shows_its_finished_rounds_and_keeps_the_old_baseline() {
    let site = Site::new();
    fs::write(site.path("base"), "old").unwrap();
    let flags = "--nodes 1 --rounds 1000 --json --save-baseline base";
    let mut bench = Running::start_piped(site.command(flags));
    let output = bench.child.stdout.take().unwrap();
    bench.says("round 2 of");
    assert_interrupted(&site, bench, Signal::INT);
    let rows = json_lines(&read_to_string(output).unwrap());
    assert_eq!(rows.len(), 2, "{rows:?}");
    assert!((1..1000).contains(&rows[0]["rounds"].as_u64().unwrap()));
    assert_eq!(fs::read_to_string(site.path("base")).unwrap(), "old");
}

#[test]
fn an_interrupted_round_shows_its_finished_measurements() {
    let site = Site::new();
    let flags = format!("--nodes 1 --clients 1{}", ",2".repeat(1000));
    let mut bench = Running::start_piped(site.command(&flags));
    let output = bench.child.stdout.take().unwrap();
    bench.says("with 2 clients");
    assert_interrupted(&site, bench, Signal::INT);
    read_to_string(output).unwrap().assert_contains("Raft");
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn a_file_system_in_memory_is_refused_if_its_mount_point_has_a_space() {
    let site = Site::new();
    fs::create_dir(site.path("a b")).unwrap();
    let script = "mount -t tmpfs tmpfs 'a b' && \
        exec \"$0\" bench --directory 'a b/data' --nodes 1 --clients 1 --seconds 0.1 --keys 1";
    let mut bench = command_of("unshare", ["--mount", "sh", "-c", script]);
    bench.arg(current_program()).current_dir(site.path(""));
    fails(bench, "where nothing is synced");
}
