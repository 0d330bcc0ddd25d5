//! Frames that two nodes' transports exchange among the messages, once they have agreed to.
//!
//! A control frame is [`CONTROL`] in the place of a length, followed by an ordinary frame. The side
//! that has dialled sends an offer. A program without control frames then closes the connection,
//! because the frame seems too long, and is dialled again without an offer.

use serde::{Deserialize, Serialize};

use super::{Error, frame};
use crate::compatibility::CONTROL;

/// The version of the additions that this program understands.
pub(super) const ADDITIONS: u16 = 1;

/// What a node tells its peers about disk space.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub(crate) struct Report {
    /// Its own disk is nearly full.
    pub(crate) is_low: bool,
    /// It leads, and the nodes with space that respond to it are no quorum.
    pub(crate) needs_all: bool,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) enum Control {
    /// The sender understands the additions up to this version. The listener responds with its own.
    Offer(u16),
    /// Requests an echo of this number.
    Mark(u64),
    /// The sender has read all frames before this mark. An echo follows the sender's earlier messages.
    Echo(u64),
    /// The state of the sender's disk.
    Disk(Report),
}

impl Control {
    /// Appends the frame to these bytes.
    pub(super) fn put(self, bytes: &mut Vec<u8>) {
        bytes.extend(CONTROL.to_le_bytes());
        let put: Result<(), Error> = frame::put(bytes, &self, usize::MAX);
        put.expect("a control frame is short");
    }
}
