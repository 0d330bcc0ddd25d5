//! Builds the group of permutations of interchangeable actors.

use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

use foldhash::HashMap;
use itertools::Itertools;
use smallvec::SmallVec;

use crate::search::actors::Declined;
use crate::search::actors::model::renaming::IdPermutation;

/// The maximum number of permutations in a group. To stay within this limit, `Group::new` leaves
/// some actors unpermuted. This affects only speed.
const ORDER_MAX: usize = 720;

/// The index of a permutation in its [`Group`].
pub type Permutation = u16;
pub const IDENTITY: Permutation = 0;

/// A permutation as a table: actor `i` maps to actor `map[i]`.
type Map = SmallVec<usize, 16>;

/// A swap or a rotation within one set of interchangeable actors.
pub struct Generator {
    pub number: Permutation,
    /// The set that this generator permutes, as an index into the `sets` passed to `Group::new`.
    pub set: usize,
    pub map: IdPermutation,
}

pub struct Group {
    /// All permutations, in breadth-first order: the identity, the generators, then their products.
    maps: Vec<Map>,
    inverses: Vec<Permutation>,
    products: Vec<Permutation>,
    pub generators: Vec<Generator>,
    /// A description of the first symmetry violation found.
    fault: OnceLock<String>,
    /// True if the checker verified the model's symmetry on only a sample of the states.
    pub is_sampled: AtomicBool,
}

fn product(outer: &[usize], inner: &[usize]) -> Map {
    inner.iter().map(|it| outer[*it]).collect()
}

impl Group {
    /// Builds the group for `actors` actors. Each of `sets` lists actors that are interchangeable.
    /// Each set must be sorted, and no two sets may overlap.
    pub fn new(actors: usize, sets: &[&[usize]]) -> Self {
        let (mut generators, mut order) = (Vec::new(), 1);
        for (index, set) in sets.iter().enumerate() {
            let mut size = 1;
            while size < set.len() && order * (size + 1) <= ORDER_MAX {
                size += 1;
                order *= size;
            }
            for length in [2, size].into_iter().dedup().filter(|_| size > 1) {
                let mut map = Vec::from_iter(0..actors);
                (0..length).for_each(|at| map[set[at]] = set[(at + 1) % length]);
                generators.push(Generator {
                    number: generators.len() as Permutation + 1,
                    set: index,
                    map: IdPermutation(map),
                });
            }
        }
        let mut maps = vec![Map::from_iter(0..actors)];
        let mut numbers = HashMap::from_iter([(maps[0].clone(), IDENTITY)]);
        for (inner, outer) in (0..order).cartesian_product(&generators) {
            numbers
                .entry(product(&outer.map.0, &maps[inner]))
                .or_insert_with_key(|map| {
                    maps.push(map.clone());
                    maps.len() as Permutation - 1
                });
        }
        let pairs = maps.iter().cartesian_product(&maps);
        let products = Vec::from_iter(pairs.map(|(outer, inner)| numbers[&product(outer, inner)]));
        let inverse = |row: &[Permutation]| row.iter().position(|it| *it == IDENTITY);
        let inverses = products.chunks(order).filter_map(inverse);
        Self {
            inverses: inverses.map(|it| it as Permutation).collect(),
            generators,
            products,
            maps,
            fault: OnceLock::new(),
            is_sampled: AtomicBool::new(false),
        }
    }

    #[inline]
    pub fn order(&self) -> usize {
        self.maps.len()
    }

    pub fn all(&self) -> Range<Permutation> {
        0..self.order() as Permutation
    }

    /// Applies the permutation `by` to an actor's id. An id that no actor has maps to itself.
    #[inline]
    pub fn actor(&self, actor: usize, by: Permutation) -> usize {
        *self.maps[usize::from(by)].get(actor).unwrap_or(&actor)
    }

    #[inline]
    pub fn inverse(&self, of: Permutation) -> Permutation {
        self.inverses[usize::from(of)]
    }

    /// The permutation that applies `inner` first and `outer` second.
    #[inline]
    pub fn product(&self, outer: Permutation, inner: Permutation) -> Permutation {
        self.products[usize::from(outer) * self.order() + usize::from(inner)]
    }

    /// All permutations but the identity.
    pub fn others(&self) -> Range<Permutation> {
        1..self.order() as Permutation
    }

    pub fn check(&self) -> Result<(), Declined> {
        self.fault
            .get()
            .map_or(Ok(()), |why| Err(Declined::new(why)))
    }

    pub fn refute(&self, why: impl FnOnce() -> String) {
        self.fault.get_or_init(why);
    }
}
