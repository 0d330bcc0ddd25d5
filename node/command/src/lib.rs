//! The `quorate` program runs cluster nodes, clients and benchmarks.
//!
//! ```sh
//! quorate cluster             # runs a local cluster until Ctrl-C
//! quorate put greeting hello  # in another terminal
//! quorate get greeting
//! ```
//!
//! This library has the code that the program shares with the cluster benchmarks and the fault
//! injection tests:
//!
//! * [`load`] runs clients in a closed or an open loop, and reports their throughput and latency.
//! * [`history`] records client operations for `cargo catalogue history` to check.
//! * [`namespaces`] partitions a local cluster with Linux network namespaces.

pub mod history;
pub mod load;
pub mod namespaces;
#[doc(hidden)]
pub mod user_file;
