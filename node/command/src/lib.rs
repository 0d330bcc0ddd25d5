//! Code shared by the `quorate` program, the cluster benchmarks and the fault injection tests.
//!
//! * [`load`] runs clients in a closed or an open loop, and reports their throughput and latency.
//! * [`history`] records client operations for `cargo models history` to check.
//! * [`links`] and [`namespaces`] partition a local cluster, with TCP proxies and with Linux
//!   network namespaces respectively.

pub mod history;
pub mod links;
pub mod load;
pub mod namespaces;
mod precise_sleep;
