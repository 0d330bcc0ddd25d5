//! Builds the group of permutations of interchangeable actors.

use std::sync::OnceLock;

use foldhash::{HashMap, HashSet};
use itertools::Itertools;
use smallvec::SmallVec;

use crate::search::actors::Declined;
use crate::search::actors::model::renaming::IdPermutation;

/// The maximum number of permutations in a group, which is that of eight actors. To stay within
/// this limit, `Group::new` leaves some actors unpermuted. This affects only speed.
const ORDER_MAX: usize = 40_320;

/// The index of a permutation in its [`Group`].
pub type Permutation = u16;
pub const IDENTITY: Permutation = 0;

/// A set of swaps, in which bit `i` stands for `Group::swaps[i]`. A group has at most 28 swaps.
pub type Swaps = u32;

/// A permutation as a table: actor `i` maps to actor `map[i]`.
type Map = SmallVec<usize, 16>;

/// A swap or a rotation within one set of interchangeable actors.
pub struct Generator {
    pub number: Permutation,
    /// The set that this generator permutes, as an index into the `sets` passed to `Group::new`.
    pub set: usize,
    pub map: IdPermutation,
}

/// The permutation that exchanges two actors.
#[derive(Clone, Copy)]
pub struct Swap {
    pub number: Permutation,
    /// The lower index comes first.
    pub actors: [usize; 2],
}

pub struct Group {
    /// All permutations, in breadth-first order: the identity, the generators, then their products.
    elements: Vec<Element>,
    numbers: HashMap<Map, Permutation>,
    pub generators: Vec<Generator>,
    /// Every swap. Each one is a generator, or results from renaming an earlier one's actors with
    /// a generator.
    pub swaps: Vec<Swap>,
    /// `renamed_swaps[s][g]` is the index of the swap that results from renaming the actors of swap
    /// `s` with generator `g`.
    pub renamed_swaps: Vec<Vec<usize>>,
    /// A description of the first symmetry violation found.
    fault: OnceLock<String>,
}

#[derive(Default)]
struct Element {
    map: Map,
    inverse: Permutation,
    /// The result of applying each generator after this permutation.
    successors: SmallVec<Permutation, 4>,
    /// The indexes of swaps that, applied in this order, form this permutation.
    swaps: SmallVec<u8, 8>,
}

fn product(outer: &[usize], inner: &[usize]) -> Map {
    inner.iter().map(|it| outer[*it]).collect()
}

fn generators(actors: usize, sets: &[&[usize]]) -> Vec<Generator> {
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
    generators
}

impl Group {
    /// Builds the group for `actors` actors. Each of `sets` lists actors that are interchangeable.
    /// Each set must be sorted, and no two sets may overlap.
    pub fn new(actors: usize, sets: &[&[usize]]) -> Self {
        let mut group = Self {
            elements: Vec::new(),
            numbers: HashMap::default(),
            generators: generators(actors, sets),
            swaps: Vec::new(),
            renamed_swaps: Vec::new(),
            fault: OnceLock::new(),
        };
        group.list_elements(actors);
        group.list_swaps();
        for number in 0..group.order() {
            group.factorise(number);
        }
        group
    }

    fn add_element(&mut self, map: Map) -> Permutation {
        *self.numbers.entry(map).or_insert_with_key(|map| {
            self.elements.push(Element {
                map: map.clone(),
                ..Element::default()
            });
            self.elements.len() as Permutation - 1
        })
    }

    fn list_elements(&mut self, actors: usize) {
        self.add_element(Map::from_iter(0..actors));
        let mut inner = 0;
        while inner < self.order() {
            for outer in 0..self.generators.len() {
                let map = product(&self.generators[outer].map.0, &self.elements[inner].map);
                let successor = self.add_element(map);
                self.elements[inner].successors.push(successor);
            }
            inner += 1;
        }
    }

    fn swap_index(&self, one: usize, other: usize) -> Option<usize> {
        let actors = [one.min(other), one.max(other)];
        self.swaps.iter().position(|swap| swap.actors == actors)
    }

    fn add_swap(&mut self, one: usize, other: usize) -> usize {
        self.swap_index(one, other).unwrap_or_else(|| {
            let mut map = self.elements[0].map.clone();
            map.swap(one, other);
            self.swaps.push(Swap {
                number: self.numbers[&map],
                actors: [one.min(other), one.max(other)],
            });
            self.swaps.len() - 1
        })
    }

    fn list_swaps(&mut self) {
        for generator in 0..self.generators.len() {
            let map = &self.generators[generator].map.0;
            let moved = (0..map.len()).filter(|actor| map[*actor] != *actor);
            if let Some((one, other)) = moved.collect_tuple() {
                self.add_swap(one, other);
            }
        }
        while let Some(&Swap { actors, .. }) = self.swaps.get(self.renamed_swaps.len()) {
            let mut renamed = Vec::new();
            for generator in 0..self.generators.len() {
                let [one, other] = actors.map(|actor| self.generators[generator].map.0[actor]);
                renamed.push(self.add_swap(one, other));
            }
            self.renamed_swaps.push(renamed);
        }
    }

    /// Finds an element's swaps and its inverse, by sorting its table.
    fn factorise(&mut self, number: usize) {
        let mut rest = self.elements[number].map.clone();
        let (mut inverse, mut swaps) = (self.elements[0].map.clone(), SmallVec::new());
        for actor in 0..rest.len() {
            while rest[actor] != actor {
                let other = rest[actor];
                rest.swap(actor, other);
                inverse.swap(actor, other);
                swaps.push(self.swap_index(actor, other).expect("a set has every swap") as u8);
            }
        }
        self.elements[number].inverse = self.numbers[&inverse];
        self.elements[number].swaps = swaps;
    }

