//! Two-phase commit, Paxos, Raft and Multi-Paxos as Stateright actor models, checked for safety and
//! liveness.
//!
//! Begin with [`two_phase_commit`], [`paxos`], [`raft`] or [`multi_paxos`]. Each explains its
//! algorithm, and states what it claims in its functions `safety`, `liveness` and `bounds`.
//! [`adapter`] wraps Quorate's production protocol code in a Stateright `Actor`.
//!
//! `cargo actors` checks all four. This example checks Paxos with Stateright, then with Quorate:
//!
//! ```
//! use quorate_actors::{mutants::Code, paxos};
//!
//! let mut size = paxos::Size::default();
//! size.acceptors = 2;
//! let check = paxos::check(size, Code::default());
//! check.clone().assert_with_stateright(); // safety and witnesses
//! check.assert_properties(); // also liveness
//! ```
//!
//! [`Variant`] runs the checks of `cargo actors` on a protocol with rules of your own.
//!
//! Each model uses only public items, so you can edit a copy in your own package. Copy its file,
//! such as `raft.rs`, and the directory `raft/`, which has its parameters, search hints,
//! explanations, instances and mutants.
//!
//! # Assumptions
//!
//! **Until the system stabilises**, the network loses, duplicates and reorders messages, processes
//! restart, and timers fire at any moment. Unless you pass `--early-timers`, leaders send no
//! periodic heartbeats, and the Paxos learner does not poll for the result. Each model bounds its
//! terms, ballots or coordinator restarts. `max_crashes` limits only how many processes are down at
//! once. This limit hides no safety violation, because a process that is down behaves like a slow
//! one.
//!
//! **After stabilisation**, nothing fails, each model's bound is lifted, and each message is
//! delivered once. Timeouts have the same ranges as in production. Messages take no time, so votes
//! do not split (`cargo actors sample` adds delays). Liveness is checked in this phase, even if a
//! minority of the servers or acceptors stays down.
//!
//! `check MODEL` checks safety after stabilisation too, unless it has `--early-safety`, `--rounds`, a
//! bound on the logs, or five or more servers. The default run does so only for the default sizes of
//! two-phase commit and Paxos, and for one scenario. With five or more servers, each link also
//! delivers in order after stabilisation, because there would be too many delivery orders.
//!
//! **Disks are atomic**, unless the size has `lost_writes`. The commands of `cargo actors` set
//! that by default.
//!
//! Raft and Multi-Paxos run as in their papers, unless `--deployed` adds the options of real
//! nodes, such as Pre-Vote. [`faults`] adds lost writes and broken links.
//!
//! [`raft`] and [`multi_paxos`] model only the log. [`service`] adds clients, reads, sessions,
//! snapshots, transfers and membership changes. [`state_machine`] checks a machine of your own, and
//! [`ProtocolModel`] a protocol of your own, also with [`clients`]. See the [`recipes`] too.

// Users may copy a model file, such as `raft.rs`, into their own package. The model files import
// from `quorate_actors` instead of `crate`, so that they compile there too.
extern crate self as quorate_actors;

use quorate_checker::{ModelCheck, PartialSynchrony};

pub mod adapter;
pub mod assertions;
pub mod clients;
#[doc(hidden)]
pub mod command;
#[doc(hidden)]
pub mod driver;
#[doc(hidden)]
pub mod family;
pub mod faults;
pub mod guard;
#[doc(hidden)]
pub mod logs;
pub mod multi_paxos;
pub mod mutants;
pub mod paxos;
mod protocol_model;
pub mod raft;
#[doc = include_str!("recipes.md")]
pub mod recipes {}
pub mod service;
pub mod settings;
#[doc(hidden)]
pub mod shown;
pub mod spawn;
pub mod state_machine;
pub mod two_phase_commit;

#[doc(inline)]
pub use command::Variant;
#[doc(inline)]
pub use logs::{alarms, office, renumber};
pub use protocol_model::{Outputs, ProtocolModel};

/// The protocols of `cargo actors`. A new protocol needs one line here.
#[doc(hidden)]
pub static FAMILIES: &[&dyn command::Spawnable] = &[
    &two_phase_commit::TwoPhaseCommitFamily,
    &paxos::PaxosFamily,
    &raft::RaftFamily::NEW,
    &multi_paxos::MultiPaxosFamily::NEW,
];

/// A model of the protocol `P` with its properties and bounds. `H` is Stateright's history type.
pub type Check<P, H> = ModelCheck<PartialSynchrony<adapter::Node<P>, (), H>>;
