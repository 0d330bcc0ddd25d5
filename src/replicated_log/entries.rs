//! Entries, in batches that logs share with messages and records.
//!
//! An entry has neither term nor index of its own: a batch has one term for all, and a place. What a leader takes in one
//! step is one batch, and nobody copies it again: the log, messages to followers, records, and in one process
//! the followers' logs, hold the same memory.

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

/// A place in a log: two logs that have the same position agree up to it (Log Matching, §5.3). The later of two is the
/// more up to date (§5.4.1).
#[derive(
    Clone, Copy, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Permute, Serialize, Deserialize,
)]
#[permute(no_ids)]
pub struct Position {
    /// The term in which a leader took the entry; 0 before the first.
    pub term: Term,
    /// The entry's index, from 1; 0 before the first.
    pub index: Index,
}

impl Position {
    /// The higher of its numbers.
    pub(crate) fn highest(&self) -> u64 {
        self.term.max(self.index)
    }
}

/// An entry of the log.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Entry<C> {
    /// Nothing: a leader begins its term with it, so that it has an entry of its own to commit (§8).
    NoOp,
    /// A client opens a session.
    OpenSession {
        /// The client.
        client: ClientId,
        /// By which the client knows the reply.
        ticket: u64,
        /// How many sessions stay open when this entry is applied: the limit of the leader that appended it
        /// ([`Limits::sessions_max`](super::Limits::sessions_max)). It is replicated, so that servers with other limits
        /// of their own end the same sessions.
        sessions_max: u64,
    },
    /// The state machine shall do something.
    Command {
        /// The session and command number of the client. Without it nobody is answered, and a repeated command is applied again.
        origin: Option<Origin>,
        /// The command.
        command: C,
    },
}

/// Some entries of one term, in order: a part of what somebody took in one step.
///
/// Small, for it is moved with every message: what it points to is where the entries lie.
#[derive_where(Clone)]
pub struct Batch<C> {
    taken: Arc<Taken<C>>,
    begin: usize,
    end: usize,
}

/// The entries that were taken in one step.
struct Taken<C> {
    term: Term,
    entries: Vec<Entry<C>>,
}

/// Entries that follow each other, of any terms: what a message carries, and a record.
#[derive_where(Clone)]
#[derive(Permute, Serialize)]
#[permute(no_ids)]
#[serde(bound(serialize = "C: Serialize"), transparent)]
pub struct Entries<C>(pub(super) SmallVec<[Batch<C>; 1]>);

impl<C> Batch<C> {
    /// These entries, of this term.
    pub fn new(term: Term, entries: Vec<Entry<C>>) -> Self {
        Self {
            begin: 0,
            end: entries.len(),
            taken: Arc::new(Taken { term, entries }),
        }
    }

    /// Their term.
    pub fn term(&self) -> Term {
        self.taken.term
    }

    /// Those from `begin` on, and before `end`: counted from the first of this batch.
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
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|batch| batch.is_empty())
    }

    /// How many there are.
    pub fn len(&self) -> usize {
        self.0.iter().map(|batch| batch.len()).sum()
    }

    /// The term of the last.
    pub fn last_term(&self) -> Option<Term> {
        let mut batches = self.0.iter().rev();
        Some(batches.find(|batch| !batch.is_empty())?.term())
    }

    /// The batches that they come in.
    pub fn batches(&self) -> impl Iterator<Item = &Batch<C>> {
        self.0.iter()
    }

    /// The batches that they come in, by value.
    pub(crate) fn into_batches(self) -> impl Iterator<Item = Batch<C>> {
        self.0.into_iter()
    }

    /// All but the first so many.
    #[inline]
    pub fn skip(mut self, mut count: usize) -> Self {
        if count == 0 {
            return self;
        }
        self.0.retain(|batch| {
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
    /// The same entries with this term. This copies only the batches of other terms.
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

// How entries are cut into batches is no part of what they are.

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

/// By way of a list, which takes no more room than what has come: a length may be anything.
impl<'de, C: Data> Deserialize<'de> for Entries<C> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let batches: Vec<Batch<C>> = Deserialize::deserialize(deserializer)?;
        match batches.iter().any(|batch| batch.is_empty()) {
            true => Err(D::Error::custom("a batch has no entries")),
            false => Ok(Self(batches.into())),
        }
    }
}
