//! Addresses for the nodes of a test.

use std::net::{Ipv4Addr, TcpListener};

/// Free ports below the range for outgoing connections, so they stay free while a node is down.
pub fn free_addresses(count: usize) -> Vec<String> {
    let ports = std::iter::repeat_with(|| fastrand::u16(10_000..32_000)).take(1000);
    let bound = ports.filter_map(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok());
    let listeners: Vec<TcpListener> = bound.take(count).collect();
    assert_eq!(listeners.len(), count, "too few ports are free");
    let address = |listener: &TcpListener| listener.local_addr().unwrap().to_string();
    listeners.iter().map(address).collect()
}
