//! What a leader knows about its followers, and its flow control.

use alloc::collections::VecDeque;
use alloc::sync::Arc;

use derive_where::derive_where;

use super::{Chunk, Index, Limits, SentSnapshot, Snapshot, StateMachine};
use crate::protocol::{PerProcess, Permute, ProcessId, ProcessSet};

/// A leader's replication state for one follower: nextIndex and matchIndex (Figure 2), and the flow
/// control window.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct Progress<M: StateMachine> {
    /// The highest index up to which the follower's log is known to agree with the leader's:
    /// matchIndex.
    pub matched: Index,
    /// The index of the next entry to send: nextIndex.
    pub next: Index,
    /// How the leader sends entries.
    pub sending: Sending<M>,
    /// The latest heartbeat round that the follower has acknowledged. Reads use these rounds to
    /// confirm leadership.
    pub round: u64,
}

/// How a leader sends entries to a follower.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Sending<M: StateMachine> {
    /// The leader is searching for the index at which the logs match. It sends one message at a
    /// time.
    Probe,
    /// The logs match, so the leader sends entries without waiting for responses.
    Pipeline {
        /// The last entry index and the size in bytes of each message not yet acknowledged.
        in_flight: VecDeque<(Index, usize)>,
    },
    /// The follower needs entries that the leader has compacted, so the leader sends a snapshot.
    Snapshot(SentSnapshot<M>),
}

impl<M: StateMachine> Progress<M> {
    /// A new leader's initial progress for a follower (§5.3). `next` is the first index to send.
    pub(crate) fn unknown(next: Index) -> Self {
        Self {
            matched: 0,
            next,
            sending: Sending::Probe,
            round: 0,
        }
    }

    /// Whether the leader is pipelining, and the flow control window allows another message.
    pub(crate) fn has_room(&self, limits: &Limits) -> bool {
        match &self.sending {
            Sending::Pipeline { in_flight } => {
                limits.have_room(in_flight.iter().map(|(_, bytes)| *bytes))
            }
            Sending::Probe | Sending::Snapshot(_) => false,
        }
    }

    /// Records a sent message in the flow control window, if the leader is pipelining.
    #[inline(always)]
    pub(crate) fn on_sent(&mut self, entries: usize, bytes: usize) {
        if let Sending::Pipeline { in_flight } = &mut self.sending
            && entries > 0
        {
            self.next += entries as Index;
            in_flight.push_back((self.next - 1, bytes));
        }
    }

    /// Whether a follower's rejection of this index is out of date, and so must not change `next`.
    pub(crate) fn is_stale(&self, rejected: Index) -> bool {
        let is_stale = match self.sending {
            Sending::Probe => rejected + 1 != self.next,
            Sending::Pipeline { .. } => rejected >= self.next,
            Sending::Snapshot(_) => true,
        };
        is_stale || rejected <= self.matched
    }

    /// Records that the follower's log matches the leader's up to `index`. `frees(last)` returns
    /// whether the in-flight message that ends at index `last` is now acknowledged.
    #[inline]
    pub(crate) fn matches_up_to(&mut self, index: Index, frees: impl Fn(Index) -> bool) {
        self.matched = self.matched.max(index);
        self.next = self.next.max(self.matched + 1);
        match &mut self.sending {
            Sending::Pipeline { in_flight } => {
                while in_flight.front().is_some_and(|(last, _)| frees(*last)) {
                    in_flight.pop_front();
                }
            }
            Sending::Probe | Sending::Snapshot(_) => {
                self.next = self.matched + 1;
                self.sending = Sending::Pipeline {
                    in_flight: VecDeque::new(),
                };
            }
        }
    }
}

/// Returns the highest value, such as a log index, that a quorum of `servers` has reached. Returns
/// `None` if that value is at most `above`. The closure `reached` gives each server's value.
#[inline]
pub(crate) fn reached_by_quorum(
    servers: ProcessSet,
    above: u64,
    reached: impl Fn(ProcessId) -> u64,
    is_quorum: impl Fn(ProcessSet) -> bool,
) -> Option<u64> {
    let mut highest = above;
    for number in servers.iter().map(&reached) {
        if number <= highest {
            continue;
        }
        let mut ahead = servers;
        (servers.iter().filter(|server| reached(*server) < number))
            .for_each(|behind| ahead.remove(behind));
        if is_quorum(ahead) {
            highest = number;
        }
    }
    (highest > above).then_some(highest)
}

/// Chooses the *tail*: the compacted entries that a leader retains for lagging followers. Returns
/// the index just before the tail. The tail is never larger than `snapshot`, because sending the
/// snapshot would then be cheaper.
///
/// A follower may still be receiving an earlier snapshot. Its transfer restarts with the new
/// snapshot, unless the tail holds all entries between the two snapshots.
///
/// `bytes_after(index)` returns the size of the entries from `index + 1` to the end of `snapshot`,
/// or `None` if the log no longer has those entries.
pub(crate) fn keep_tail<M: StateMachine>(
    snapshot: &Arc<Snapshot<M>>,
    limits: &Limits,
    progress: &mut PerProcess<Progress<M>>,
    followers: impl Iterator<Item = ProcessId>,
    bytes_after: impl Fn(Index) -> Option<usize>,
) -> Index {
    let bytes = snapshot.chunks.iter().map(Chunk::size).sum::<usize>();
    let bytes_max = bytes.min(limits.tail_bytes_max);
    let last = snapshot.last.index;
    let mut begin = last;
    for follower in followers {
        let progress = &mut progress[follower];
        let has_up_to = match &progress.sending {
            Sending::Snapshot(sent) => sent.snapshot.last.index,
            Sending::Probe | Sending::Pipeline { .. } => progress.matched.min(last),
        };
        let is_kept = bytes_after(has_up_to).is_some_and(|bytes| bytes <= bytes_max);
        match &mut progress.sending {
            _ if is_kept => begin = begin.min(has_up_to),
            Sending::Snapshot(sent) => *sent = SentSnapshot::new(snapshot),
            Sending::Probe | Sending::Pipeline { .. } => {}
        }
    }
    begin
}
