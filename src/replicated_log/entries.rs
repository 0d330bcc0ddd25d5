//! Log entries, and the reference-counted batches that hold them.
//!
//! An entry stores neither its term nor its index. The term is stored once per batch, and the index
//! follows from the entry's place in the log. The entries that a leader appends in one step form
//! one batch, which the log, messages and disk records share without copying.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::hash::{Hash, Hasher};
use core::ops::Deref;

use derive_where::derive_where;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smallvec::SmallVec;

use super::{ClientId, Index, Origin, Term};
use crate::protocol::{Data, Permute};

/// The term and index of a log entry. In Raft, two logs that contain the same position are
/// identical up to it (Log Matching, §5.3). The log with the greater last position is more up to
/// date (§5.4.1).
#[derive(
    Clone, Copy, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub struct Position {
    /// The term in which a leader created the entry, or 0 before the first entry.
    pub term: Term,
    /// The entry's index, counting from 1. Index 0 is the position before the first entry.
    pub index: Index,
}

impl Position {
    /// The greater of the term and the index. Used to reject messages in which either exceeds
    /// `NUMBER_MAX`, because such numbers could cause an overflow.
    pub(crate) fn highest(&self) -> u64 {
        self.term.max(self.index)
    }
}

/// An entry of the log.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Entry<C> {
    /// A no-op. A new Raft leader appends one, so that it can commit an entry of its own term (§8).
    NoOp,
    /// A client opens a session.
    OpenSession {
        /// The client.
        client: ClientId,
        /// The request id, which the response echoes.
        ticket: u64,
        /// The [`Limits::sessions_max`](super::Limits::sessions_max) of the leader that appended
        /// this entry. The limit is replicated so that all servers evict the same sessions, even if
        /// their own limits differ.
        sessions_max: u64,
    },
    /// A command for the state machine.
    Command {
        /// The command's session and sequence number. If `None`, the client gets no response, and a
        /// retried command is applied again.
        origin: Option<Origin>,
        /// The command.
        command: C,
    },
}

/// Consecutive entries of one term.
///
/// A batch is a slice of a shared allocation, so it is cheap to move and to clone.
#[derive_where(Clone)]
pub struct Batch<C> {
    taken: Arc<Taken<C>>,
    begin: usize,
    end: usize,
}

/// The allocation that a batch shares with its clones and slices.
struct Taken<C> {
    term: Term,
    entries: Vec<Entry<C>>,
    /// The size of all entries, if [`Batch::measured`] has created them.
    bytes: Option<usize>,
}

/// Consecutive entries, possibly of several terms, as carried by a message or a record.
#[derive_where(Clone)]
#[derive(Permute, Serialize)]
#[permute(no_ids)]
#[serde(bound(serialize = "C: Serialize"), transparent)]
pub struct Entries<C>(pub(super) SmallVec<Batch<C>, 1>);

impl<C> Batch<C> {
    /// Creates a batch without copying the entries.
    pub fn new(term: Term, entries: Vec<Entry<C>>) -> Self {
        Self::with_bytes(term, entries, None)
    }

    /// Creates a batch that remembers its size. Each proposal needs the size of all uncommitted
    /// entries, and measuring a command can take as long as encoding it.
    #[inline]
    pub(crate) fn measured(
        term: Term,
        entries: Vec<Entry<C>>,
        size: impl Fn(&Entry<C>) -> usize,
    ) -> Self {
        let bytes = entries.iter().map(size).sum();
        Self::with_bytes(term, entries, Some(bytes))
    }

    /// The size that [`Self::measured`] has found, unless this is only a part of that batch.
    pub(super) fn known_bytes(&self) -> Option<usize> {
        self.taken
            .bytes
            .filter(|_| self.len() == self.taken.entries.len())
    }

    #[inline]
    fn with_bytes(term: Term, entries: Vec<Entry<C>>, bytes: Option<usize>) -> Self {
        Self {
            begin: 0,
            end: entries.len(),
            taken: Arc::new(Taken {
                term,
                entries,
                bytes,
            }),
        }
    }

    /// The term of all entries in the batch.
    pub fn term(&self) -> Term {
        self.taken.term
    }

