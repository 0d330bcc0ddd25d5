//! The service and the client of [replicated objects](quorate::replication).
//!
//! All replication protocols take the same requests, so one [`Service`] works with any of them, and
//! with any kind of [`Objects`].
//!
//! A [`Client`] always uses the same node. The consistency guarantees assume such a sticky client,
//! because another node may not yet have the writes that the client has seen
//! (`docs/comparing/atlas.md`).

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
