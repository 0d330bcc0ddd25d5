//! The permutations of interchangeable actors, and the canonical forms of tuples under them (Ip and
//! Dill, *Better verification through symmetry*, 1996).

use std::sync::{Arc, OnceLock};

use foldhash::HashMap;
use itertools::Itertools;
use smallvec::{SmallVec, smallvec};

use crate::search::actors::network::{HISTORY, LOCALS, NONE};
use crate::search::actors::table::Id;

/// A larger group is replaced by a subgroup, which leaves the last actors in their places.
const ORDER_MAX: usize = 720;
/// In a larger group, each check uses only a sample of the permutations.
const FULLY_CHECKED_MAX: usize = 6;
const SAMPLED: usize = 2;

pub type Tuple = SmallVec<[Id; 16]>;

/// The number of a permutation in its [`Group`].
pub type Permutation = u16;
pub const IDENTITY: Permutation = 0;

/// The permutations that give a tuple its canonical form.
pub type Smallest = SmallVec<[Permutation; 24]>;

/// A kind of value that has ids.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub enum Part {
    Local,
    History,
    Envelope,
    Action,
}

pub struct Group {
    /// By permutation and actor: the actor that takes its place.
    pub maps: Vec<Vec<usize>>,
    inverses: Vec<Permutation>,
    products: Vec<Permutation>,
    /// These exchange two neighbours, and generate the group.
    pub generators: Vec<Permutation>,
    /// The first evidence that the actors are not interchangeable.
    pub fault: OnceLock<String>,
}

impl Group {
    /// The sets are sorted and disjoint.
    pub fn new(actors: usize, sets: &[&[usize]]) -> Self {
        let identity = Vec::from_iter(0..actors);
        let (mut maps, mut swaps) = (vec![identity.clone()], Vec::new());
        for set in sets {
            for size in 1..set.len() {
                if maps.len() * (size + 1) > ORDER_MAX {
                    break;
                }
                let swapped = |mut map: Vec<usize>, other: usize| {
                    map.swap(other, set[size]);
                    map
                };
                swaps.push(swapped(identity.clone(), set[size - 1]));
                let cosets = set[..size].iter().cartesian_product(maps.clone());
                maps.extend(cosets.map(|(other, map)| swapped(map, *other)));
            }
        }
        let numbers: HashMap<&[usize], Permutation> =
            maps.iter().map(|it| &it[..]).zip(0..).collect();
        let products = maps.iter().cartesian_product(&maps).map(|(outer, inner)| {
            let both: SmallVec<[usize; 16]> = inner.iter().map(|it| outer[*it]).collect();
            numbers[&both[..]]
        });
        let products = products.collect_vec();
        let inverse = |row: &[Permutation]| row.iter().position(|it| *it == IDENTITY);
        let inverses = products.chunks(maps.len()).filter_map(inverse);
        Self {
            inverses: inverses.map(|it| it as Permutation).collect(),
            generators: swaps.iter().map(|it| numbers[&it[..]]).collect(),
            products,
            maps,
            fault: OnceLock::new(),
        }
    }

    #[inline]
    pub fn order(&self) -> usize {
        self.maps.len()
    }

    pub fn all(&self) -> std::ops::Range<Permutation> {
        0..self.order() as Permutation
    }

    /// An id that is no actor's stays.
    #[inline]
    pub fn actor(&self, actor: usize, by: Permutation) -> usize {
        *self.maps[usize::from(by)].get(actor).unwrap_or(&actor)
    }

    #[inline]
    pub fn inverse(&self, of: Permutation) -> Permutation {
        self.inverses[usize::from(of)]
    }

    /// First `inner`, and then `outer`.
    #[inline]
    pub fn product(&self, outer: Permutation, inner: Permutation) -> Permutation {
        self.products[usize::from(outer) * self.order() + usize::from(inner)]
    }

    pub fn is_sampled(&self) -> bool {
        self.order() > FULLY_CHECKED_MAX
    }

    /// The permutations under which a value with this hash is checked.
    pub fn checked(&self, hash: u64) -> impl Iterator<Item = Permutation> + use<> {
        let others = self.order() as u64 - 1;
        let (count, stride) = match self.is_sampled() {
            true => (SAMPLED as u64, hash >> 40),
            false => (others, 1),
        };
        (0..count).map(move |at| (1 + (hash % others + at * stride) % others) as Permutation)
    }

