//! The directory of a benchmark that ends early.

use std::fs;
use std::os::unix::process::ExitStatusExt;

use quorate_test_support::{Running, Text, quorate};
use rustix::process::Signal;

use super::Site;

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
