//! The members of a Raft cluster, as operators change them: [`quorate::roster`] with the Raft core.
//!
//! Each node runs the [`Peering`](quorate::roster::Peering), the
//! [`Coordinator`](quorate::roster::Coordinator) and the Raft server of a real node, with all
//! extensions. Addresses and disks decide which connections exist, and messages need a connection.
//!
//! The model makes three assumptions that [`membership`](crate::membership) does not. Disks are
//! atomic. A connection is made as soon as it is possible. A timer fires only when no message is in
//! flight, and an election timer only at a node that no leader reaches.

mod action;
pub mod entry;
mod machine;
pub mod mutants;
mod network;
mod node;
pub(crate) mod parameters;
mod properties;
mod shown;
mod steps;
mod world;

pub use parameters::Parameters;
