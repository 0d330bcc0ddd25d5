//! What stands around the protocols in a node: the queue that holds effects back, the map, storage, transport.

mod alone;
mod backup;
mod blobs;
mod checkpoints;
mod client;
mod drive;
mod failed_syncs;
mod hold_back;
mod integrity;
mod introductions;
mod key_value;
mod lazy_records;
mod log_file;
mod map;
mod members;
mod migration;
mod overload;
mod packed;
mod pending;
mod space;
mod storage;
mod storage_format;
mod summed_up;
mod transport;
mod waiting_messages;
mod wire;
