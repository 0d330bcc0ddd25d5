//! Reads that wait at a leader until a quorum has confirmed its leadership (thesis §6.4).

use alloc::vec::Vec;

use derive_where::derive_where;

use super::{Index, StateMachine, Ticket};
use crate::protocol::Permute;

/// Reads of one request that are pending at a leader.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct PendingReads<M: StateMachine> {
    /// The queries, each with the client's ticket.
    pub reads: Vec<(Ticket, M::Query)>,
    /// The round that a quorum must respond to.
    pub round: u64,
    /// The index that must be applied: readIndex.
    pub index: Index,
}
