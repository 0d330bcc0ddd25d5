//! The reductions of a state space, and the checks of their assumptions.

pub(crate) mod forgetting;
pub mod reduction;
pub mod renumbering;
pub(crate) mod symmetry;
