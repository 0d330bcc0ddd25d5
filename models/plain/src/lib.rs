//! Two-phase commit, Paxos and Raft as ordinary Stateright models. `cargo plain` checks them.
//!
//! The models step the code that the nodes run, and Stateright searches all their states without
//! any reduction. The verdicts therefore do not depend on Quorate's own checker.
//!
//! Read [`adapter`] first, and then one of the models. To check more, add a `.property(…)` to the
//! function `model` in its file, or edit its `SIZES`.

pub mod adapter;
pub mod check;
pub mod command;
mod explore;
mod goals;
pub mod paxos;
pub mod raft;
mod text;
pub mod two_phase_commit;
