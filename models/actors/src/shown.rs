//! The view of each protocol's processes in the Explorer.
//!
//! This module is public for copies of the models and for `quorate-models`, and may change in any
//! release.

pub use crate::multi_paxos::view as multi_paxos;
pub use crate::paxos::view as paxos;
pub use crate::raft::view as raft;
pub use crate::two_phase_commit::view as two_phase_commit;
