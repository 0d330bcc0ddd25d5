//! The command `quorate` as people run it: clusters of processes on this machine, and their clients.

mod backup;
mod cluster;
mod data;
mod disk;
mod ledger;
mod objects;

mod programs;
#[path = "../cluster/promises.rs"]
mod promises;
mod registers;
mod status;
mod surroundings;
mod transfer;
