//! The members of a Raft cluster, with their addresses and disks, and the decisions that depend on
//! them: where a node listens, whom it dials and admits, and how a leader carries out a change.
//!
//! Raft knows nodes only by id. It assumes that each id is reachable and always refers to the same
//! disk. This module upholds those assumptions. Like the protocols, it does no I/O.
//!
//! ```text
//! operator → Change → Coordinator → Update → Raft's log → Changes → Roster → Peering
//! ```
//!
//! [`Rules`] has a method for each decision. A [`Coordinator`] turns an operator's [`Change`] into
//! [`Update`]s for the log. Applying them yields [`Changes`], the replicated state that
//! [`WithMembers`](crate::raft::WithMembers) keeps. A node's [`Peering`] holds its latest
//! [`Roster`], and decides which connections to make and accept.

mod address;
mod changes;
mod coordinator;
mod members;
mod peering;
mod planner;
mod relocation;
mod request;
mod rules;

pub use address::{Address, NotAnAddress};
pub use changes::{Changes, Update};
pub use coordinator::{Coordinator, Decision};
pub use members::{Disks, Incarnation, Member, Roster, RosterStore};
pub use peering::{Greeting, Peering, Rejection, Route};
pub use planner::Conditions;
pub use relocation::Relocation;
pub use request::{Change, Objection};
pub use rules::{Rules, Standard};
