//! Raft's log. The terms of its entries never decrease.

use core::fmt::{self, Debug};
use core::hash::{Hash, Hasher};

use derive_where::derive_where;

use super::{Batch, Entries, Entry, Index, Position, Term};
use crate::protocol::Permute;
use crate::replicated_log::{Runs, write_entries};

/// The entries after the latest snapshot. The log may also keep its most recently compacted entries
/// in memory. This *tail* lets a lagging follower catch up without receiving the snapshot.
#[derive_where(Clone)]
#[derive(Permute)]
#[permute(no_ids)]
pub struct Log<C> {
    /// The position before the first entry in memory. Equal to `before`, unless the log keeps a
    /// tail of compacted entries.
    begin: Position,
    before: Position,
    last: Position,
    /// The persisted commit index, at least `before.index`.
    committed: Index,
    runs: Runs<C>,
}

impl<C> Default for Log<C> {
    fn default() -> Self {
        Self::after(Position::default())
    }
}

impl<C: Clone> Log<C> {
    /// Replaces each term, for a model checker. `to` must preserve their order, and keep term 0.
    pub fn renumber(&mut self, to: &mut dyn FnMut(Term) -> Term) {
        for position in [&mut self.begin, &mut self.before, &mut self.last] {
            position.term = to(position.term);
        }
        self.runs.renumber(to);
    }
}

impl<C> Log<C> {
    /// Creates an empty log that follows a snapshot. `before` is the snapshot's last position.
    pub fn after(before: Position) -> Self {
        Self {
            begin: before,
            before,
            last: before,
            committed: before.index,
            runs: Runs::default(),
        }
    }

    /// The position just before the first entry in memory, which may be a compacted entry in the
    /// tail. Only entries after this position can be sent to followers.
    pub fn begin(&self) -> Position {
        self.begin
    }

    /// The position of the last entry that the snapshot covers.
    pub fn before(&self) -> Position {
        self.before
    }

    /// The position of the last entry, or the snapshot's last position if the log is empty.
    pub fn last(&self) -> Position {
        self.last
    }

    /// The commit index that is written to disk. It may be lower than the server's commit index.
    pub fn committed(&self) -> Index {
        self.committed
    }

    /// Raises the persisted commit index to `index`, but not beyond the end of the log.
    pub(super) fn mark_committed(&mut self, index: Index) {
        self.committed = index.min(self.last.index).max(self.committed);
    }

    /// The term of the entry at `index`, or `None` if `index` is before [`Self::begin`] or after
    /// [`Self::last`].
    pub fn term(&self, index: Index) -> Option<Term> {
        if index == self.last.index {
            return Some(self.last.term);
        }
        if index == self.begin.index {
            return Some(self.begin.term);
        }
        self.runs.term(index)
    }

    /// The entry at this index, if it has this term and is still held in memory.
    pub(super) fn entry(&self, position: Position) -> Option<&Entry<C>> {
        let (_, term, entries) = self.range(position.index, position.index).next()?;
        entries.first().filter(|_| term == position.term)
    }

    /// Finds the first entry with the same term as the entry at `index`. The result is never lower
    /// than the first index after the snapshot.
    pub fn first_of_run(&self, index: Index) -> Option<Index> {
        let first = self.runs.first_of_run(index)?;
        Some(first.max(self.before.index + 1))
    }

    /// The index of the last entry with this term, if there is one.
    pub fn last_of_term(&self, term: Term) -> Option<Index> {
        self.runs.last_of_term(term)
    }

    /// The first index at which the log and `entries` have different terms. `entries` starts at the
    /// index `first`.
    pub fn conflict(&self, first: Index, entries: &Entries<C>) -> Option<Index> {
        if first > self.last.index {
            return None;
        }
        let mut index = first;
        for batch in entries.batches() {
            let next = index + batch.len() as Index;
            for index in index..next.min(self.last.index + 1) {
                // Entries in the snapshot are committed, so they cannot conflict.
                if index > self.before.index && self.term(index) != Some(batch.term()) {
                    return Some(index);
                }
            }
            index = next;
        }
        None
    }

    /// Appends a batch. An empty batch is ignored.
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

    /// Appends entries without copying them.
    pub fn extend(&mut self, entries: &Entries<C>) {
        (entries.batches()).for_each(|batch| self.append(batch.clone()));
    }

    /// Drops the entries after `index`.
    pub fn truncate(&mut self, index: Index) {
        self.runs.truncate(index);
        self.last = self.runs.last().unwrap_or(self.before);
        // Only the faulty rules of mutation tests truncate committed entries.
        self.committed = self.committed.min(self.last.index);
    }

    /// Drops the entries that a new snapshot covers. `before` is the snapshot's last position.
    pub fn compact(&mut self, before: Position) {
        self.compact_behind(before, before.index);
    }

    /// Like [`Self::compact`], but keeps the entries in `begin + 1..=before.index` as the tail.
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

    /// Returns a [compacted](Self::compact) copy of the log, more cheaply than cloning and then
    /// compacting. `before` is the snapshot's last position.
    pub fn behind(&self, before: Position) -> Self {
        let mut log = Self::after(before);
        log.extend(&self.slice(before.index + 1, usize::MAX, |_| 0).0);
        log.mark_committed(self.committed);
        log
    }

    /// Returns the log as it is stored on disk, without any entries that the snapshot covers.
    pub fn without_tail(&self) -> Self {
        let mut log = self.clone();
        log.compact(self.before);
        log
    }

    /// The entries in `from..=through`, batch by batch, with each batch's first index and term.
    pub fn range(
        &self,
        from: Index,
        through: Index,
    ) -> impl Iterator<Item = (Index, Term, &[Entry<C>])> {
        self.runs.range(from, through)
    }

    /// Returns as many entries as fit in `bytes_max`, starting at the index `from`, and their size
    /// in bytes. The first entry is included even if it exceeds the limit.
    pub fn slice(
        &self,
        from: Index,
        bytes_max: usize,
        size: impl Fn(&Entry<C>) -> usize,
    ) -> (Entries<C>, usize) {
        self.runs.slice(from, bytes_max, size)
    }

    /// The size of the entries in `after + 1..=through`, in bytes.
    pub fn bytes(&self, after: Index, through: Index, size: impl Fn(&Entry<C>) -> usize) -> usize {
        self.runs.bytes(after, through, size)
    }

    pub(super) fn runs(&self) -> &Runs<C> {
        &self.runs
    }

    /// All entries after the snapshot, each with its term.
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
