//! Checks recorded histories of operations against consistency models.
//!
//! This crate implements `cargo catalogue history` ([`HistoryCommand`]) and
//! `cargo catalogue lattice` ([`LatticeCommand`]). The consistency models are defined in
//! [`quorate::consistency`].
//!
//! ```sh
//! cargo catalogue history history.edn                    # checks linearizability of each object
//! cargo catalogue history history.edn --consistency all  # finds the strongest models that hold
//! ```
//!
//! [`files`] describes the formats of history files.

mod command;
mod context;
#[doc(hidden)]
pub mod datum;
mod decimal;
mod event;
pub mod files;
mod history;
#[doc(hidden)]
pub mod lattice;
mod notation;
#[doc(hidden)]
pub mod picture;
mod queue;
mod text;
mod workloads;

pub use command::HistoryCommand;
// Only Quorate's own tests and benchmarks use these.
#[doc(hidden)]
pub use history::{
    FailedCas, FileHistory, Finding, Judgement, ObjectKind, Reading, Reason, ToldOperation, read,
    read_live,
};
#[doc(inline)]
pub use lattice::LatticeCommand;
