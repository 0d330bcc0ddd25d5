//! Under partial synchrony, the system eventually *stabilises*: faults stop. This module checks
//! that the running processes still satisfy the invariants from then on.

use quorate::protocol::ProcessId;
use quorate_checker::synchronous::each;

use super::Id;
use super::cache::{Cache, Key, key};
use super::model::{Class, Kind, Network, Predicate, Subject, outlines};
use super::scope::Reads;
use super::state::parts;

/// One thread's checker for invariants that read one process, or one pair of processes, at a time.
/// Many global states contain the same process states, so the checker caches its results.
pub struct Invariants<'a> {
    subject: &'a dyn Subject,
    /// The invariants that have not been violated yet, as indexes into the properties of `subject`.
    open: Vec<usize>,
    reads_pairs: bool,
    /// The pairs of process states that are known to satisfy every invariant in `open`. A single
    /// process state is stored as a pair with itself.
    cache: Cache<()>,
    missing: Vec<Key>,
}

impl<'a> Invariants<'a> {
    /// Selects the invariants that read only one process, or one pair of processes, at a time.
    /// Only the first `count` properties of `subject` are considered. At most 64 are selected,
    /// because their results must fit in a `u64` bit mask.
    pub fn new(subject: &'a dyn Subject, count: usize) -> Self {
        let safety = outlines(subject).take_while(|it| !it.kind.is_liveness());
        let (open, scopes): (Vec<_>, Vec<_>) = (safety.take(count).enumerate())
            .filter(|(_, it)| matches!(it.kind, Kind::Always) && it.goal.reads.is_of_processes())
            .map(|(index, it)| (index, it.goal.reads))
            .take(u64::BITS as usize)
            .unzip();
        Self {
            subject,
            open,
            reads_pairs: scopes.contains(&Reads::EachPair),
            cache: Cache::default(),
            missing: Vec::new(),
        }
    }

    pub fn open(&self) -> &[usize] {
        &self.open
    }

    pub fn retain(&mut self, is_open: impl FnMut(&usize) -> bool) {
        self.open.retain(is_open);
    }

    /// Appends to `violated` the index of each invariant that `state` violates.
    ///
    /// If only one process differs from an already checked state, pass it as `changed` to save
    /// time.
    #[inline]
    pub fn check(&mut self, state: &[Id], changed: Option<ProcessId>, violated: &mut Vec<usize>) {
        if self.open.is_empty() {
            return;
        }
        let all = parts(state).0;
        self.missing.clear();
        for at in changed.map_or(0..all.len(), |id| id.index()..id.index() + 1) {
            let partners = match (self.reads_pairs, changed) {
                (false, _) => &all[at..=at],
                (true, None) => &all[at..],
                (true, Some(_)) => all,
            };
            for &other in partners {
                let key = key(all[at].min(other), all[at].max(other), 0);
                if self.cache.get(key).is_none() {
                    self.missing.push(key);
                }
            }
        }
        if self.missing.is_empty() {
            return;
        }
        let predicates: Vec<_> = self.open.iter().copied().map(Predicate::Witness).collect();
        let canonical = state;
        match (self.subject).evaluate(Class { state, canonical }, Network::Hidden, &predicates) {
            0 => (self.missing.iter()).for_each(|key| self.cache.insert(*key, ())),
            bits => violated.extend(each(bits).map(|at| self.open[at])),
        }
    }
}
