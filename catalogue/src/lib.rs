//! Stateright models of Quorate's protocols, with their properties, instances and mutants.
//!
//! Each model runs the protocol code of the [`quorate`] crate in an environment of networks, disks,
//! timers and crashes. `cargo catalogue` checks them all. A program can check one instance:
//!
//! ```
//! use quorate_checker::Options;
//! use quorate_checker::entry::no_flags;
//! use quorate_checker::report::{Engine, Outcome};
//!
//! let raft = quorate_models::catalogue::model("raft")?;
//! let report = raft.check("election-two", &no_flags(raft), Engine::Quorate, &Options::default())?;
//! assert_eq!(report.outcome(), Outcome::AsExpected);
//! # Ok::<(), quorate_checker::entry::UsageError>(())
//! ```
//!
//! | modules | contents |
//! | --- | --- |
//! | [`two_phase_commit`], [`three_phase_commit`], [`paxos`], [`raft`] | the core protocols |
//! | [`membership`] | Raft while it changes its members |
//! | [`roster`] | membership changes by operators, including node addresses and disks |
//! | [`atomic_commit`] | the application and properties that the commit protocols share |
//! | [`ledger`] | sharded accounts on a commit protocol |
//! | [`registers`], [`register`] | write-once registers on Paxos, and their specification |
//! | [`replication`] | replicated objects, and a table of their consistency guarantees |
//! | [`sketches`] | three protocols exactly as a textbook presents them |
//! | [`museum`] | bugs of public Raft and Paxos implementations, reproduced as mutants |
//! | [`prove`], [`refinement`] | proofs of the abstract protocols, and refinement checks |
//! | [`catalogue`], [`mod@entry`], [`mutant`] | the list of models for the command line |
//!
//! The crate [`quorate_actors`] has four smaller models, which are easier to read. The environment
//! is the crate [`quorate_system`]. Depend on that crate to check a protocol of your own.

mod actor_mutants;
mod actors;
pub mod atomic_commit;
pub mod catalogue;
pub mod entry;
mod instances;
mod keep_alives;
pub mod ledger;
mod logs;
pub mod membership;
mod multi_paxos;
pub mod museum;
pub mod mutant;
pub mod paxos;
mod presentation;
mod property;
pub mod prove;
pub mod raft;
mod refinable;
pub mod refinement;
mod refusal;
pub mod register;
pub mod registers;
pub mod replication;
pub mod roster;
pub mod sketches;
mod steps;
pub mod three_phase_commit;
pub mod two_phase_commit;
