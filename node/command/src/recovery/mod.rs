//! Backups, and the commands that work on the store of a stopped node.

pub(crate) mod backup;
pub(crate) mod convert;
pub(crate) mod data_loss;
mod lost_writes;
pub(crate) mod recover;
mod stopped_node;
