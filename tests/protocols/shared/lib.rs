//! Fixtures of the suites `protocols` and `randomised`.

mod envelope;
mod replication;
mod sum;

pub use envelope::addressed;
pub use replication::{THREE, by_operation, on_log, primary, quorums, request_for, with_backups};
pub use sum::Sum;
