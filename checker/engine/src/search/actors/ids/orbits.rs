//! Permutes the actor ids in interned values.
//!
//! The *orbit* of a value, such as a message or an actor's state, is the set of its images under
//! all permutations. The model's renaming is called once for each member and each generator of the
//! group, so the cost follows the size of the orbit. All other images are looked up.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use foldhash::HashMap;
use itertools::Itertools;

use super::group::{Group, IDENTITY, Permutation, Swaps};
use super::network::{HISTORY, LOCALS, NONE};
use super::sets::SET;
use super::table::Id;
use super::terms::{Input, Part, Record, Tuple, locals};
use super::{Cache, at};
use crate::search::distinct::lock;
use crate::search::short::Short;

/// An orbit, as all threads share it.
struct Orbit {
    members: Vec<Id>,
    /// For each member, a permutation that maps the first member to it.
    from_first: Vec<Permutation>,
    /// `swapped[m * swaps + s]` is the index in `members` of member `m`'s image under swap `s`.
    swapped: Vec<u32>,
}

/// The orbit of each value that some thread has met.
type SharedOrbits = HashMap<(Part, Id), Arc<Orbit>>;

#[derive(Clone, Copy)]
struct Member {
    id: Id,
    hash: u64,
    /// The swaps that leave the value unchanged.
    fixed_by: Swaps,
    /// Maps the orbit's first member to this one.
    from_first: Permutation,
    /// The orbit's first index in `Orbits::members`, and its size.
    first: u32,
    size: u32,
}

/// One thread's cache of orbits.
#[derive(Default)]
pub struct Orbits {
    /// The index in `members` of each value, with a separate vector for each kind of value.
    places: [Vec<Option<u32>>; 8],
    /// All orbits, concatenated.
    members: Vec<Member>,
    /// Like [`Orbit::swapped`], for `members`.
    swapped: Vec<u32>,
    /// The cached results of `Group::representatives`.
    representatives: HashMap<Swaps, Arc<[Permutation]>>,
    shared: Arc<Mutex<SharedOrbits>>,
}

#[inline]
fn table(part: Part, id: Id) -> usize {
    2 * part as usize + usize::from(id >= SET)
}

impl Orbits {
    pub fn fork(&self) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            ..Self::default()
        }
    }
}

/// Derives [`Orbit::swapped`] from `generated`, which has the same form for the generators. Returns
/// `None` unless the generators act on the orbit as they do on the actors.
///
/// The symmetric group is defined by two relations: a swap undoes itself, and renaming a swap's
/// actors gives the swap of their images. It is therefore enough to check these, and that each
/// generator is the product of its swaps.
fn swapped(group: &Group, members: usize, generated: &[u32]) -> Option<Vec<u32>> {
    let (generators, swaps) = (group.generators.len(), group.swaps.len());
    let by_generator = |member: usize, index| generated[member * generators + index] as usize;
    let mut table = vec![None; members * swaps];
    for (index, swap) in group.swaps.iter().enumerate() {
        let own = group
            .generators
            .iter()
            .position(|it| it.number == swap.number);
        for member in 0..members {
            let image = match own {
                Some(generator) => by_generator(member, generator),
                None => table[member * swaps + index]?,
            };
            if *table[member * swaps + index].get_or_insert(image) != image {
                return None;
            }
            for (generator, renamed) in group.renamed_swaps[index].iter().enumerate() {
                let [from, to] = [member, image].map(|it| by_generator(it, generator));
                if *table[from * swaps + renamed].get_or_insert(to) != to {
                    return None;
                }
            }
        }
    }
    let table: Vec<u32> = table
        .into_iter()
        .map(|it| Some(it? as u32))
        .collect::<Option<_>>()?;
    let by_swap = |member: usize, index: usize| table[member * swaps + index] as usize;
    for member in 0..members {
        if (0..swaps).any(|index| by_swap(by_swap(member, index), index) != member) {
            return None;
        }
        for (index, generator) in group.generators.iter().enumerate() {
            let factors = group.factors(generator.number).iter();
            let image = factors.fold(member, |image, factor| by_swap(image, (*factor).into()));
            if image != by_generator(member, index) {
                return None;
            }
        }
    }
    Some(table)
}

