//! An added node needs `--join` only until it has created its store.

use std::net::TcpListener;

use quorate_node::key_value::PROTOCOL;
use quorate_node::storage::Store;
use quorate_test_support::{Cluster, fails, free_address};

use crate::identities::identity_of;

#[test]
fn a_node_that_has_joined_and_failed_to_listen_starts_without_the_flag_and_without_a_leader() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let (leader, address) = (cluster.start(0), free_address());
    let busy = TcpListener::bind(&address).unwrap();
    cluster.rows(&format!("member add {address} --no-wait"));
    fails(cluster.join(1), "cannot listen");
    drop((busy, leader));
    let _nodes = [1, 0].map(|node| cluster.start(node));
    cluster.rows("put key value");
    cluster.converges();
}

#[test]
fn a_node_that_was_killed_while_it_joined_completes_that_without_the_flag() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let _leader = cluster.start(0);
    cluster.rows(&format!("member add {} --no-wait", free_address()));
    fails(cluster.serve(1), "--join");
    let identity = identity_of(&cluster.name(), 1, PROTOCOL);
    drop(Store::create(&cluster.node(1), &identity, 0).unwrap());
    let _added = cluster.start(1);
    cluster.converges();
}
