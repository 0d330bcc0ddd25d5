//! Fixtures of the suites `protocols` and `randomised`.

mod replication;
mod sum;

pub use replication::{THREE, by_operation, on_log, primary, quorums};
pub use sum::Sum;
