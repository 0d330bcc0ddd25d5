//! Limits for flow control and memory use.

use alloc::collections::VecDeque;

use super::{PendingReads, Refusal, StateMachine};

/// A server's resource limits. Servers may have different limits, because the only one that affects
/// the replicated state, `sessions_max`, is recorded in the log.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Limits {
    /// The maximum size of the entries in one message, in bytes. A larger entry is sent alone. The
    /// limit does not apply to snapshot chunks, whose size the state machine chooses.
    pub message_bytes_max: usize,
    /// The maximum number of unacknowledged messages per follower. Only messages that carry entries
    /// or snapshot chunks count.
    pub in_flight_messages_max: usize,
    /// A leader pauses sending to a follower once this many bytes of entries or snapshot chunks are
    /// unacknowledged.
    pub in_flight_bytes_max: usize,
    /// The maximum size, in bytes, of the compacted entries that a leader retains for lagging
    /// followers. The leader never retains more than the size of its snapshot. With a limit of 0,
    /// each new snapshot restarts any snapshot transfer in progress.
    pub tail_bytes_max: usize,
    /// A server persists its commit index whenever the index has advanced by this many entries.
    ///
    /// A restarted server immediately applies its log up to the persisted index. The remaining
    /// entries wait until the server hears from a leader. The server is unresponsive while it
    /// applies that backlog.
    pub unmarked_max: u64,
    /// The maximum number of uncommitted entries. A leader refuses proposals that would exceed it.
    pub uncommitted_max: u64,
    /// A leader refuses proposals once its uncommitted entries total this many bytes.
    pub uncommitted_bytes_max: usize,
    /// The maximum number of pending reads at a leader.
    pub reads_max: usize,
    /// The maximum number of open sessions, capped at [`SESSIONS_MAX`](super::SESSIONS_MAX).
    /// Opening a session beyond the limit [evicts](super::Sessions::open) others. The log entry
    /// carries the leader's limit, so all servers evict the same sessions.
    ///
    /// A snapshot has all sessions and their cached replies in one chunk, which must fit into a
    /// message of the transport.
    pub sessions_max: usize,
}

/// The largest entry that a leader routinely resends, so that a follower can compare it with its
/// own. A larger one would delay a failover on a slow link.
pub(crate) const RESENT_BYTES_MAX: usize = 64 << 10;

impl Limits {
    /// Whether a leader may send a follower another message. `in_flight` yields the sizes of the
    /// unacknowledged messages, in bytes.
    pub(crate) fn have_room(&self, in_flight: impl ExactSizeIterator<Item = usize>) -> bool {
        in_flight.len() < self.in_flight_messages_max
            && in_flight.sum::<usize>() < self.in_flight_bytes_max
    }

    /// Checks that a leader may accept `count` more proposals. `uncommitted` is the number of
    /// uncommitted entries in its log, and the closure `bytes` returns their total size.
    #[inline]
    pub(crate) fn admit_proposals(
        &self,
        uncommitted: u64,
        bytes: impl FnOnce() -> usize,
        count: usize,
    ) -> Result<(), Refusal> {
        let (count, max) = (count as u64, self.uncommitted_max);
        if count > max {
            return Err(Refusal::TooMuch { max });
        }
        if uncommitted + count > max || bytes() >= self.uncommitted_bytes_max {
            return Err(Refusal::Full);
        }
        Ok(())
    }

    /// Checks that a leader may accept `count` more reads.
    pub(crate) fn admit_reads<M: StateMachine>(
        &self,
        pending: &VecDeque<PendingReads<M>>,
        count: usize,
    ) -> Result<(), Refusal> {
        if count > self.reads_max {
            let max = self.reads_max as u64;
            return Err(Refusal::TooMuch { max });
        }
        let pending: usize = pending.iter().map(|pending| pending.reads.len()).sum();
        if pending + count > self.reads_max {
            return Err(Refusal::Full);
        }
        Ok(())
    }

    /// The name of the first limit that must be positive but is zero.
    pub(crate) fn without_room(&self) -> Option<&'static str> {
        let limits = [
            ("in_flight_messages_max", self.in_flight_messages_max == 0),
            ("in_flight_bytes_max", self.in_flight_bytes_max == 0),
            ("reads_max", self.reads_max == 0),
            ("uncommitted_max", self.uncommitted_max == 0),
            ("uncommitted_bytes_max", self.uncommitted_bytes_max == 0),
            ("sessions_max", self.sessions_max == 0),
        ];
        let mut without_room = limits.into_iter().filter(|(_, is_zero)| *is_zero);
        without_room.next().map(|(limit, _)| limit)
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            message_bytes_max: 1 << 20,
            in_flight_messages_max: 64,
            in_flight_bytes_max: 16 << 20,
            tail_bytes_max: usize::MAX,
            unmarked_max: 1 << 14,
            uncommitted_max: 1 << 16,
            uncommitted_bytes_max: 256 << 20,
            reads_max: 1 << 14,
            sessions_max: 1 << 14,
        }
    }
}
