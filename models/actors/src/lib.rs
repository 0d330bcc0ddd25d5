//! Two-phase commit, Paxos, Raft and Multi-Paxos as Stateright actor models, checked for safety and
//! liveness.
//!
//! Read [`adapter`] first. It turns the code that Quorate's nodes run into a Stateright `Actor`. Then
//! read [`two_phase_commit`], [`paxos`], [`raft`] or [`multi_paxos`], each of which has one whole model.
//!
//! `cargo actors` checks all four. A program can check one, also with Stateright's own search:
//!
//! ```
//! use quorate_actors::{mutants::Code, paxos};
//! use stateright::{Checker, Model};
//!
//! let mut size = paxos::Size::default();
//! size.acceptors = 1;
//! let check = paxos::check(size, Code::default());
//! check.for_stateright().checker().spawn_bfs().join().assert_properties(); // safety and witnesses
//! check.assert_properties(); // also liveness
//! ```

use quorate_checker::{ModelCheck, PartialSynchrony};

pub mod adapter;
#[doc(hidden)]
pub mod catalogue;
pub mod multi_paxos;
pub mod mutants;
pub mod paxos;
pub mod raft;
pub mod settings;
mod sizes;
pub mod spawn;
pub mod two_phase_commit;

/// A model of the protocol `P` with its properties and bounds. `H` is its history.
pub type Check<P, H> = ModelCheck<PartialSynchrony<adapter::Node<P>, (), H>>;
