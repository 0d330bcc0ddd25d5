//! Control frames, which the transports of two nodes exchange between protocol messages.
//!
//! A control frame is an ordinary frame preceded by [`CONTROL`], a reserved value of the length
//! prefix. Each peer connection begins with an exchange of [`Control::Offer`]s, which state the two
//! nodes' *levels*: the versions of the frames between peers.

use quorate::codec::CHUNK_BYTES_MAX;
use serde::{Deserialize, Serialize};

use super::{Error, frame};
use crate::compatibility::CONTROL;

/// This release's level.
pub(super) const LEVEL: u16 = 5;
/// The lowest level that a peer may have.
pub(super) const LEVEL_MIN: u16 = 5;

/// The limit on a long message, in bytes: one chunk and its header.
pub(super) const LONG_FRAME_MAX: usize = CHUNK_BYTES_MAX + (1 << 10);

/// A node's report to its peers about disk space.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub(crate) struct Report {
    /// The sender's disk is nearly full.
    pub(crate) is_low: bool,
    /// The sender is the leader, and needs a node with a nearly full disk to form a quorum.
    pub(crate) needs_all: bool,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) enum Control {
    /// The sender's level. The listener responds with its own.
    Offer(u16),
    /// Asks the receiver to respond with an `Echo` that carries this number.
    Mark(u64),
    /// Confirms that the sender has read all frames before the mark with this number. The echo is
    /// queued behind the sender's earlier messages.
    Echo(u64),
    /// The state of the sender's disk.
    Disk(Report),
    /// The listener has read this many bytes of the connection. See [`super::receipts`].
    Receipt(u64),
}

impl Control {
    /// Encodes this control frame, and appends it to `bytes`.
    pub(super) fn put(self, bytes: &mut Vec<u8>) {
        bytes.extend(CONTROL.to_le_bytes());
        let put: Result<(), Error> = frame::put(bytes, &self, usize::MAX);
        put.expect("a control frame is short");
    }
}