impl Cache {
    /// Computes a value's orbit, or returns `None` if permuting actor ids is not a group action.
    fn generate_orbit(&mut self, part: Part, id: Id) -> Option<Orbit> {
        let group = Arc::clone(&self.group);
        let (mut members, mut indexes) = (vec![id], HashMap::from_iter([(id, 0)]));
        let (mut from_first, mut generated, mut next) = (vec![IDENTITY], Vec::new(), 0);
        while let Some(&member) = members.get(next) {
            for (generator, by) in group
                .generators
                .iter()
                .zip(group.successors(from_first[next]))
            {
                let image = self.renamed(part, member, generator);
                generated.push(*indexes.entry(image).or_insert_with(|| {
                    members.push(image);
                    from_first.push(*by);
                    members.len() as u32 - 1
                }));
            }
            if members.len() > group.order() {
                return None;
            }
            next += 1;
        }
        let swapped = swapped(&group, members.len(), &generated)?;
        Some(Orbit {
            members,
            from_first,
            swapped,
        })
    }

    fn shared_orbit(&mut self, part: Part, id: Id) -> Arc<Orbit> {
        let alone = |group: &Group| Orbit {
            members: vec![id],
            from_first: vec![IDENTITY],
            swapped: vec![0; group.swaps.len()],
        };
        if self.group.order() == 1 {
            return Arc::new(alone(&self.group));
        }
        let known = lock(&self.orbits.shared).get(&(part, id)).cloned();
        if let Some(orbit) = known {
            self.update();
            return orbit;
        }
        let orbit = Arc::new(self.generate_orbit(part, id).unwrap_or_else(|| {
            let why = "the renaming changes more than ids";
            self.group.refute(|| why.to_owned());
            alone(&self.group)
        }));
        let entries = orbit.members.iter().map(|it| ((part, *it), orbit.clone()));
        lock(&self.orbits.shared).extend(entries);
        orbit
    }

    #[cold]
    fn learn_place(&mut self, part: Part, id: Id) -> u32 {
        let orbit = self.shared_orbit(part, id);
        let (first, swaps) = (self.orbits.members.len() as u32, self.group.swaps.len());
        for (index, &member) in orbit.members.iter().enumerate() {
            let images = &orbit.swapped[index * swaps..][..swaps];
            let is_fixed = |swap: usize, _| images[swap] as usize == index;
            self.orbits.members.push(Member {
                id: member,
                hash: self.hash(part, member),
                fixed_by: self.group.filter(self.group.all_swaps(), is_fixed),
                from_first: orbit.from_first[index],
                first,
                size: orbit.members.len() as u32,
            });
            let images = images.iter().map(|image| first + image);
            self.orbits.swapped.extend(images);
            at(&mut self.orbits.places[table(part, id)], member & !SET)
                .get_or_insert(first + index as u32);
        }
        self.place(part, id) as u32
    }

    #[inline]
    fn place(&mut self, part: Part, id: Id) -> usize {
        let known = self.orbits.places[table(part, id)].get((id & !SET) as usize);
        match known {
            Some(Some(place)) => *place as usize,
            _ => self.learn_place(part, id) as usize,
        }
    }

    /// Identifies a value's orbit within this cache. [`Self::orbit_member`] accepts each number in
    /// the range.
    #[inline]
    pub fn orbit(&mut self, part: Part, id: Id) -> Range<u32> {
        let place = self.place(part, id);
        let Member { first, size, .. } = self.orbits.members[place];
        first..first + size
    }

    /// A permutation that maps a value to the first member of its orbit.
    pub(super) fn leading_to_first(&mut self, part: Part, id: Id) -> Permutation {
        let place = self.place(part, id);
        self.group.inverse(self.orbits.members[place].from_first)
    }

    /// The order of an orbit's members depends on thread timing.
    pub(super) fn orbit_member(&self, place: u32) -> Id {
        self.orbits.members[place as usize].id
    }

    #[inline]
    pub(super) fn hashed_image(&mut self, part: Part, id: Id, by: Permutation) -> (Id, u64) {
        if id == NONE {
            return (NONE, 0);
        }
        let (mut place, swaps) = (self.place(part, id), self.group.swaps.len());
        for &swap in self.group.factors(by) {
            place = self.orbits.swapped[place * swaps + usize::from(swap)] as usize;
        }
        let Member { id, hash, .. } = self.orbits.members[place];
        (id, hash)
    }

    #[inline]
    pub fn image(&mut self, part: Part, id: Id, by: Permutation) -> Id {
        match by {
            IDENTITY => id,
            _ => self.hashed_image(part, id, by).0,
        }
    }

