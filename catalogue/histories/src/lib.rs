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
//! * [`files`] parses events from JSON, EDN, or Jepsen's `history.txt` and log.
//! * [`notation`] maps those events to the operations of an object, such as a register or a queue.
//! * [`read`] builds a history from a file, and [`FileHistory::judge`] checks it against a model.
//! * [`picture`] draws the operations of a violation on a timeline, as text or SVG.
//! * [`lattice`] compares the strength of the models by enumerating small histories.

mod command;
mod context;
pub mod datum;
pub mod event;
pub mod files;
mod history;
pub mod lattice;
pub mod notation;
pub mod picture;
mod text;
mod workloads;

pub use command::HistoryCommand;
pub use history::{
    FailedCas, FileHistory, Finding, Judgement, ObjectKind, Reading, Reason, ToldOperation, read,
    read_live,
};
pub use lattice::LatticeCommand;
