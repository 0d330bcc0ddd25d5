//! Turns the results of a search into a verdict for each property.
//!
//! `findings` holds the results, `replay` rebuilds them as runs of the model, and `conclusions`
//! derives the verdicts.

pub mod conclusions;
pub mod findings;
pub mod replay;
pub mod walked;
