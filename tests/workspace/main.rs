//! The layout of the workspace.

mod layers;
mod links;
mod slower_suites;
mod versions;
