//! Reads that wait at a leader until a quorum has confirmed its leadership (thesis §6.4).

use alloc::vec::Vec;

use derive_where::derive_where;

use super::{Index, StateMachine, Ticket};
use crate::protocol::Permute;

/// The reads from a single request, which the leader has not answered yet.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct PendingReads<M: StateMachine> {
    /// The queries, each with the client's ticket.
    pub reads: Vec<(Ticket, M::Query)>,
    /// The heartbeat round that a quorum must acknowledge to confirm that this server still leads.
    pub round: u64,
    /// The index up to which the log must be applied before the reads are answered (readIndex).
    pub index: Index,
}
