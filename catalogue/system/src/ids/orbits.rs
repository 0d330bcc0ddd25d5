//! Picks one representative from each *orbit*: a set of states that differ only by a permutation of
//! process ids.
//!
//! Each process gets a *signature* that does not depend on the ids. To compute it, apply every
//! permutation to the process's state and take the smallest hash. The messages that the process has
//! in flight get a signature in the same way.
//!
//! The representative is the state in which interchangeable processes appear in order of signature.
//! If several states qualify, hashes of their contents break the tie deterministically.

use std::cmp::Ordering;

use itertools::Itertools;
use quorate::protocol::{Permutation, Permute, ProcessId};
use smallvec::SmallVec;

use super::atomic_map::AtomicMap;
use super::derived::Derived;
use super::interned::content_hash;
use super::permutations::{Ranks, Symmetry};
use super::state::{Contents, Counters, State, VIEW, cut_bits, cut_set, parts, parts_mut};
use super::{Id, IdSystem, Part};

/// The permutations that turn a state into its canonical form, as indexes into
/// `Symmetry::permutations`.
pub type Smallest = SmallVec<usize, 6>;

/// The results of permuting the process ids in one part of a state, such as a message. `all[i]` is
/// the result of permutation `i`.
#[derive(Clone, Copy)]
struct Forms<'a> {
    all: &'a [Id],
    /// The smallest hash of any value in `all`. It does not depend on how processes are numbered.
    signature: u128,
}

