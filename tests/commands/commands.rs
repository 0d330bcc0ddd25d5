//! The command `quorate` as people run it: clusters of processes on this machine, and their clients.

mod addresses;
mod backup;
mod bench;
mod cluster;
mod conversion;
mod data;
mod data_loss;
mod disk;
mod documentation;
mod examples;
#[cfg(target_os = "linux")]
mod failed_syncs;
mod fixtures;
mod founders;
mod joining;
mod ledger;
mod load;
mod members;
mod multi_paxos;
mod negotiation;
mod objects;
mod operations;
mod output;
mod overload;
mod ownership;
mod peer_settings;
mod programs;
#[path = "../cluster/promises.rs"]
mod promises;
mod promotion;
mod recover;
mod reelection;
mod registers;
mod simulate;
mod slow_links;
mod status;
mod surroundings;
mod tight_disk;
mod tls;
mod transfer;
mod uneven_disks;
mod upgrade;
