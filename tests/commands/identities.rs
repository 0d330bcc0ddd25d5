//! The identities of stores that tests open without a node.

use quorate_node::storage::Identity;

pub fn identity_of(cluster: &str, node: u64, protocol: &str) -> Identity {
    Identity {
        cluster: cluster.to_owned(),
        node,
        protocol: protocol.to_owned(),
    }
}
