//! Control frames, which the transports of two nodes exchange between protocol messages.
//!
//! A control frame is an ordinary frame preceded by [`CONTROL`], a reserved value of the length
//! prefix. After the hello, the dialling side offers to use control frames. An older release
//! mistakes the offer for an oversized frame and closes the connection. The dialling side then
//! reconnects without making the offer, unless it has a user's values, whose layouts would then go
//! unchecked.
//!
//! The offer covers all wire extensions, which the code calls *additions*: control frames, and the
//! messages that Multi-Paxos gained in 0.1.2.

use quorate::codec::CHUNK_BYTES_MAX;
use serde::{Deserialize, Serialize};

use super::{Error, frame};
use crate::compatibility::CONTROL;

/// The version of the wire extensions that this release supports.
pub(super) const ADDITIONS: u16 = 4;
/// The first version with [`Control::Receipt`].
pub(super) const RECEIPTS: u16 = 2;
/// The first version in which a message with a user's values may exceed `frame_max`.
pub(super) const LONG_FRAMES: u16 = 3;
/// The first version in which a listener with a user's values sends its layouts after its offer.
pub(super) const LAYOUTS: u16 = 4;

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
    /// The sender supports the wire extensions up to this version. The listener responds with its
    /// own version.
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
