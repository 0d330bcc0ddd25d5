//! What the Explorer shows of each protocol's processes. `cargo catalogue` uses the same views.
//!
//! This module is public for copies of the models and for `quorate-models`, and may change in any
//! release.

pub mod multi_paxos;
pub mod paxos;
pub mod raft;
pub mod two_phase_commit;
