//! Turns search results (`findings`) into model runs (`replay`), then verdicts (`conclusions`).

pub mod conclusions;
pub mod findings;
pub mod replay;