    pub fn input_image(&mut self, input: Input, by: Permutation) -> Input {
        match input {
            Input::Deliver(id) => Input::Deliver(self.image(Part::Envelope, id, by)),
            Input::Timeout(id) => Input::Timeout(self.image(Part::Action, id, by)),
            Input::Choose(id) => Input::Choose(self.image(Part::Action, id, by)),
            Input::Restart | Input::Crash => input,
        }
    }

    #[inline]
    pub fn tuple_image(&mut self, tuple: &[Id], by: Permutation) -> Tuple {
        let mut image = Tuple::from(tuple);
        if by != IDENTITY {
            image[HISTORY] = self.image(Part::History, tuple[HISTORY], by);
            for (actor, local) in locals(tuple).iter().enumerate() {
                image[LOCALS + self.group.actor(actor, by)] = self.image(Part::Local, *local, by);
            }
        }
        image
    }

    /// The permutations that give every image of something that `fixed_by` leave unchanged. The
    /// first is the identity. Most repetitions of an image are left out, but not all.
    pub fn permutations(&mut self, fixed_by: Swaps) -> Arc<[Permutation]> {
        let known = self.orbits.representatives.entry(fixed_by);
        Arc::clone(known.or_insert_with(|| self.group.representatives(fixed_by).into()))
    }

    /// Every image of a value, beginning with the value itself. Some may be repeated.
    pub fn images(&mut self, part: Part, id: Id) -> Vec<Id> {
        let fixed_by = self.fixing(part, id);
        let permutations = self.permutations(fixed_by);
        let images = permutations.iter().map(|by| self.image(part, id, *by));
        images.collect()
    }

    /// Every image of a tuple, beginning with the tuple itself. Some may be repeated.
    pub fn tuple_images(&mut self, tuple: &[Id]) -> Vec<Tuple> {
        let fixed_by = self.fixing_tuple(tuple, &[]);
        let permutations = self.permutations(fixed_by);
        let images = permutations.iter().map(|by| self.tuple_image(tuple, *by));
        images.collect()
    }

    /// The swaps that leave a value unchanged.
    #[inline]
    pub fn fixing(&mut self, part: Part, id: Id) -> Swaps {
        if id == NONE {
            return self.group.all_swaps();
        }
        let place = self.place(part, id);
        self.orbits.members[place].fixed_by
    }

    /// The swaps that leave both a local state and its input unchanged.
    pub fn fixing_step(&mut self, local: Id, input: Input) -> Swaps {
        let of_input = match input {
            Input::Deliver(id) => self.fixing(Part::Envelope, id),
            Input::Timeout(id) | Input::Choose(id) => self.fixing(Part::Action, id),
            Input::Restart | Input::Crash => self.group.all_swaps(),
        };
        of_input & self.fixing(Part::Local, local)
    }

    /// The swaps that leave each of `records` unchanged.
    pub fn fixing_records(&mut self, records: &[Record]) -> Swaps {
        let mut swaps = self.group.all_swaps();
        for record in records {
            swaps &= self.fixing(Part::Envelope, record.envelope);
        }
        swaps
    }

    /// The swaps that leave both a tuple and the set of actors `down` unchanged.
    #[inline]
    pub fn fixing_tuple(&mut self, tuple: &[Id], down: &[usize]) -> Swaps {
        let (mut swaps, locals) = (self.fixing(Part::History, tuple[HISTORY]), locals(tuple));
        for index in 0..self.group.swaps.len() {
            let (swap, bit) = (self.group.swaps[index], 1 << index);
            let [one, other] = swap.actors;
            let is_fixed = swaps & bit != 0
                && self.image(Part::Local, locals[one], swap.number) == locals[other]
                && down.contains(&one) == down.contains(&other)
                && (0..locals.len())
                    .filter(|actor| !swap.actors.contains(actor))
                    .all(|actor| self.fixing(Part::Local, locals[actor]) & bit != 0);
            if !is_fixed {
                swaps &= !bit;
            }
        }
        swaps
    }

    /// The swaps among `swaps` that leave a multiset of envelopes unchanged.
    pub fn fixing_envelopes(&mut self, swaps: Swaps, envelopes: &[Id]) -> Swaps {
        if swaps == 0 {
            return 0;
        }
        let group = Arc::clone(&self.group);
        let own = envelopes.iter().copied().sorted_short().collect_vec();
        group.filter(swaps, |_, swap| {
            let image = |envelope: &Id| self.image(Part::Envelope, *envelope, swap.number);
            own.iter().map(image).sorted_short().eq(own.iter().copied())
        })
    }
}
