//! What nodes of [replicated objects](quorate::replication) offer to clients, and the client.
//!
//! All these protocols take the same requests, so one [`Service`] does for each of them, whatever it replicates ([`Objects`]).
//!
//! A [`Client`] stays at one node. What these objects promise is promised to a client that does: another node may not have seen yet
//! what the first one has shown (`docs/comparing/atlas.md`).

mod client;
mod objects;
mod service;

pub use client::Client;
pub use objects::{Counters, Objects, Registers, Sets, set_has_room};
pub use service::{
    Answer, CAUSAL_REGISTERS, Limit, MERGED_COUNTERS, MERGED_REGISTERS, MERGED_SETS, NAME_MAX,
    Operation, PRIMARY_BACKUP_REGISTERS, QUORUM_REGISTERS, ReplicationSettings, Service, Status,
    T_CONNECTED_REGISTERS, VALUE_MAX,
};
