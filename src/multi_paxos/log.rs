//! An acceptor's votes: a ballot and a value for each slot.
//!
//! An acceptor accepts slots in order, so its log has no gaps. Unlike in Raft, overwriting a slot
//! never truncates the log, because a later slot may hold a chosen value. Ballots can therefore
//! decrease along the log. In this example, slot 4 keeps ballot 1 after an Accept in ballot 3:
//!
//! ```text
//! slot       1  2  3  4
//! before     1  1  1  1
//! Accept        3  3
//! after      1  3  3  1
//! ```

use derive_where::derive_where;

use super::{Ballot, Slot};
use crate::replicated_log::{Batch, Entries, Entry, Runs};

/// The votes in the slots after the latest snapshot. A leader may also keep its most recently
/// compacted votes in memory, for lagging followers.
#[derive_where(Clone, Default)]
#[derive(Eq, Hash, PartialEq)]
pub struct Log<C> {
    begin: Slot,
    before: Slot,
    committed: Slot,
    last: Slot,
    runs: Runs<C>,
}

impl<C: Clone> Log<C> {
    /// Replaces each vote's ballot, for a model checker.
    pub fn renumber(&mut self, to: &mut dyn FnMut(Ballot) -> Ballot) {
        self.runs.renumber(to);
    }
}

impl<C> Log<C> {
    /// The slot just before the first slot that is still held in memory.
    pub fn begin(&self) -> Slot {
        self.begin
    }

    /// The last slot that the snapshot covers.
    pub fn before(&self) -> Slot {
        self.before
    }

    /// The commit index as recorded on disk. It may lag behind the server's actual commit index.
    pub fn committed(&self) -> Slot {
        self.committed
    }

    /// The last slot that holds a vote, or the snapshot's last slot if the log is empty.
    pub fn last(&self) -> Slot {
        self.last
    }

    /// The ballot of the vote in a slot.
    pub fn ballot(&self, slot: Slot) -> Option<Ballot> {
        self.runs.term(slot)
    }

    /// The value of the vote in a slot, if that is still held in memory.
    pub(super) fn value(&self, slot: Slot) -> Option<&Entry<C>> {
        if slot <= self.begin || slot > self.last {
            return None;
        }
        let (_, _, entries) = self.runs.range(slot, slot).next()?;
        entries.first()
    }

    /// The votes after the snapshot.
    pub fn votes(&self) -> impl Iterator<Item = (Slot, Ballot, &Entry<C>)> {
        let runs = self.runs.range(self.before + 1, self.last);
        runs.flat_map(|(first, ballot, entries)| {
            ((first..).zip(entries)).map(move |(slot, entry)| (slot, ballot, entry))
        })
    }

    /// The size of the entries in `after + 1..=through`, in bytes.
    pub fn bytes(&self, after: Slot, through: Slot, size: impl Fn(&Entry<C>) -> usize) -> usize {
        self.runs.bytes(after, through, size)
    }

    pub(super) fn runs(&self) -> &Runs<C> {
        &self.runs
    }

    pub(super) fn votes_after(&self, after: Slot) -> Entries<C> {
        let batches = self.runs.parts(after + 1, self.last);
        batches.map(|(_, batch)| batch).collect()
    }

    /// Returns a copy of the log that starts at slot `before + 1`.
    pub(super) fn behind(&self, before: Slot) -> Self {
        let mut log = Self::default();
        log.compact(before, before);
        log.write(before, self.votes_after(before));
        log.mark_committed(self.committed);
        log
    }

    pub(super) fn mark_committed(&mut self, slot: Slot) {
        self.committed = slot.min(self.last).max(self.committed);
    }

    /// Writes `entries` starting at slot `after + 1`, skipping any slots that the snapshot covers.
    /// Does nothing if the write would leave a gap in the log.
    pub(super) fn write(&mut self, after: Slot, entries: Entries<C>) {
        if after == self.last {
            return entries.into_batches().for_each(|batch| self.push(batch));
        }
        let entries = entries.skip(self.before.saturating_sub(after) as usize);
        let after = after.max(self.before);
        if after <= self.last {
            let later = self.votes_after(after + entries.len() as Slot);
            self.runs.truncate(after);
            self.last = after;
            let batches = entries.into_batches().chain(later.into_batches());
            batches.for_each(|batch| self.push(batch));
        }
    }

    fn push(&mut self, batch: Batch<C>) {
        if !batch.is_empty() {
            let first = self.last + 1;
            self.last += batch.len() as Slot;
            self.runs.push(first, batch);
        }
    }

    /// Merges `votes` into the log, starting at slot `after + 1`. An empty slot takes the offered
    /// vote. An occupied slot takes it if `adopts(held_ballot, offered_ballot)` is true.
    pub(super) fn merge(
        &mut self,
        after: Slot,
        votes: Entries<C>,
        adopts: impl Fn(Ballot, Ballot) -> bool,
    ) {
        let (mut merged, mut first) = (Entries::default(), after + 1);
        for offered in votes.batches() {
            let mut done = 0;
            for (_, held) in self.runs.parts(first, first + offered.len() as Slot - 1) {
                let rival = offered.part(done, done + held.len());
                done += held.len();
                merged.extend([if adopts(held.term(), rival.term()) {
                    rival
                } else {
                    held
                }]);
            }
            merged.extend([offered.part(done, offered.len())]);
            first += offered.len() as Slot;
        }
        self.write(after, merged);
    }

    /// Compacts the log for a snapshot whose last slot is `before`. The slots from `begin + 1`
    /// onwards stay in memory.
    pub(super) fn compact(&mut self, before: Slot, begin: Slot) {
        self.runs.drop_through(begin);
        // Faulty `Rules` can leave a gap between the snapshot and the log. If so, discard the log.
        if begin < self.begin {
            *self = Self::default();
        }
        (self.begin, self.before) = (begin, before);
        self.last = self.last.max(before);
        self.committed = self.committed.max(before);
    }
}
