//! Alarms: proofs that a server's disk was rolled back to an older copy.
//!
//! Both logs assume that a disk keeps what it has synced. A server with a rolled-back disk can help
//! to elect a leader that lacks committed entries, and that leader would overwrite the remaining
//! copies. A server therefore stops as soon as it has proof of a rollback. It judges each message
//! by its own state, so a delayed or repeated message cannot raise a false alarm.

use serde::{Deserialize, Serialize};

use super::Permute;

/// Why a server has stopped. It ignores all further inputs, and must not be started again.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub enum Alarm {
    /// The server lacks an entry that it has acknowledged, so its own disk is an older copy.
    Lost {
        /// The index of the entry.
        index: u64,
    },
    /// The leader contradicts an entry that the server has committed. The server's disk may hold
    /// the only copy of acknowledged writes.
    Contradicted {
        /// The index of the entry.
        index: u64,
    },
}
