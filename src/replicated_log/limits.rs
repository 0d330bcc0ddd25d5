//! Flow control: a limit on everything that may pile up.

use alloc::collections::VecDeque;

use super::{PendingReads, Refusal, StateMachine};

/// How much may pile up at a server. Each server may have other limits: what it replicates or applies depends on its own
/// only where the log says so.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Limits {
    /// Bytes of entries in one message. One entry always fits. State machines divide their snapshots themselves.
    pub message_bytes_max: usize,
    /// Messages with entries, or chunks of a snapshot, that a leader sends a follower ahead of its responses.
    pub in_flight_messages_max: usize,
    /// Bytes of entries, or of chunks, in them.
    pub in_flight_bytes_max: usize,
    /// Bytes of entries that a leader's log keeps although a snapshot covers them, for followers that lack them. They never exceed the size of
    /// the snapshot, whatever the limit. With 0, each snapshot of the leader restarts the transfer of an earlier one.
    pub tail_bytes_max: usize,
    /// Entries that a server commits before it marks them as committed on its disk. When it restarts, it applies those that are marked at once: with many
    /// entries, it would otherwise do so when it first hears from a leader, and not answer meanwhile.
    pub unmarked_max: u64,
    /// Entries that a leader takes beyond those that are committed.
    pub uncommitted_max: u64,
    /// The size of uncommitted entries, in bytes, at which a leader refuses further ones.
    pub uncommitted_bytes_max: usize,
    /// Reads that wait at a leader.
    pub reads_max: usize,
    /// Sessions that are open after a client has opened one with this leader, up to
    /// [`SESSIONS_MAX`](super::SESSIONS_MAX): if there are more, some [end](super::Sessions::open). The entry carries it, so that
    /// followers end the same, whatever their own is.
    pub sessions_max: usize,
}

impl Limits {
    /// Whether a leader may send a follower another message, ahead of the responses to messages of these sizes.
    pub(crate) fn have_room(&self, in_flight: impl ExactSizeIterator<Item = usize>) -> bool {
        in_flight.len() < self.in_flight_messages_max
            && in_flight.sum::<usize>() < self.in_flight_bytes_max
    }

    /// Whether a leader takes `count` proposals, when it has `uncommitted` entries of this size.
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

    /// Whether a leader takes `count` reads beside the pending ones.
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

    /// The limit, if there is one, under which no command, read or session could ever succeed.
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
