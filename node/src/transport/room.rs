//! The memory budget that all clients share for long requests and responses.
//!
//! Each buffer has a small free allowance, so short requests are always served. Any excess counts
//! against the budget. Clients never wait for memory. If they did, a few clients could block all
//! others by sending half a request or not reading their responses. Instead, when the budget is
//! exceeded, the node evicts the connection that has held memory longest without releasing any.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Instant;

use super::{Error, Outbox, lock};
use crate::environment::{Levels, Tunable, now};

/// Each buffer's free allowance, in bytes. Only capacity above it counts against the budget.
pub(super) const FREE: Tunable = Tunable::new("bytes in a free buffer", 1 << 8, 1 << 14);

/// A memory budget. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct Room(Arc<Mutex<Holders>>);

#[derive(Debug)]
struct Holders {
    bytes_max: usize,
    /// The bytes charged to all connections together.
    bytes: usize,
    /// The id to assign to the next connection.
    next: u64,
    /// The open connections, by id.
    connections: BTreeMap<u64, Holder>,
}

#[derive(Debug)]
struct Holder {
    bytes: usize,
    /// When the connection began to use the budget, or last released memory.
    since: Instant,
    outbox: Weak<Outbox>,
}

impl Room {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self(Arc::new(Mutex::new(Holders {
            bytes_max,
            bytes: 0,
            next: 0,
            connections: BTreeMap::new(),
        })))
    }

    /// Reports the usage of the budget, and returns the number of client connections.
    pub(super) fn add_levels(&self, levels: &mut Levels) -> u64 {
        let holders = lock(&self.0);
        let connections = holders.connections.len() as u64;
        levels.empty("bytes in the buffers of clients", holders.bytes);
        // Each outbox holds one reference to the budget. A request that is never answered keeps its
        // outbox alive, so having more outboxes than connections reveals a leak.
        let outboxes = Arc::strong_count(&self.0) as u64 - 1;
        levels.at_most("outboxes of clients", outboxes, connections);
        connections
    }

    /// The outboxes of the open connections.
    pub(super) fn outboxes(&self) -> Vec<Arc<Outbox>> {
        let holders = lock(&self.0);
        Vec::from_iter(
            holders
                .connections
                .values()
                .filter_map(|it| it.outbox.upgrade()),
        )
    }

    /// Registers a new connection, with an empty share.
    pub(super) fn share(&self, outbox: Weak<Outbox>) -> Share {
        let mut holders = lock(&self.0);
        let number = holders.next;
        holders.next += 1;
        holders.connections.insert(
            number,
            Holder {
                bytes: 0,
                since: now(),
                outbox,
            },
        );
        let room = self.clone();
        Share { room, number }
    }
}

impl Holders {
    fn remove(&mut self, number: u64) -> Option<Holder> {
        let holder = self.connections.remove(&number)?;
        self.bytes -= holder.bytes;
        Some(holder)
    }
}

/// One connection's share of the budget. Dropping it releases the share.
#[derive(Debug)]
pub(super) struct Share {
    room: Room,
    number: u64,
}

impl Share {
    /// Accounts for a change in the capacity of one of the connection's buffers.
    pub(super) fn resize(&self, from: usize, to: usize) {
        let [from, to] = [from, to].map(|bytes| bytes.saturating_sub(FREE.get()));
        if from != to {
            let holders = &mut *lock(&self.room.0);
            if let Some(holder) = holders.connections.get_mut(&self.number) {
                if holder.bytes == 0 || to < from {
                    holder.since = now();
                }
                holder.bytes = holder.bytes + to - from;
                holders.bytes = holders.bytes + to - from;
            }
        }
    }

    /// Evicts connections, possibly this one, until usage is within the budget. Eviction locks the
    /// connection's outbox, so the caller must not hold any outbox lock.
    pub(super) fn make_room(&self) {
        while let Some(slowest) = self.remove_slowest() {
            if let Some(outbox) = slowest.outbox.upgrade() {
                outbox.evict(Error::Evicted);
            }
        }
    }

    /// If the budget is exceeded, removes and returns the connection that has gone longest without
    /// releasing memory. A sole user of the budget is never evicted, so even a small budget admits
    /// the longest frame.
    fn remove_slowest(&self) -> Option<Holder> {
        let mut holders = lock(&self.room.0);
        if holders.bytes <= holders.bytes_max {
            return None;
        }
        let all = holders.connections.iter();
        let all = all.filter(|(_, holder)| (1..holders.bytes).contains(&holder.bytes));
        let (&slowest, _) = all.min_by_key(|(_, holder)| holder.since)?;
        holders.remove(slowest)
    }

    /// Releases the share of a closed connection.
    pub(super) fn release(&self) {
        lock(&self.room.0).remove(self.number);
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.release();
    }
}
