//! The state of a leadership transfer (thesis §3.10), shared by Raft and Multi-Paxos.

use core::num::NonZeroU16;

use crate::protocol::{Permute, ProcessId};

/// A leader's state while it transfers leadership to another server.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Permute)]
pub struct Transfer {
    /// The server that is to become leader. If the request did not name one, this is `None` until a
    /// voter has acknowledged the whole log.
    pub to: Option<ProcessId>,
    /// The number of heartbeats since the transfer began.
    pub heartbeats: u16,
}

impl Transfer {
    pub(crate) fn new(to: Option<ProcessId>) -> Self {
        Self { to, heartbeats: 0 }
    }

    pub(crate) fn allows(self, server: ProcessId) -> bool {
        self.to.is_none_or(|to| to == server)
    }

    /// Increments the heartbeat count, saturating at `max`, and returns the new count.
    pub(crate) fn count_heartbeat(&mut self, max: NonZeroU16) -> u16 {
        self.heartbeats = self.heartbeats.saturating_add(1).min(max.get());
        self.heartbeats
    }
}
