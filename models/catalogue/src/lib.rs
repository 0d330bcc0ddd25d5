//! Stateright models of Quorate's protocols, with their properties, instances and mutants.
//!
//! Each model runs the protocol code of the [`quorate`] crate in a Stateright model. `cargo catalogue`
//! checks them all. A program can check one instance:
//!
//! ```
//! use quorate_checker::Settings;
//! use quorate_checker::entry::no_flags;
//! use quorate_checker::report::Outcome;
//!
//! let raft = quorate_models::catalogue::model("raft")?;
//! let report = raft.check("split-votes", &no_flags(raft), &Settings::default())?;
//! assert_eq!(report.outcome(), Outcome::AsExpected);
//! # Ok::<(), quorate_checker::entry::UsageError>(())
//! ```
//!
//! The crate [`quorate_actors`] has the models of the four main protocols, and the adapter that turns
//! any protocol into actors. Depend on that crate to check a protocol of your own.

// Only this package's program, tests and benchmarks use the hidden modules.
#[doc(hidden)]
pub mod atomic_commit;
pub mod catalogue;
#[doc(hidden)]
pub mod cost;
mod disks;
#[doc(hidden)]
pub mod ledger;
mod lockstep;
#[doc(hidden)]
pub mod main_protocols;
#[doc(hidden)]
pub mod museum;
mod presentation;
#[doc(hidden)]
pub mod prove;
mod refinement;
#[doc(hidden)]
pub mod refinement_controls;
mod refusal;
mod register;
#[doc(hidden)]
pub mod registers;
#[doc(hidden)]
pub mod replication;
#[doc(hidden)]
pub mod roster;
#[doc(hidden)]
pub mod sketches;
#[doc(hidden)]
pub mod three_phase_commit;
