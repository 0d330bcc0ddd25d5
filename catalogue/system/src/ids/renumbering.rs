//! Computes canonical forms of states by renumbering their ballots or terms.
//!
//! A `Number` is a ballot or a term. Canonicalisation has three stages: collect a state's numbers,
//! choose their new values (a `Renaming`), and rewrite each process and message. The result of each
//! stage is cached.

use std::collections::{BTreeMap, BTreeSet};

use super::cache::{Cache, key};
use super::derived::Derived;
use super::interned::content_hash;
pub use super::number_tables::Number;
use super::state::{Counters, parts, parts_mut};
use super::{Id, IdSystem, Part};

/// Maps ballots or terms to their new values. Those not in the map are unchanged.
pub type Renaming = BTreeMap<Number, u64>;

/// Callbacks that find and rename ballots or terms. They work on interned ids, so that this module
/// need not be generic over the protocol.
pub trait NumberCallbacks {
    /// The ballots or terms in a process or a message.
    fn numbers(&self, part: Part) -> BTreeSet<Number>;

    /// Applies `renaming` to a process or a message.
    fn renamed(&self, part: Part, renaming: &Renaming) -> Id;

    /// Chooses new values for `numbers`, which are all the ballots or terms in one state. `form`
    /// selects either the canonical values or higher ones.
    fn renaming(&self, form: Form, numbers: &[Number], counters: Counters) -> Renaming;
}

/// Renumbering a state's ballots or terms yields a state with the same behaviour. There are many
/// such states, and `Form` selects one.
#[derive(Clone, Copy, Debug)]
pub enum Form {
    Canonical,
    /// An equivalent state with higher ballots or terms. To test that renumbering is sound, the
    /// checker verifies that this state has the same transitions as the canonical state.
    Raised,
}

/// A per-thread cache in front of the shared renumbering tables.
#[derive(Default)]
pub struct NumberCache {
    /// For each process state, the hash of its set of ballots or terms, or 0 if not yet computed.
    in_processes: Vec<u128>,
    in_outboxes: Vec<u128>,
    /// Caches the renaming that makes a state canonical. The key is a hash of all that the renaming
    /// depends on: the ballots or terms, the crash count, and whether the network is synchronous
    /// yet.
    renamings: Cache<Id>,
    renamed: Cache<Id>,
}

#[inline]
fn recall(known: &mut Vec<u128>, id: Id, compute: impl FnOnce() -> u128) -> u128 {
    let at = id as usize;
    if known.get(at).is_none_or(|hash| *hash == 0) {
        known.resize(known.len().max(at + 1), 0);
        known[at] = compute();
    }
    known[at]
}

/// Renames the ballots or terms in the states of a system.
#[derive(Clone, Copy)]
pub struct Renumberer<'a> {
    pub system: &'a IdSystem<'a>,
    pub callbacks: &'a dyn NumberCallbacks,
}

