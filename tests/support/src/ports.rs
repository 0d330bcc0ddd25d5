//! Loopback ports that no other test takes, even while their server is down.

use std::cell::RefCell;
use std::net::{Ipv4Addr, TcpListener, TcpStream, UdpSocket};
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};

/// Below the ephemeral ports, and below those that `quorate --port 0` chooses.
const RANGE: Range<u16> = 6100..10_000;
/// The ports of one reservation: enough for five nodes and their metrics.
const BLOCK: u16 = 10;

/// A block of TCP ports. A UDP socket on the first port locks it against all threads and processes.
#[derive(Debug)]
pub(crate) struct Reservation {
    pub(crate) first: u16,
    _lock: UdpSocket,
}

impl Reservation {
    /// Takes the blocks in rotation, because the nodes of a finished test may still be exiting.
    pub(crate) fn new() -> Self {
        static ATTEMPTS: AtomicU32 = AtomicU32::new(0);
        let blocks = u32::from((RANGE.end - RANGE.start) / BLOCK);
        let free = (0..blocks).find_map(|_| {
            let block = (std::process::id() + ATTEMPTS.fetch_add(1, Ordering::Relaxed)) % blocks;
            Self::at(RANGE.start + block as u16 * BLOCK)
        });
        free.expect("a block of ports is free")
    }

    fn at(first: u16) -> Option<Self> {
        let _lock = UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).ok()?;
        let are_free = (first..first + BLOCK).all(is_free);
        are_free.then_some(Self { first, _lock })
    }
}

fn is_free(port: u16) -> bool {
    let address = (Ipv4Addr::LOCALHOST, port);
    let was_free = TcpListener::bind(address).is_ok();
    // If another thread has just forked, its child keeps that listener open until `exec`.
    was_free && TcpStream::connect(address).is_err()
}

/// The first of up to ten consecutive ports, which are reserved until the test's thread ends.
pub fn free_ports(count: u16) -> u16 {
    thread_local!(static HELD: RefCell<Vec<Reservation>> = RefCell::default());
    assert!(count <= BLOCK, "a reservation has only {BLOCK} ports");
    HELD.with_borrow_mut(|held| held.push_mut(Reservation::new()).first)
}

/// Like [`free_ports`], for up to nine UDP ports. It skips the port that locks the reservation.
pub fn free_udp_ports(count: u16) -> u16 {
    free_ports(count + 1) + 1
}

/// The addresses of [`free_ports`].
pub fn free_addresses(count: u16) -> Vec<String> {
    let first = free_ports(count);
    Vec::from_iter((first..first + count).map(|port| format!("127.0.0.1:{port}")))
}

/// One of [`free_addresses`].
pub fn free_address() -> String {
    free_addresses(1).remove(0)
}

#[test]
fn reserved_ports_are_not_reserved_again_while_nothing_listens_on_them() {
    assert!(Reservation::at(free_ports(1)).is_none());
}
