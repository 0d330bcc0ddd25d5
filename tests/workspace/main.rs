//! The manual, the tiers of the tests, and the dependencies between the packages.

mod dependencies;
mod documented_commands;
mod guide;
mod links;
mod metadata;
mod slower_suites;
mod tiers;
mod versions;