    /// The entries at the offsets `begin..end` of this batch.
    pub(crate) fn part(&self, begin: usize, end: usize) -> Self {
        Self {
            taken: Arc::clone(&self.taken),
            begin: self.begin + begin,
            end: self.begin + end,
        }
    }
}

impl<C> Deref for Batch<C> {
    type Target = [Entry<C>];

    fn deref(&self) -> &[Entry<C>] {
        &self.taken.entries[self.begin..self.end]
    }
}

impl<C> Entries<C> {
    /// Whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|batch| batch.is_empty())
    }

    /// The number of entries in all batches.
    pub fn len(&self) -> usize {
        self.0.iter().map(|batch| batch.len()).sum()
    }

    /// The term of the last entry.
    pub fn last_term(&self) -> Option<Term> {
        let mut batches = self.0.iter().rev();
        Some(batches.find(|batch| !batch.is_empty())?.term())
    }

    /// The batches, in log order.
    pub fn batches(&self) -> impl Iterator<Item = &Batch<C>> {
        self.0.iter()
    }

    pub(crate) fn into_batches(self) -> impl Iterator<Item = Batch<C>> {
        self.0.into_iter()
    }

    /// Drops the first `count` entries.
    #[inline]
    pub fn skip(mut self, mut count: usize) -> Self {
        if count == 0 {
            return self;
        }
        self.0.retain_mut(|batch| {
            let skipped = count.min(batch.len());
            count -= skipped;
            *batch = batch.part(skipped, batch.len());
            !batch.is_empty()
        });
        self
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (Term, &Entry<C>)> {
        let batches = self.0.iter();
        batches.flat_map(|batch| batch.iter().map(|entry| (batch.term(), entry)))
    }
}

impl<C: Clone> Entries<C> {
    /// Sets the term of every entry. Only batches that have a different term are copied.
    pub(crate) fn with_term(mut self, term: Term) -> Self {
        for batch in self.0.iter_mut().filter(|batch| batch.term() != term) {
            *batch = Batch::new(term, batch.to_vec());
        }
        self
    }
}

impl<C> Default for Entries<C> {
    fn default() -> Self {
        Self(SmallVec::new())
    }
}

impl<C> From<Batch<C>> for Entries<C> {
    fn from(batch: Batch<C>) -> Self {
        Self(SmallVec::from([batch]))
    }
}

/// Leaves out empty batches.
impl<C> Extend<Batch<C>> for Entries<C> {
    fn extend<I: IntoIterator<Item = Batch<C>>>(&mut self, batches: I) {
        (self.0).extend(batches.into_iter().filter(|batch| !batch.is_empty()));
    }
}

impl<C> FromIterator<Batch<C>> for Entries<C> {
    fn from_iter<I: IntoIterator<Item = Batch<C>>>(batches: I) -> Self {
        let mut entries = Self::default();
        entries.extend(batches);
        entries
    }
}

// Comparisons and hashes ignore the boundaries between batches.

impl<C: PartialEq> PartialEq for Entries<C> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<C: Eq> Eq for Entries<C> {}

impl<C: Ord> Ord for Entries<C> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other.iter())
    }
}

impl<C: Ord> PartialOrd for Entries<C> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<C: Hash> Hash for Entries<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        self.iter().for_each(|entry| entry.hash(state));
    }
}

impl<C: Serialize> Serialize for Batch<C> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.term(), &**self).serialize(serializer)
    }
}

impl<'de, C: Data> Deserialize<'de> for Batch<C> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (term, entries) = Deserialize::deserialize(deserializer)?;
        Ok(Self::new(term, entries))
    }
}

/// Decodes into a `Vec`, because the encoded length is untrusted and serde limits how much memory a
/// `Vec` preallocates.
impl<'de, C: Data> Deserialize<'de> for Entries<C> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let batches: Vec<Batch<C>> = Deserialize::deserialize(deserializer)?;
        match batches.iter().any(|batch| batch.is_empty()) {
            true => Err(D::Error::custom("a batch has no entries")),
            false => Ok(Self(batches.into())),
        }
    }
}
