//! The length of a cluster's name.

use quorate_test_support::{Cluster, Running, fails};

#[test]
fn the_longest_name_works_and_a_longer_one_is_refused_when_the_file_is_read() {
    let cluster = Cluster::new();
    let describe = |name: &str| {
        cluster.describe(name, &[cluster.address(0)], "room-bytes = 0\n[tls]");
    };
    let create = || {
        let mut serve = cluster.serve(0);
        serve.arg("--new");
        serve
    };
    let longest = "é".repeat(1024);
    describe(&format!("{longest}e"));
    for command in [create(), cluster.client("get key")] {
        let why = "line 1: the cluster's name has 2049 bytes, but the maximum is 2048";
        fails(command, why);
    }
    assert!(!cluster.node(0).exists());

    describe(&longest);
    for line in ["authority", "node", "client admin --role admin"] {
        cluster.does(&format!("certificate {line}"));
    }
    let _node = Running::start_until(create(), "serving");
    cluster.does("put key value");
}
