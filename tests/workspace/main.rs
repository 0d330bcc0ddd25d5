//! The layout of the workspace.

mod documented_commands;
mod guide;
mod layers;
mod links;
mod metadata;
mod slower_suites;
mod tiers;
mod versions;