    pub fn refute(&self, why: impl FnOnce() -> String) {
        self.fault.get_or_init(why);
    }
}

/// Permutes the values behind ids.
pub trait Permuter {
    fn group(&self) -> &Arc<Group>;
    fn image(&mut self, part: Part, id: Id, by: Permutation) -> Id;
    /// It depends only on the value, whereas an id depends on the timing of threads.
    fn hash(&self, part: Part, id: Id) -> u64;

    /// All images of a value. Checks that two renamings in a row equal that by their product.
    fn orbit(&mut self, part: Part, id: Id) -> Vec<Id> {
        let group = Arc::clone(self.group());
        let images = Vec::from_iter(group.all().map(|by| self.image(part, id, by)));
        for inner in group.checked(self.hash(part, id)) {
            for &outer in group.generators.iter().chain([&group.inverse(inner)]) {
                let twice = self.image(part, images[usize::from(inner)], outer);
                if twice != images[usize::from(group.product(outer, inner))] {
                    group.refute(|| "the renaming changes more than ids".to_owned());
                }
            }
        }
        images
    }
}

/// The images of the local states and the histories that one search has learned.
pub struct Orbits {
    pub group: Arc<Group>,
    /// By [`Part`] and id: the position of its orbit, and its permutation from the orbit's first value.
    places: [Vec<Option<(u32, Permutation)>>; 2],
    /// Each with its hash.
    images: Vec<(Id, u64)>,
}

impl Orbits {
    pub fn new(group: &Arc<Group>) -> Self {
        Self {
            group: Arc::clone(group),
            places: Default::default(),
            images: Vec::new(),
        }
    }

    /// Returns the images of a value, unless they were known.
    pub fn learn(&mut self, code: &mut dyn Permuter, part: Part, id: Id) -> Vec<Id> {
        let (places, first) = (&mut self.places[part as usize], self.images.len() as u32);
        if id == NONE || places.get(id as usize).is_some_and(Option::is_some) {
            return Vec::new();
        }
        if self.group.order() == 1 {
            return vec![id];
        }
        let images = code.orbit(part, id);
        for (by, &image) in self.group.all().zip(&images) {
            places.resize(places.len().max(image as usize + 1), None);
            places[image as usize].get_or_insert((first, by));
            self.images.push((image, code.hash(part, image)));
        }
        images
    }

    #[inline]
    pub fn image(&self, part: Part, id: Id, by: Permutation) -> (Id, u64) {
        if id == NONE {
            return (NONE, 0);
        }
        let (first, own) = self.places[part as usize][id as usize].expect("it was learned");
        self.images[first as usize + usize::from(self.group.product(by, own))]
    }

    pub fn permuted(&self, tuple: &[Id], by: Permutation) -> Tuple {
        let mut image = Tuple::from_slice(tuple);
        if by != IDENTITY {
            image[HISTORY] = self.image(Part::History, tuple[HISTORY], by).0;
            for (actor, local) in tuple[LOCALS..].iter().enumerate() {
                image[LOCALS + self.group.actor(actor, by)] = self.image(Part::Local, *local, by).0;
            }
        }
        image
    }

    /// The permutations that make a tuple least, if the actors in `down` differ from the others.
    pub fn smallest(&self, tuple: &[Id], down: &[usize]) -> Smallest {
        if self.group.order() == 1 {
            return smallvec![IDENTITY];
        }
        let (group, mut smallest) = (&*self.group, Smallest::from_iter(self.group.all()));
        let actors = tuple.len() - LOCALS;
        for place in 0..=actors {
            let rank = |by: Permutation| match group.actor(place, group.inverse(by)) {
                _ if place == actors => (false, self.image(Part::History, tuple[HISTORY], by).1),
                actor => (
                    down.contains(&actor),
                    self.image(Part::Local, tuple[LOCALS + actor], by).1,
                ),
            };
            let (mut least, mut count) = ((true, u64::MAX), 0);
            for at in 0..smallest.len() {
                let (by, own) = (smallest[at], rank(smallest[at]));
                if own < least {
                    (least, count) = (own, 0);
                }
                if own == least {
                    (smallest[count], count) = (by, count + 1);
                }
            }
            smallest.truncate(count);
            if count == 1 {
                break;
            }
        }
        smallest
    }
}
