//! Consecutive log entries in memory, stored in batches whose entries share a term. Raft and
//! Multi-Paxos both build their logs on this.

use alloc::collections::VecDeque;
use core::hash::{Hash, Hasher};

use derive_where::derive_where;

use super::{Batch, Entries, Entry, Index, Position, Term};

/// The maximum number of entries in a message. An entry's size omits up to 38 bytes for its origin,
/// which would dominate a message of tiny commands.
const MESSAGE_ENTRIES_MAX: usize = 1 << 16;

/// A contiguous sequence of non-empty batches, each paired with the index of its first entry.
#[derive_where(Clone, Default)]
pub(crate) struct Runs<C> {
    batches: VecDeque<(Index, Batch<C>)>,
}

impl<C> Runs<C> {
    /// The position of the last entry.
    pub fn last(&self) -> Option<Position> {
        self.batches.back().map(|(first, batch)| Position {
            term: batch.term(),
            index: first + batch.len() as Index - 1,
        })
    }

    /// The offset in `batches` of the batch that contains `index`.
    #[inline(always)]
    fn place(&self, index: Index) -> Option<usize> {
        let (first, batch) = self.batches.back()?;
        // Most lookups hit the last batch.
        match index.checked_sub(*first) {
            Some(offset) => (offset < batch.len() as Index).then(|| self.batches.len() - 1),
            None => self.earlier_place(index),
        }
    }

    /// Like `place`, for an index before the last batch.
    #[inline(never)]
    fn earlier_place(&self, index: Index) -> Option<usize> {
        let starts_before = |(first, _): &(Index, Batch<C>)| *first <= index;
        let before_last = self.batches.len().checked_sub(2)?;
        match starts_before(&self.batches[before_last]) {
            true => Some(before_last),
            false => self.batches.partition_point(starts_before).checked_sub(1),
        }
    }

    fn batches_from(&self, place: usize) -> impl Iterator<Item = &(Index, Batch<C>)> {
        (place..self.batches.len()).map(|place| &self.batches[place])
    }

    /// The term of the entry at this index.
    #[inline]
    pub fn term(&self, index: Index) -> Option<Term> {
        self.place(index).map(|place| self.batches[place].1.term())
    }

    /// The first index of the run that contains `index`. A run is a sequence of consecutive entries
    /// with the same term.
    pub fn first_of_run(&self, index: Index) -> Option<Index> {
        let mut place = self.place(index)?;
        let term = self.batches[place].1.term();
        while place > 0 && self.batches[place - 1].1.term() == term {
            place -= 1;
        }
        Some(self.batches[place].0)
    }

    /// The index of the last entry with the given term. Requires the log to be sorted by term.
    pub fn last_of_term(&self, term: Term) -> Option<Index> {
        let end = (self.batches).partition_point(|(_, batch)| batch.term() <= term);
        let (first, batch) = self.batches.get(end.checked_sub(1)?)?;
        (batch.term() == term).then(|| first + batch.len() as Index - 1)
    }

    /// Appends a batch. It must not be empty, and must directly follow the last entry.
    #[inline]
    pub fn push(&mut self, first: Index, batch: Batch<C>) {
        self.batches.push_back((first, batch));
    }

    /// Drops the entries after this index.
    pub fn truncate(&mut self, index: Index) {
        while let Some((first, batch)) = self.batches.back_mut() {
            let kept = (index + 1).saturating_sub(*first);
            if kept >= batch.len() as Index {
                break;
            }
            if kept > 0 {
                *batch = batch.part(0, kept as usize);
                break;
            }
            self.batches.pop_back();
        }
    }

    /// Drops the entries up to and including `index`.
    pub(crate) fn drop_through(&mut self, index: Index) {
        while let Some((first, batch)) = self.batches.front_mut() {
            let covered = (index + 1).saturating_sub(*first);
            if covered < batch.len() as Index {
                *batch = batch.part(covered as usize, batch.len());
                *first += covered;
                break;
            }
            self.batches.pop_front();
        }
    }

