//! Snapshots, and their transfer in chunks (Raft paper §7).

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Index, Limits, Position, Session, Sessions, StateMachine, Term, probe};
use crate::codec;
use crate::protocol::{MISSED_MAX, Permute};

/// A snapshot of the [`Applied`](super::Applied) state. It replaces the log entries up to `last`.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Permute, Serialize, Deserialize)]
#[permute(no_ids)]
#[serde(bound = "")]
pub struct Snapshot<M: StateMachine> {
    /// The position of the last entry that the snapshot covers.
    pub last: Position,
    /// The snapshot's contents, split into chunks that are sent one per message.
    pub chunks: Vec<Chunk<M>>,
}

/// A part of a snapshot.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Chunk<M: StateMachine> {
    /// The clients' sessions: always the first chunk.
    Sessions(Sessions<M::Reply>),
    /// A part of the state machine.
    Machine(M::Chunk),
}

/// A chunk as it is sent to a follower, labelled with its snapshot and its chunk number.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
pub struct Part<M: StateMachine> {
    /// The position of the last entry that the snapshot covers.
    pub last: Position,
    /// The chunk's number, from 0.
    pub number: u64,
    /// The number of chunks in the snapshot.
    pub chunks: u64,
    /// The chunk itself.
    pub chunk: Chunk<M>,
}

impl<M: StateMachine> Snapshot<M> {
    /// Returns chunk `number`, ready to send, or `None` if the number is out of range.
    pub fn part(&self, number: u64) -> Option<Part<M>> {
        Some(Part {
            last: self.last,
            number,
            chunks: self.chunks.len() as u64,
            chunk: self.chunks.get(usize::try_from(number).ok()?)?.clone(),
        })
    }
}

/// Whether a follower may accept a snapshot that is the given number of entries ahead of its log.
/// The gap is limited, because a forged snapshot with a huge index could otherwise use up all
/// indices.
///
/// The limit grows with the term. A follower may accept a forged index just within the limit,
/// become leader in a later term, and append more entries. The other servers must still be able to
/// accept that leader's snapshots.
pub(crate) fn may_have_missed(entries: u64, term: Term) -> bool {
    const PER_TERM: u64 = 1 << 24;
    entries <= MISSED_MAX.saturating_add(term.saturating_mul(PER_TERM))
}

/// A snapshot that a follower has partly received. It is kept only in memory, so a follower that
/// restarts requests all chunks again.
#[derive_where(Clone, Eq, Hash, PartialEq)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct Installing<M: StateMachine> {
    /// The position of the last entry that the snapshot covers.
    pub last: Position,
    /// The chunks received so far, in order.
    pub chunks: Vec<Chunk<M>>,
}

impl<M: StateMachine> Installing<M> {
    /// Starts receiving the snapshot that ends at `last`.
    pub(crate) fn new(last: Position) -> Self {
        Self {
            last,
            chunks: Vec::new(),
        }
    }

    /// Adds a chunk, unless it is out of order. Returns the number of the next expected chunk.
    pub(crate) fn add(&mut self, number: u64, chunk: Chunk<M>) -> u64 {
        if number == self.chunks.len() as u64 {
            self.chunks.push(chunk);
        }
        self.chunks.len() as u64
    }
}

/// The progress of a snapshot transfer to one follower. If the leader takes a newer snapshot, the
/// transfer continues, provided that the leader retains the entries between the two snapshots.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub struct SentSnapshot<M: StateMachine> {
    /// The snapshot.
    pub snapshot: Arc<Snapshot<M>>,
    /// The number of chunks that the follower has received.
    pub received: u64,
    /// The size in bytes of each chunk that is sent but not yet acknowledged.
    pub in_flight: VecDeque<usize>,
    /// Whether the follower has acknowledged a chunk since the last heartbeat.
    pub is_acknowledged: bool,
}

/// What the leader sends next when a follower rejects a probe during a snapshot transfer.
pub(crate) enum Resend {
    Probe(Index),
    Chunk,
}

impl<M: StateMachine> SentSnapshot<M> {
    pub(crate) fn new(snapshot: &Arc<Snapshot<M>>) -> Self {
        Self {
            snapshot: Arc::clone(snapshot),
            received: 0,
            in_flight: VecDeque::new(),
            is_acknowledged: false,
        }
    }

    /// The number of the next chunk to send.
    fn next(&self) -> u64 {
        self.received + self.in_flight.len() as u64
    }

    /// Returns the next chunk to send, and records it as in flight.
    pub(crate) fn take_next(&mut self) -> Option<Part<M>> {
        let part = self.snapshot.part(self.next())?;
        self.in_flight.push_back(part.chunk.size());
        Some(part)
    }

    /// Whether a chunk is left, and flow control allows it to be sent.
    pub(crate) fn has_room(&self, limits: &Limits) -> bool {
        self.next() < self.snapshot.chunks.len() as u64
            && limits.have_room(self.in_flight.iter().copied())
    }

    /// Returns the log index to send in a [probe] if the transfer has stalled. A transfer has
    /// stalled if the follower has acknowledged no chunk since the last heartbeat.
    ///
    /// The probe queues behind the chunks in flight, so the response shows whether the chunks were
    /// lost or only slow.
    pub(crate) fn on_heartbeat(&mut self) -> Option<Index> {
        (!core::mem::take(&mut self.is_acknowledged)).then(|| probe::behind_chunks(self.next()))
    }

    /// Handles a follower's rejection of the message with log index `index`.
    ///
    /// The leader recovers lost chunks in two steps:
    ///
    /// 1. The follower rejects a probe that was sent after all chunks in flight, so those chunks
    ///    were lost. The leader sends a second probe with a different index.
    /// 2. The follower rejects the second probe. The leader resends a chunk.
    ///
    /// The first probe may have been sent many times. Without the second probe, each copy would
    /// cause a retransmission.
    pub(crate) fn on_rejected(&mut self, index: Index) -> Option<Resend> {
        if index != probe::behind_chunks(self.next()) {
            return None;
        }
        if self.in_flight.is_empty() {
            return Some(Resend::Chunk);
        }
        self.in_flight.clear();
        Some(Resend::Probe(probe::behind_chunks(self.next())))
    }

    /// Handles a follower's request for chunk number `next` of the snapshot that ends at `last`.
    /// Returns whether the transfer's progress changed. Progress can move backwards, because a
    /// follower that has restarted needs the first chunk again.
    pub(crate) fn on_received(&mut self, last: Position, next: u64) -> bool {
        let chunks = self.snapshot.chunks.len() as u64;
        if last != self.snapshot.last || next >= chunks || next == self.received {
            return false;
        }
        match next.checked_sub(self.received) {
            Some(more) => drop((self.in_flight).drain(..self.in_flight.len().min(more as usize))),
            None => self.in_flight.clear(),
        }
        self.received = next;
        self.is_acknowledged = true;
        true
    }
}

impl<M: StateMachine> Chunk<M> {
    /// The approximate encoded size, in bytes.
    pub(super) fn size(&self) -> usize {
        match self {
            Chunk::Sessions(sessions) => {
                let inline = sessions.iter().count() * size_of::<Session<M::Reply>>();
                codec::size(sessions).max(inline)
            }
            Chunk::Machine(chunk) => M::chunk_size(chunk),
        }
    }
}
