//! Snapshots, and their transfer in chunks (§7).

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use derive_where::derive_where;
use serde::{Deserialize, Serialize};

use super::{Index, Limits, Position, Session, Sessions, StateMachine, Term, probe};
use crate::protocol::{MISSED_MAX, Permute};

/// A snapshot of the [`Applied`](super::Applied) state. It replaces the log entries up to `last`.
#[derive_where(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Permute, Serialize, Deserialize)]
#[permute(no_ids)]
#[serde(bound = "")]
pub struct Snapshot<M: StateMachine> {
    /// The position of the last entry that the snapshot covers.
    pub last: Position,
    /// The snapshot's contents, in parts that fit into a message each.
    pub chunks: Vec<Chunk<M>>,
}

/// A part of a snapshot.
#[derive_where(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Chunk<M: StateMachine> {
    /// The clients' sessions: always the first chunk.
    Sessions(Sessions<M::Reply>),
    /// A part of the state machine.
    Machine(M::Chunk),
}

/// A chunk with its place in a snapshot.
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
    /// The chunk with this number.
    pub fn part(&self, number: u64) -> Option<Part<M>> {
        Some(Part {
            last: self.last,
            number,
            chunks: self.chunks.len() as u64,
            chunk: self.chunks.get(usize::try_from(number).ok()?)?.clone(),
        })
    }
}

/// Whether a snapshot can plausibly end `entries` entries beyond a follower's log. The follower
/// cannot verify a snapshot's index, and a forged one must not exhaust the index space.
///
/// The limit grows with the term. A follower that has accepted a forged index may become the next
/// leader, and the other servers must then accept that index too.
pub(crate) fn may_have_missed(entries: u64, term: Term) -> bool {
    const PER_TERM: u64 = 1 << 24;
    entries <= MISSED_MAX.saturating_add(term.saturating_mul(PER_TERM))
}

/// The chunks that a follower has received of a snapshot. Volatile: a restarted follower requests
/// all of them again.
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

/// The progress of a snapshot transfer to one follower. The leader switches to a newer snapshot
/// only if its log no longer has the entries that follow this one.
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

/// What a leader sends after the response to a probe.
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

    /// Takes the next chunk, which is then in flight.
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

    /// Returns the index of a [probe] to send if the follower has acknowledged nothing since the
    /// last heartbeat. The probe travels after the chunks in flight, so its response shows whether
    /// they were lost or only slow.
    pub(crate) fn on_heartbeat(&mut self) -> Option<Index> {
        (!core::mem::take(&mut self.is_acknowledged)).then(|| probe::behind_chunks(self.next()))
    }

    /// Handles a rejection of `index`. If it answers a probe that followed all sent chunks, the
    /// unacknowledged chunks were lost. The leader then sends a second probe, and resends a chunk
    /// only when that probe is rejected. Otherwise each response to a copy of the first probe would
    /// trigger a retransmission.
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

    /// The follower needs the chunk `next` of the snapshot that ends at `last`. Returns whether
    /// this changes the transfer's progress. A follower that has restarted needs the first chunk
    /// again.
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
            Chunk::Sessions(sessions) => sessions.iter().count() * size_of::<Session<M::Reply>>(),
            Chunk::Machine(chunk) => M::chunk_size(chunk),
        }
    }
}