impl<'a> IdSystem<'a> {
    pub fn symmetry(&self) -> &'a Symmetry {
        let symmetry = self.tables.symmetry.as_ref();
        symmetry.expect("the system was made for orbits")
    }

    /// The orbit of `state` is the set of states that result from permuting its process ids. Writes
    /// the orbit's canonical state to `representative`, and returns the size of the orbit.
    pub fn orbit(&self, state: &[Id], representative: &mut [Id]) -> usize {
        let smallest = self.smallest_permutations(state);
        self.permute(state, smallest[0], representative);
        self.symmetry().permutations.len() / smallest.len()
    }

    /// The permutations of process ids that turn `state` into its canonical form.
    pub fn smallest_permutations(&self, state: &[Id]) -> Smallest {
        let (tables, symmetry) = (self.tables, self.symmetry());
        let (processes, outboxes) = parts(state);
        let forms: SmallVec<[Forms<'_>; 2], 8> = (processes.iter().zip(outboxes))
            .map(|(process, outbox)| [self.process_forms(*process), self.outbox_forms(*outbox)])
            .collect();
        let view = self.view_forms(state[VIEW]);
        let signature = |id: ProcessId| forms[id.index()].map(|forms| forms.signature);
        let mut ranks = Ranks::default();
        for alike in &symmetry.interchangeable {
            for one in alike.iter() {
                let smaller = (alike.iter()).filter(|other| signature(*other) < signature(one));
                ranks[one.index()] = smaller.count() as u8;
            }
        }
        let forms = &forms;
        let hashes = |at: usize| {
            let from = &symmetry.permutations[at].1;
            let parts = tables.process_ids().flat_map(move |place| {
                let [process, outbox] = forms[from.of(place).index()].map(|forms| forms.all[at]);
                [self.process_hash(process), self.outbox_hash(outbox)]
            });
            parts.chain([self.view_hash(view.all[at])])
        };
        let rest = |at: usize| self.permuted_counters(state, &symmetry.permutations[at].0);
        let compare = |one, other| {
            let parts = hashes(one).cmp(hashes(other));
            parts.then_with(|| rest(one).cmp(&rest(other)))
        };
        let mut smallest = Smallest::new();
        for &at in self.sorting_permutations(ranks) {
            let first = smallest.first();
            match first.map_or(Ordering::Less, |first| compare(at as usize, *first)) {
                Ordering::Less => smallest.clear(),
                Ordering::Equal => {}
                Ordering::Greater => continue,
            }
            smallest.push(at as usize);
        }
        smallest
    }

    /// Returns a state that is symmetric to `state`, by permuting the process ids. The permutation
    /// is picked by hashing the state, and is not the identity unless there is no other choice. The
    /// result may still equal `state`.
    pub fn another(&self, state: &[Id]) -> State {
        let hash = content_hash(&Contents(self, state));
        let other = self.symmetry().others(hash).next();
        let mut permuted = State::from(state);
        self.permute(state, other.unwrap_or(0), &mut permuted);
        permuted
    }

    pub fn permuted_process(&self, process: Id, at: usize) -> Id {
        self.process_forms(process).all[at]
    }

    pub fn permuted_view(&self, view: Id, at: usize) -> Id {
        self.view_forms(view).all[at]
    }

    /// Element `i` of the result is `message` with its process ids renamed by permutation `i`.
    pub fn permuted_messages(&self, message: Id) -> &'a [Id] {
        let permuted = |_, to: &Permutation| self.callbacks.permuted(Part::Message(message), to);
        let hash = |id| self.tables.message(id).hash;
        let derived = &self.tables.message(message).derived;
        self.forms(derived, permuted, hash).all
    }

    fn sorting_permutations(&self, ranks: Ranks) -> &'a [Id] {
        let symmetry = self.symmetry();
        self.tables.list(symmetry.sorting.recall(ranks, || {
            let sorts = |from: &Permutation| {
                symmetry.interchangeable.iter().all(|alike| {
                    let ranks = alike.iter().map(|place| ranks[from.of(place).index()]);
                    ranks.is_sorted()
                })
            };
            let all = (0..).zip(&symmetry.permutations);
            let sorting = all.filter_map(|(at, (_, from))| sorts(from).then_some(at));
            self.tables.intern_list(&sorting.collect_vec())
        }))
    }

    pub fn permute(&self, state: &[Id], at: usize, permuted: &mut [Id]) {
        let (to, from) = &self.symmetry().permutations[at];
        permuted.copy_from_slice(state);
        let ((processes, outboxes), new) = (parts(state), parts_mut(permuted));
        for place in self.tables.process_ids() {
            let (place, from) = (place.index(), from.of(place).index());
            new.0[place] = self.permuted_process(processes[from], at);
            new.1[place] = self.outbox_forms(outboxes[from]).all[at];
        }
        permuted[VIEW] = self.permuted_view(state[VIEW], at);
        let (cut, campaigned) = self.permuted_counters(state, to);
        Counters::update(permuted, |counters| {
            (counters.cut, counters.campaigned) = (cut, campaigned);
        });
    }

    fn permuted_counters(&self, state: &[Id], to: &Permutation) -> (u16, Option<ProcessId>) {
        let counters = Counters::read(state);
        let mut cut = counters.cut;
        if cut != 0 {
            cut = cut_bits(cut_set(cut).permuted(to));
        }
        // `cut` is a bit mask of one side of the network partition. If the partition blocks both
        // directions, either side describes it. Always store the side without process 0, so that
        // equal partitions have equal masks.
        if !self.tables.environment.one_way && cut & 1 == 1 {
            cut ^= cut_bits(self.tables.process_ids().collect());
        }
        (cut, counters.campaigned.permuted(to))
    }

    /// Applies every permutation of process ids to one part of a state, such as a message. The
    /// closure `permuted` applies a single permutation. `derived` caches the list of results.
    ///
    /// `Forms::signature` is the smallest hash of any result. To avoid searching for it on every
    /// call, the cached list ends with an extra copy of the result that has this hash.
    #[inline]
    fn forms<const INLINE: usize>(
        &self,
        derived: &AtomicMap<1, INLINE>,
        permuted: impl Fn(usize, &Permutation) -> Id,
        hash: impl Fn(Id) -> u128,
    ) -> Forms<'a> {
        let list = derived.derive(Derived::Forms, 0, || {
            let permutations = self.symmetry().permutations.iter().enumerate();
            let mut all = permutations
                .map(|(at, (to, _))| permuted(at, to))
                .collect_vec();
            all.extend(all.iter().copied().min_by_key(|form| hash(*form)));
            self.tables.intern_list(&all)
        });
        let list = self.tables.list(list).split_last();
        let (smallest, all) = list.expect("a group has a permutation");
        let signature = hash(*smallest);
        Forms { all, signature }
    }

    fn process_forms(&self, process: Id) -> Forms<'a> {
        let permuted = |_, to: &Permutation| self.callbacks.permuted(Part::Process(process), to);
        let hash = |id| self.process_hash(id);
        self.forms(&self.process(process).derived, permuted, hash)
    }

    fn outbox_forms(&self, outbox: Id) -> Forms<'a> {
        let permuted = |at: usize, _: &Permutation| {
            self.map_outbox(outbox, &|message| self.permuted_messages(message)[at])
        };
        let hash = |id| self.outbox_hash(id);
        self.forms(&self.outbox(outbox).derived, permuted, hash)
    }

    fn view_forms(&self, view: Id) -> Forms<'a> {
        let permuted = |_, to: &Permutation| self.callbacks.permuted(Part::View(view), to);
        let hash = |id| self.view_hash(id);
        self.forms(&self.view(view).derived, permuted, hash)
    }
}
