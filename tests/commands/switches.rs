//! Switches with the value `false`.

use quorate_test_support::{Cluster, Text, quorate, status_and_text, words};

/// Runs a command line in an empty directory.
fn run(line: &str) -> (i32, String) {
    let directory = tempfile::tempdir().unwrap();
    status_and_text(quorate(words(line)).current_dir(&directory))
}

#[test]
fn a_false_switch_conflicts_with_nothing_and_requires_nothing() {
    let serve = "serve --config missing --node 0 --directory missing";
    for line in [
        &format!("{serve} --new=false --join=false"),
        &format!("{serve} --new false --join --accept-settings false"),
        "cas key --new value --delete=false --config missing",
        "backup --to file --accept-lost-writes=false --config missing",
        "restore --from file --tls=false --no-tls --config missing",
        "convert --directory missing --downgrade=false --room-bytes 0",
        "bench --config missing --cut=false --tls=false --json=false --format json",
    ] {
        let (status, text) = run(line);
        assert_eq!(status, 1, "{line}: {text}");
        text.assert_contains("missing");
    }
}

#[test]
fn a_false_switch_meets_no_requirement_and_true_or_repeated_ones_still_conflict() {
    let serve = "serve --config missing --node 0 --directory missing";
    for (line, cause) in [
        (
            &*format!("{serve} --new=true --join"),
            "cannot be used with",
        ),
        (&format!("{serve} --new --new=false"), "multiple times"),
        (&format!("{serve} --delete=false"), "unexpected argument"),
        ("bench --cut=false --network proxies --seconds 0.1", "--cut"),
    ] {
        let (status, text) = run(line);
        assert_eq!(status, 2, "{line}: {text}");
        text.assert_contains(cause);
    }
}

#[test]
fn a_key_or_a_value_may_look_like_a_false_switch() {
    let (cluster, _running) = Cluster::running(&["--nodes", "1"]);
    let mut put = cluster.client("put --escaped false");
    assert_eq!(status_and_text(put.args(["--", "--escaped=false"])).0, 0);
    assert_eq!(cluster.does("get false"), "--escaped=false\n");
}