impl Renumberer<'_> {
    pub fn to_form(self, form: Form, state: &mut [Id]) {
        self.rename(state, self.renaming(form, state));
    }

    pub fn write_canonical(self, cache: &mut NumberCache, state: &[Id], canonical: &mut [Id]) {
        let (processes, outboxes) = parts(state);
        let counters = Counters::read(state);
        let mut sum = u128::from(counters.crashes) << 1 | u128::from(counters.stable);
        for &id in processes {
            let numbers = || self.set_hash(self.in_part(Part::Process(id)));
            sum = sum.wrapping_add(recall(&mut cache.in_processes, id, numbers));
        }
        for &id in outboxes {
            let numbers = || self.set_hash(self.in_outbox(id));
            sum = sum.wrapping_add(recall(&mut cache.in_outboxes, id, numbers));
        }
        let sets = [sum as u64, (sum >> 64) as u64 | 1];
        let renaming = (cache.renamings).recall(sets, || self.renaming(Form::Canonical, state));
        canonical.copy_from_slice(state);
        let (processes, outboxes) = parts_mut(canonical);
        for id in processes {
            let compute = || self.renamed(Part::Process(*id), *id, renaming);
            *id = cache.renamed.recall(key(*id, renaming, 0), compute);
        }
        for id in outboxes {
            let compute = || self.renamed_outbox(*id, renaming);
            *id = cache.renamed.recall(key(*id, renaming, 1), compute);
        }
    }

    fn set_hash(self, set: Id) -> u128 {
        content_hash(&self.system.tables.numbers.sets.get(set).numbers)
    }

    fn renaming(self, form: Form, state: &[Id]) -> Id {
        let tables = &self.system.tables.numbers;
        let (set, counters) = (tables.sets.get(self.numbers(state)), Counters::read(state));
        let key = u32::from_le_bytes([counters.crashes, counters.stable.into(), form as u8, 0]);
        set.renamings.derive(Derived::Renamed, key, || {
            tables.renaming(self.callbacks.renaming(form, &set.numbers, counters))
        })
    }

    /// Renumbers `state` in place. `choose` receives the state's ballots or terms, and returns the
    /// renaming to apply.
    pub fn by(self, choose: &dyn Fn(&[Number]) -> Renaming, state: &mut [Id]) {
        let tables = &self.system.tables.numbers;
        let renaming = choose(&tables.sets.get(self.numbers(state)).numbers);
        self.rename(state, tables.renaming(renaming));
    }

    /// Returns the id of the set of all ballots or terms in `state`.
    pub fn numbers(self, state: &[Id]) -> Id {
        let (processes, outboxes) = parts(state);
        let processes = processes.iter().map(|id| self.in_part(Part::Process(*id)));
        let sets = processes.chain(outboxes.iter().map(|id| self.in_outbox(*id)));
        let all = sets.reduce(|all, set| self.system.tables.numbers.union(all, set));
        all.expect("a system has a process")
    }

    fn rename(self, state: &mut [Id], renaming: Id) {
        let (processes, outboxes) = parts_mut(state);
        for process in processes {
            *process = self.renamed(Part::Process(*process), *process, renaming);
        }
        for outbox in outboxes {
            *outbox = self.renamed_outbox(*outbox, renaming);
        }
    }

    fn renamed_outbox(self, outbox: Id, renaming: Id) -> Id {
        let numbers = &self.system.tables.numbers;
        let Some(renaming) = numbers.restricted(renaming, self.in_outbox(outbox)) else {
            return outbox;
        };
        let message = |id| self.renamed(Part::Message(id), id, renaming);
        let compute = || self.system.map_outbox(outbox, &message);
        (self.system.outbox(outbox).derived).derive(Derived::Renamed, renaming, compute)
    }

    #[inline]
    fn derive(self, part: Part, kind: Derived, argument: Id, compute: impl FnOnce() -> Id) -> Id {
        let tables = self.system.tables;
        let derived = match part {
            Part::Process(id) => &self.system.process(id).derived,
            Part::Message(id) => &tables.message(id).derived,
            Part::View(id) => &self.system.view(id).derived,
        };
        derived.derive(kind, argument, compute)
    }

    #[inline]
    fn in_part(self, part: Part) -> Id {
        let compute = || self.system.tables.numbers.set(self.callbacks.numbers(part));
        self.derive(part, Derived::Numbers, 0, compute)
    }

    #[inline]
    fn in_outbox(self, outbox: Id) -> Id {
        let (numbers, outbox) = (&self.system.tables.numbers, self.system.outbox(outbox));
        outbox.derived.derive(Derived::Numbers, 0, || {
            let sets = (outbox.in_flight.iter()).map(|sent| self.in_part(Part::Message(sent.id)));
            sets.fold(numbers.set([]), |all, set| numbers.union(all, set))
        })
    }

    #[inline]
    fn renamed(self, part: Part, id: Id, renaming: Id) -> Id {
        let numbers = &self.system.tables.numbers;
        let Some(renaming) = numbers.restricted(renaming, self.in_part(part)) else {
            return id;
        };
        self.derive(part, Derived::Renamed, renaming, || {
            let changes = numbers.renamings.get(renaming).changes.iter();
            self.callbacks.renamed(part, &changes.copied().collect())
        })
    }
}
