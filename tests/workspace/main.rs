//! The layout of the workspace.

mod documented_commands;
mod layers;
mod links;
mod metadata;
mod slower_suites;
mod tiers;
mod versions;
