//! Chooses one *canonical* tuple among those that differ only by a permutation of the actors.

use smallvec::SmallVec;

use super::Cache;
use super::group::{Permutation, Swaps};
use super::network::HISTORY;
use super::table::Id;
use super::terms::{Part, locals};

pub type Permutations = SmallVec<Permutation, 24>;

/// Says how a tuple becomes canonical.
#[derive(Default)]
pub struct Canonical {
    /// The first permutation that turns the tuple into its canonical form.
    pub by: Permutation,
    /// Generates the permutations that leave the canonical form unchanged. It is usually empty.
    pub stabiliser: Permutations,
    candidates: Permutations,
}

impl Canonical {
    /// `down` lists the actors that are down.
    pub fn of(cache: &mut Cache, tuple: &[Id], down: &[usize]) -> Self {
        let fixed_by = cache.fixing_tuple(tuple, down);
        let (candidates, mut canonical) = (cache.permutations(fixed_by), Self::default());
        canonical.choose(cache, tuple, down, fixed_by, &candidates);
        canonical
    }

    /// Chooses within a subgroup. `candidates` has those of its members that
    /// `Cache::permutations(fixed_by)` returns, and `fixed_by` must leave the tuple unchanged.
    #[inline]
    pub fn choose(
        &mut self,
        cache: &mut Cache,
        tuple: &[Id],
        down: &[usize],
        fixed_by: Swaps,
        candidates: &[Permutation],
    ) {
        self.candidates.clear();
        self.candidates.extend_from_slice_copy(candidates);
        self.keep_least(cache, tuple, down);
        let group = &cache.group;
        self.by = self.candidates[0];
        self.stabiliser.clear();
        group.extend_with_renamed(&mut self.stabiliser, fixed_by, self.by);
        for &other in &self.candidates[1..] {
            let difference = group.product(other, group.inverse(self.by));
            self.stabiliser.push(difference);
        }
    }

    /// Keeps only the candidates that map `tuple` to the smallest image.
    ///
    /// Tuples are compared actor by actor, on the key `(is down, hash of local state)`. The hash of
    /// the history variable breaks ties.
    #[inline]
    fn keep_least(&mut self, cache: &mut Cache, tuple: &[Id], down: &[usize]) {
        for place in 0..=locals(tuple).len() {
            if self.candidates.len() == 1 {
                return;
            }
            let (mut least, mut count, all) = ((true, u64::MAX), 0, &mut self.candidates[..]);
            for at in 0..all.len() {
                let actor = cache.group.actor(place, cache.group.inverse(all[at]));
                let (_, hash) = match locals(tuple).get(actor) {
                    Some(local) => cache.hashed_image(Part::Local, *local, all[at]),
                    None => cache.hashed_image(Part::History, tuple[HISTORY], all[at]),
                };
                let own = (down.contains(&actor), hash);
                if own < least {
                    (least, count) = (own, 0);
                }
                if own == least {
                    (all[count], count) = (all[at], count + 1);
                }
            }
            self.candidates.truncate(count);
        }
    }
}
