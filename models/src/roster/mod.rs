//! Models operators who change a Raft cluster's membership through [`quorate::roster`].
//!
//! Each node runs the [`Peering`](quorate::roster::Peering), the
//! [`Coordinator`](quorate::roster::Coordinator) and the Raft server of a real node, with all
//! extensions. Messages need a connection, which depends on the nodes' addresses and stored state.
//!
//! The model makes three assumptions that [`membership`](crate::membership) does not. First, disk
//! writes are atomic. Second, nodes connect as soon as they can. Third, timers are accurate: they
//! fire only when no message is in flight, and a node campaigns only if no leader can reach it.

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
