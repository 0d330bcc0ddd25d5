//! The layout of the workspace.

mod layers;
mod slower_suites;
mod tiers;