    /// Iterates over the entries in `from..=through`, one batch at a time. Each item is
    /// `(first_index, term, entries)`.
    pub fn range(
        &self,
        from: Index,
        through: Index,
    ) -> impl Iterator<Item = (Index, Term, &[Entry<C>])> {
        let place = self.place(from).unwrap_or(self.batches.len());
        self.batches_from(place)
            .take_while(move |(first, _)| *first <= through)
            .map(move |(first, batch)| {
                let begin = from.saturating_sub(*first) as usize;
                let end = batch.len().min((through + 1 - first) as usize);
                (first + begin as Index, batch.term(), &batch[begin..end])
            })
    }

    /// Like [`Self::range`], but yields owned batches instead of slices. No entries are copied.
    pub fn parts(&self, from: Index, through: Index) -> impl Iterator<Item = (Index, Batch<C>)> {
        let place = self.place(from).filter(|_| from <= through);
        self.batches_from(place.unwrap_or(self.batches.len()))
            .take_while(move |(first, _)| *first <= through)
            .map(move |(first, batch)| {
                let begin = from.saturating_sub(*first) as usize;
                let end = batch.len().min((through + 1 - first) as usize);
                (first + begin as Index, batch.part(begin, end))
            })
    }

    /// Returns the entries starting at `from` that fit in `bytes_max`, and their size in bytes. The
    /// first entry is included even if it exceeds the limit.
    pub fn slice(
        &self,
        from: Index,
        bytes_max: usize,
        size: impl Fn(&Entry<C>) -> usize,
    ) -> (Entries<C>, usize) {
        let mut entries = Entries::default();
        let mut bytes = 0;
        let mut count = 0;
        let Some(place) = self.place(from) else {
            return (entries, bytes);
        };
        for (first, batch) in self.batches_from(place) {
            let begin = from.saturating_sub(*first) as usize;
            let mut end = begin;
            for entry in &batch[begin..] {
                let more = bytes + size(entry);
                if more > bytes_max && bytes > 0 || count == MESSAGE_ENTRIES_MAX {
                    break;
                }
                bytes = more;
                count += 1;
                end += 1;
            }
            if end > begin {
                entries.0.push(batch.part(begin, end));
            }
            if end < batch.len() {
                break;
            }
        }
        (entries, bytes)
    }

    /// The size of the entries in `after + 1..=through`, in bytes.
    pub fn bytes(&self, after: Index, through: Index, size: impl Fn(&Entry<C>) -> usize) -> usize {
        let batches = self.range(after + 1, through);
        batches.flat_map(|(_, _, entries)| entries).map(size).sum()
    }

    /// The size of all entries after an index, in bytes. `size` must be the function with which the
    /// leader has [measured](Batch::measured) its batches.
    #[inline]
    pub(crate) fn bytes_after(&self, after: Index, size: impl Fn(&Entry<C>) -> usize) -> usize {
        let Some(place) = self.place(after + 1) else {
            return 0;
        };
        let mut bytes = 0;
        for (first, batch) in self.batches_from(place) {
            let begin = (after + 1).saturating_sub(*first) as usize;
            bytes += match batch.known_bytes() {
                Some(known) if begin == 0 => known,
                _ => batch[begin..].iter().map(&size).sum(),
            };
        }
        bytes
    }

    /// All entries, each with its term.
    fn iter(&self) -> impl Iterator<Item = (Term, &Entry<C>)> {
        let batches = self.batches.iter();
        batches.flat_map(|(_, batch)| batch.iter().map(|entry| (batch.term(), entry)))
    }
}

impl<C: Clone> Runs<C> {
    pub fn renumber(&mut self, to: &mut dyn FnMut(Term) -> Term) {
        for (_, batch) in &mut self.batches {
            *batch = Batch::new(to(batch.term()), batch.to_vec());
        }
    }
}

// Equality ignores batch boundaries and entry indices. The log that contains the `Runs` compares
// the starting index itself.

impl<C: PartialEq> PartialEq for Runs<C> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<C: Eq> Eq for Runs<C> {}

impl<C: Hash> Hash for Runs<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.iter().for_each(|entry| entry.hash(state));
    }
}
