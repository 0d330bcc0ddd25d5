//! The parts that [Raft](crate::raft) and [Multi-Paxos](crate::multi_paxos) share.
//!
//! Both protocols take the same [`Request`]s, replicate [`Entries`], and apply them to a
//! [`StateMachine`] with [`Sessions`]. They have the same [`Limits`], flow control ([`Progress`])
//! and [`Snapshot`]s. They differ in leader election, and in which log entries may be overwritten.
//!
//! For Multi-Paxos, read *ballot* for *term* and *slot* for *index*. Section numbers refer to the
//! Raft paper, or to Ongaro's thesis if they are marked "thesis".

use serde::{Deserialize, Serialize};

use crate::protocol::Permute;

mod applied;
mod configuration;
mod display;
mod entries;
mod limits;
mod machine;
mod membership;
pub(crate) mod probe;
mod progress;
mod read_back;
mod reads;
mod register;
mod requests;
mod runs;
mod sessions;
mod snapshot;
mod transfer;

pub use crate::protocol::alarm::Alarm;
pub use applied::Applied;
pub use configuration::ConfigurationError;
pub(crate) use configuration::server_ids;
pub(crate) use display::{Counted, Servers, number, write_entries, write_round, write_windows};
pub use entries::{Batch, Entries, Entry, Position};
pub use limits::Limits;
pub(crate) use limits::RESENT_BYTES_MAX;
pub use machine::StateMachine;
pub(crate) use machine::size;
pub use membership::{ChangeError, Membership, Stage};
pub use probe::is_probe;
pub use progress::{Progress, Sending};
pub(crate) use progress::{keep_tail, reached_by_quorum};
pub use reads::PendingReads;
pub use register::{ENTRY_BYTES, Register};
pub use requests::{Output, Refusal, Request};
pub(crate) use runs::Runs;
pub(crate) use sessions::SessionRules;
pub use sessions::{ClientId, Origin, Outcome, Proposal, SESSIONS_MAX, Session, Sessions};
pub use snapshot::{Chunk, Installing, Part, SentSnapshot, Snapshot};
pub(crate) use snapshot::{Resend, may_have_missed};
pub use transfer::Transfer;

/// A Raft term or a Multi-Paxos ballot, counting from 1. It is 0 before the first election.
pub type Term = u64;
/// An entry's index in the log, counting from 1. Index 0 is the position before the first entry.
pub type Index = u64;
/// A request id, which matches a response to its request. The application must keep tickets unique
/// across clients, servers and restarts, because a leader may respond to a request that its
/// predecessor received.
pub type Ticket = u64;

/// A server's timers.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
#[non_exhaustive]
pub enum Timer {
    /// The randomised election timeout, after which a follower or candidate starts an election.
    Election,
    /// A leader's heartbeat interval.
    Heartbeat,
    /// The minimum election timeout. After so long a silence of its leader, a server stops ignoring
    /// other candidates (thesis §4.2.3). Only some extensions set this timer.
    Silence,
    /// The time for which a leader may answer reads at once. Only Raft with
    /// [leases](crate::raft::Extensions::leases) sets this timer.
    Lease,
    /// The time for which a follower grants no vote, so that its leader's lease is safe.
    Promise,
}
