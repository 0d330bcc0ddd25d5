//! Raft's log: entries behind a snapshot, whose terms never decrease.

use core::fmt::{self, Debug};
use core::hash::{Hash, Hasher};

use derive_where::derive_where;

use super::{Batch, Entries, Entry, Index, Position, Term};
use crate::protocol::Permute;
use crate::replicated_log::{Runs, write_entries};

/// The log behind its last snapshot. It may keep a tail: the last entries that the snapshot covers, for followers that lack them.
#[derive_where(Clone)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct Log<C> {
    /// Where the entries in memory begin: at the end of the snapshot, or earlier if there is a tail.
    begin: Position,
    before: Position,
    last: Position,
    /// The index up to which it is marked as committed: at least where the snapshot ends.
    committed: Index,
    runs: Runs<C>,
}

impl<C> Default for Log<C> {
    fn default() -> Self {
        Self::after(Position::default())
    }
}

impl<C> Log<C> {
    /// A log without entries, behind a snapshot that ends there.
    pub fn after(before: Position) -> Self {
        Self {
            begin: before,
            before,
            last: before,
            committed: before.index,
            runs: Runs::default(),
        }
    }

    /// The position before the tail, or where the snapshot ends if there is no tail. The log can be sent from the next entry on.
    pub fn begin(&self) -> Position {
        self.begin
    }

    /// Where the snapshot ends: the position before the first entry that only the log has.
    pub fn before(&self) -> Position {
        self.before
    }

    /// The position of the last entry, or where the snapshot ends.
    pub fn last(&self) -> Position {
        self.last
    }

    /// The index up to which the log is marked as committed, on disk as well. More may be committed.
    pub fn committed(&self) -> Index {
        self.committed
    }

    /// Marks the log as committed up to this index, or as far as it goes.
    pub(super) fn mark_committed(&mut self, index: Index) {
        self.committed = index.min(self.last.index).max(self.committed);
    }

    /// The term of the entry at this index, if it is known: that at the end of the snapshot is.
    pub fn term(&self, index: Index) -> Option<Term> {
        if index == self.last.index {
            return Some(self.last.term);
        }
        if index == self.begin.index {
            return Some(self.begin.term);
        }
        self.runs.term(index)
    }

    /// The first index behind the snapshot of the run of entries that have the same term as the one at this index.
    pub fn first_of_run(&self, index: Index) -> Option<Index> {
        let first = self.runs.first_of_run(index)?;
        Some(first.max(self.before.index + 1))
    }

    /// The last index of this term, if there is one.
    pub fn last_of_term(&self, term: Term) -> Option<Index> {
        self.runs.last_of_term(term)
    }

    /// The first index at which this log and these entries, the first of which comes at `first`, have entries of
    /// different terms.
    pub fn conflict(&self, first: Index, entries: &Entries<C>) -> Option<Index> {
        if first > self.last.index {
            return None;
        }
        let mut index = first;
        for batch in entries.batches() {
            let next = index + batch.len() as Index;
            for index in index..next.min(self.last.index + 1) {
                // What the snapshot covers is committed, and the same everywhere.
                if index > self.before.index && self.term(index) != Some(batch.term()) {
                    return Some(index);
                }
            }
            index = next;
        }
        None
    }

    /// Puts a batch at the end.
    #[inline]
    pub fn append(&mut self, batch: Batch<C>) {
        if batch.is_empty() {
            return;
        }
        let first = self.last.index + 1;
        self.last = Position {
            term: batch.term(),
            index: self.last.index + batch.len() as Index,
        };
        self.runs.push(first, batch);
    }

    /// Puts entries at the end.
    pub fn extend(&mut self, entries: &Entries<C>) {
        (entries.batches()).for_each(|batch| self.append(batch.clone()));
    }

    /// Drops what comes behind this index.
    pub fn truncate(&mut self, index: Index) {
        self.runs.truncate(index);
        self.last = self.runs.last().unwrap_or(self.before);
        // Only wrong rules drop what is committed.
        self.committed = self.committed.min(self.last.index);
    }

    /// Drops what a snapshot covers that ends there. What comes behind is kept.
    pub fn compact(&mut self, before: Position) {
        self.compact_behind(before, before.index);
    }

    /// The same, but the entries behind `begin` stay as the log's tail.
    pub fn compact_behind(&mut self, before: Position, begin: Index) {
        let tail = (self.term(begin)).filter(|_| begin < before.index);
        let begin = tail.map_or(before, |term| Position { term, index: begin });
        self.runs.drop_through(begin.index);
        self.begin = begin;
        self.before = before;
        self.committed = self.committed.max(before.index);
        if self.runs.last().is_none() {
            self.last = before;
        }
    }

    /// The log behind a snapshot that ends there: the same as a copy that is [compacted](Self::compact), without copying what the snapshot covers.
    pub fn behind(&self, before: Position) -> Self {
        let mut log = Self::after(before);
        log.extend(&self.slice(before.index + 1, usize::MAX, |_| 0).0);
        log.mark_committed(self.committed);
        log
    }

    /// The log as it is on disk, where the snapshot replaces all that it covers.
    pub fn without_tail(&self) -> Self {
        let mut log = self.clone();
        log.compact(self.before);
        log
    }

    /// The entries from this index on, up to `through`, each run in its batches.
    pub fn range(
        &self,
        from: Index,
        through: Index,
    ) -> impl Iterator<Item = (Index, Term, &[Entry<C>])> {
        self.runs.range(from, through)
    }

    /// The entries from this index on: as many as fit in so many bytes, and at least one; and how many bytes they are.
    pub fn slice(
        &self,
        from: Index,
        bytes_max: usize,
        size: impl Fn(&Entry<C>) -> usize,
    ) -> (Entries<C>, usize) {
        self.runs.slice(from, bytes_max, size)
    }

    /// The size of the entries behind `after`, up to `through`, in bytes.
    pub fn bytes(&self, after: Index, through: Index, size: impl Fn(&Entry<C>) -> usize) -> usize {
        self.runs.bytes(after, through, size)
    }

    /// All entries behind the snapshot, each with its term.
    pub fn entries(&self) -> impl Iterator<Item = (Term, &Entry<C>)> {
        let runs = self.range(self.before.index + 1, self.last.index);
        runs.flat_map(|(_, term, entries)| entries.iter().map(move |entry| (term, entry)))
    }
}

impl<C: PartialEq> PartialEq for Log<C> {
    fn eq(&self, other: &Self) -> bool {
        let places = |log: &Self| (log.begin, log.before, log.last, log.committed);
        places(self) == places(other) && self.runs == other.runs
    }
}

impl<C: Eq> Eq for Log<C> {}

impl<C: Hash> Hash for Log<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.begin.hash(state);
        self.before.index.hash(state);
        self.last.index.hash(state);
        self.committed.hash(state);
        self.runs.hash(state);
    }
}

impl<C: Debug> Debug for Log<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.before != Position::default() {
            write!(f, "..{:?} ", self.before)?;
        }
        if self.begin != self.before {
            write!(f, "entries kept after {:?} ", self.begin)?;
        }
        write_entries(f, self.entries())
    }
}
