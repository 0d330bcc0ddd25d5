//! The last phase. `replay` turns the `findings` into runs of the model, and `conclusions` turns
//! those runs into verdicts.

pub mod conclusions;
pub mod findings;
pub mod replay;
