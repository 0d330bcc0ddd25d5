//! Stateright models of Quorate's protocols, with their properties, instances and mutants.
//!
//! Each model runs the protocol code of the [`quorate`] crate in an environment of networks, disks,
//! timers and crashes. `cargo catalogue` checks them all. A program can check one instance:
//!
//! ```
//! use quorate_checker::Settings;
//! use quorate_checker::entry::no_flags;
//! use quorate_checker::report::Outcome;
//!
//! let raft = quorate_models::catalogue::model("raft")?;
//! let report = raft.check("election-two", &no_flags(raft), &Settings::default())?;
//! assert_eq!(report.outcome(), Outcome::AsExpected);
//! # Ok::<(), quorate_checker::entry::UsageError>(())
//! ```
//!
//! The crate [`quorate_actors`] has four smaller models, which are easier to read. The environment
//! is the crate [`quorate_system`]. Depend on that crate to check a protocol of your own.

// Only this package's program, tests and benchmarks use the hidden modules.
mod actor_mutants;
mod actors;
mod assertions;
#[doc(hidden)]
pub mod atomic_commit;
pub mod catalogue;
pub mod command_line;
#[doc(hidden)]
pub mod cost;
#[doc(hidden)]
pub mod entry;
pub mod features;
mod guide;
mod instances;
mod keep_alives;
#[doc(hidden)]
pub mod ledger;
mod lockstep;
mod logs;
#[doc(hidden)]
pub mod membership;
mod multi_paxos;
#[doc(hidden)]
pub mod museum;
#[doc(hidden)]
pub mod mutant;
#[doc(hidden)]
pub mod paxos;
mod presentation;
mod property;
#[doc(hidden)]
pub mod prove;
#[doc(hidden)]
pub mod raft;
mod refinable;
#[doc(hidden)]
pub mod refinement;
mod refusal;
#[doc(hidden)]
pub mod register;
#[doc(hidden)]
pub mod registers;
#[doc(hidden)]
pub mod replication;
#[doc(hidden)]
pub mod roster;
#[doc(hidden)]
pub mod sketches;
mod steps;
#[doc(hidden)]
pub mod three_phase_commit;
#[doc(hidden)]
pub mod two_phase_commit;
