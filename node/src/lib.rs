//! Runs Quorate's protocols on real disks and TCP sockets, and provides their services and clients.
//!
//! To run a protocol of your own, start with [`Deployment`](deployment::Deployment). To use a running
//! Raft cluster, start with [`key_value::Client`].
//!
//! Four modules are independent of the protocol:
//!
//! * [`storage`] stores the records that a process writes.
//! * [`transport`] carries messages between nodes, and requests from clients.
//! * [`tls`] authenticates and encrypts those connections.
//! * [`runtime`] is the event loop that connects a process to its storage and transport.
//!
//! [`deployment`] combines them to run a protocol of your own, and adds a service and a client.
//!
//! Each other module is a service and its client:
//!
//! * [`key_value`] is a key-value store on Raft.
//! * [`ledger`] keeps sharded accounts, using two-phase or three-phase commit.
//! * [`registers`] provides write-once registers on Paxos.
//! * [`replication`] provides replicated registers, sets and counters with various consistency
//!   models.
//!
//! A node runs the same protocol code that `quorate-models` checks, with the same
//! [`Driver`](quorate::protocol::Driver).

mod backoff;
mod compatibility;
mod compiled;
#[expect(clippy::disallowed_methods, reason = "its threads are not simulated")]
pub mod deployment;
#[doc(hidden)]
pub mod environment;
pub mod key_value;
pub mod ledger;
mod locks;
mod network_error;
mod pending;
pub mod registers;
pub mod replication;
pub mod runtime;
#[doc(hidden)]
#[expect(clippy::disallowed_methods, reason = "these files are not simulated")]
pub mod small_file;
pub mod storage;
#[expect(clippy::disallowed_methods, reason = "TLS is not simulated")]
pub mod tls;
pub mod transport;
mod window;