    #[inline]
    pub fn order(&self) -> usize {
        self.elements.len()
    }

    /// Applies the permutation `by` to an actor's id. An id that no actor has maps to itself.
    #[inline]
    pub fn actor(&self, actor: usize, by: Permutation) -> usize {
        let map = &self.elements[usize::from(by)].map;
        *map.get(actor).unwrap_or(&actor)
    }

    #[inline]
    pub fn inverse(&self, of: Permutation) -> Permutation {
        self.elements[usize::from(of)].inverse
    }

    /// The permutation that applies `inner` first and `outer` second.
    pub fn product(&self, outer: Permutation, inner: Permutation) -> Permutation {
        let [outer, inner] = [outer, inner].map(|it| &self.elements[usize::from(it)].map);
        self.numbers[&product(outer, inner)]
    }

    /// The result of applying each generator after `permutation`.
    pub fn successors(&self, permutation: Permutation) -> &[Permutation] {
        &self.elements[usize::from(permutation)].successors
    }

    /// The indexes of swaps that, applied in this order, form `permutation`.
    #[inline]
    pub fn factors(&self, permutation: Permutation) -> &[u8] {
        &self.elements[usize::from(permutation)].swaps
    }

    #[inline]
    pub fn all_swaps(&self) -> Swaps {
        (1 << self.swaps.len()) - 1
    }

    /// The swaps among `swaps` that satisfy `is_kept`, which gets their indexes too.
    #[inline]
    pub fn filter(&self, swaps: Swaps, mut is_kept: impl FnMut(usize, Swap) -> bool) -> Swaps {
        let (mut rest, mut kept) = (swaps, 0);
        while rest != 0 {
            let index = rest.trailing_zeros() as usize;
            rest &= rest - 1;
            if is_kept(index, self.swaps[index]) {
                kept |= 1 << index;
            }
        }
        kept
    }

    /// Adds swaps to `list` that generate all of `swaps`, once `by` has renamed their actors.
    pub fn extend_with_renamed(
        &self,
        list: &mut impl Extend<Permutation>,
        swaps: Swaps,
        by: Permutation,
    ) {
        let mut joined = SmallVec::<usize, 8>::new();
        self.filter(swaps, |_, swap| {
            let [lower, higher] = swap.actors;
            if !joined.contains(&higher) {
                joined.push(higher);
                let renamed = self.swap_index(self.actor(lower, by), self.actor(higher, by));
                list.extend([self.swaps[renamed.expect("a set has every swap")].number]);
            }
            true
        });
    }

    /// Permutations give a value the same image if they differ only by swaps that leave the value
    /// unchanged. For those `swaps`, this returns the first permutation of each such class, in
    /// ascending order. It takes time in proportion to the result, and not to the group.
    pub fn representatives(&self, swaps: Swaps) -> Vec<Permutation> {
        // Two actors have the same colour if one of the swaps exchanges them.
        let mut colours = self.elements[0].map.clone();
        self.filter(swaps, |_, swap| {
            let [lower, higher] = swap.actors;
            colours[higher] = colours[higher].min(lower);
            true
        });
        let mut seen = HashSet::from_iter([colours.clone()]);
        let (mut found, mut next) = (vec![IDENTITY], 0);
        while let Some(&permutation) = found.get(next) {
            for &successor in self.successors(permutation) {
                let sources = &self.elements[usize::from(self.inverse(successor))].map;
                if seen.insert(product(&colours, sources)) {
                    found.push(successor);
                }
            }
            next += 1;
        }
        found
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

#[cfg(test)]
mod tests {
    use super::*;

    fn groups() -> [Group; 3] {
        [
            Group::new(3, &[&[0, 1, 2]]),
            Group::new(6, &[&[1, 2, 3, 4, 5]]),
            Group::new(6, &[&[0, 2, 4], &[1, 5]]),
        ]
    }

    #[test]
    fn each_permutation_is_the_product_of_its_factors_and_has_an_inverse() {
        for group in groups() {
            for number in 0..group.order() as Permutation {
                let mut product = IDENTITY;
                for &factor in group.factors(number) {
                    product = group.product(group.swaps[usize::from(factor)].number, product);
                }
                assert_eq!(product, number);
                assert_eq!(group.product(group.inverse(number), number), IDENTITY);
            }
        }
    }

    #[test]
    fn the_representatives_are_the_first_permutations_that_give_each_image_of_a_colouring() {
        for group in groups() {
            let actors = group.elements[0].map.len();
            for colours in std::iter::repeat_n(0..3, actors).multi_cartesian_product() {
                let swaps = group.filter(group.all_swaps(), |_, swap| {
                    colours[swap.actors[0]] == colours[swap.actors[1]]
                });
                let image = |by: &Permutation| {
                    let source = |actor| group.actor(actor, group.inverse(*by));
                    (0..actors).map(|it| colours[source(it)]).collect_vec()
                };
                let first = (0..group.order() as Permutation).unique_by(image);
                assert_eq!(group.representatives(swaps), first.collect_vec());
            }
        }
    }

    #[test]
    fn a_ninth_interchangeable_actor_stays_unpermuted() {
        let group = Group::new(9, &[&Vec::from_iter(0..9)]);
        assert_eq!((group.order(), group.swaps.len()), (40_320, 28));
    }
}
