//! Turns the declaration of a protocol into a model of the command line.
//!
//! This module is public for Quorate's programs, and may change in any release.

pub(crate) mod choice;
pub(crate) mod declaration;
mod entry;
mod model;
pub(crate) mod rows;
pub(crate) mod sampled;
pub(crate) mod words;

pub use choice::{OwnRules, Planted};
pub use declaration::Names;
pub use entry::ActorEntry;
pub(crate) use model::PARAMETERS;
pub use model::{INSTANCE, Model, overridden};
pub use rows::{DefaultChecks, Line, Method, Row, SEEDS, Section, WITNESSES};
pub use sampled::SampledLine;
