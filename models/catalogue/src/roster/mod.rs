//! Models operators who change a Raft cluster's membership through [`quorate::roster`].
//!
//! Like a real node, each modelled node runs [`Peering`](quorate::roster::Peering), a
//! [`Coordinator`](quorate::roster::Coordinator) and Raft with all extensions. Two nodes must
//! connect before they can exchange messages. Whether two nodes can connect depends on their
//! addresses and on the state that they have stored.
//!
//! The model makes three assumptions that Raft's scenario `membership` does not. First, disk
//! writes are atomic. Second, nodes connect as soon as they can. Third, timers are accurate: they
//! fire only when no message is in flight, and a node campaigns only if no leader can reach it.

mod action;
mod family;
mod instances;
mod interned;
mod machine;
pub mod mutants;
mod network;
mod node;
pub(crate) mod parameters;
mod properties;
mod steps;
mod view;
mod world;

pub(crate) use family::RosterFamily;
