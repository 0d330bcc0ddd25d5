//! What the models of Raft and Multi-Paxos share.
//!
//! This module is public for copies of the models and for `quorate-models`, and may change in any
//! release.

pub mod alarms;
mod bounds;
mod clients;
mod family;
pub mod features;
pub mod instances;
pub mod mutants;
pub mod office;
mod parameters;
pub mod renumber;
mod scenarios;
pub mod waits;

pub use bounds::Bounds;
pub use family::{LogFamily, LogModel, Mutants};
pub use parameters::{LogSize, WithClients, scenario};
