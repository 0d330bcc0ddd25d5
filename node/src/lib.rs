//! Runs Quorate's protocols on real disks and TCP sockets, and provides their services and clients.
//!
//! # Example
//!
//! This client writes and reads a key in a running Raft cluster named `demo`. It needs a tokio
//! runtime.
//!
//! ```no_run
//! use std::sync::Arc;
//! use std::time::Duration;
//!
//! use quorate_node::key_value::Client;
//! use quorate_node::transport::Address;
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let nodes: [Address; 3] = [
//!     "127.0.0.1:4100".parse()?,
//!     "127.0.0.1:4101".parse()?,
//!     "127.0.0.1:4102".parse()?,
//! ];
//! let client = Arc::new(Client::new("demo", nodes, Duration::from_secs(5)));
//!
//! let mut session = client.session().await?;
//! session.put("colour".into(), "blue".into()).await?;
//! let value = client.get("colour".into()).await?;
//! assert_eq!(value.as_deref(), Some("blue".as_bytes()));
//! # Ok(())
//! # }
//! ```
//!
//! See [`key_value::Client`] for the other requests. To replicate a state machine of your own, see
//! [`state_machine`]. To run a protocol of your own, see [`deployment`].
//!
//! # Modules
//!
//! Four modules are independent of the protocol:
//!
//! * [`storage`] stores the records that a process writes.
//! * [`transport`] carries messages between nodes, and requests from clients.
//! * [`tls`] authenticates and encrypts those connections.
//! * [`runtime`] is the event loop that connects a process to its storage and transport.
//!
//! [`deployment`] combines them to run a protocol of your own, and adds a service and a client.
//! [`load`] has the results of its benchmark.
//!
//! Each of the remaining modules provides a service and its client:
//!
//! * [`key_value`] is a key-value store on Raft or Multi-Paxos.
//! * [`state_machine`] is the same service for a state machine of your own.
//! * [`ledger`] keeps sharded accounts, using two-phase or three-phase commit.
//! * [`registers`] provides write-once registers on Paxos.
//! * [`replication`] provides replicated registers, sets and counters with various consistency
//!   models.
//!
//! A node runs the same protocol code that `quorate-actors` checks, with the same
//! [`Driver`](quorate::protocol::Driver).

mod advice;
mod alert;
mod backoff;
mod cause;
#[doc(hidden)]
pub mod cluster_name;
mod compatibility;
mod compiled;
#[expect(clippy::disallowed_methods, reason = "its threads are not simulated")]
pub mod deployment;
#[doc(hidden)]
pub mod environment;
pub mod key_value;
#[doc(hidden)]
pub mod layout;
pub mod ledger;
#[doc(hidden)]
#[expect(clippy::disallowed_methods, reason = "real links are not simulated")]
pub mod links;
#[expect(clippy::disallowed_methods, reason = "benchmarks are not simulated")]
pub mod load;
mod locks;
mod log_service;
mod network_error;
mod panics;
mod pending;
pub mod registers;
pub mod replication;
pub mod runtime;
mod schema;
#[doc(hidden)]
#[expect(clippy::disallowed_methods, reason = "these files are not simulated")]
pub mod small_file;
pub mod state_machine;
pub mod storage;
#[expect(clippy::disallowed_methods, reason = "TLS is not simulated")]
pub mod tls;
pub mod transport;
mod values;
mod window;
