//! Interns sets of actor states, and sets of values of Stateright's `history` variable.
//!
//! A system state normally holds one id for each actor's state, and one for the history. The
//! `rounds` module replaces such ids with ids of sets, to represent many system states at once.

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use foldhash::HashMap;
use foldhash::quality::FixedState;
use itertools::{Itertools, iproduct};

use super::group::Generator;
use super::lists::Lists;
use super::network::HISTORY;
use super::table::{Id, Mirror};
use super::{Cache, Part, Tuple, locals};
use crate::search::component_search::Mask;

/// An `Id` with this bit refers to a set of values instead of a single value.
pub const SET: Id = 1 << 31;

#[derive(PartialEq)]
struct Set {
    part: Part,
    hash: u64,
    members: Arc<[Id]>,
}

impl Hash for Set {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}

pub struct Sets {
    table: Mirror<Set>,
    /// Two actor states are equivalent if no property can distinguish them. For each interned set
    /// of actor states, this map caches the equivalence classes of the set's members. The key is
    /// the set's id, and the value is an index into `classes`.
    lists: HashMap<Id, u32>,
    classes: Lists,
    /// This map and the next two cache partial results of `witnessed_by_members`.
    histories: HashMap<Id, Mask>,
    actors: HashMap<(u32, Id), Mask>,
    pairs: HashMap<(u32, u32), Mask>,
}

impl Sets {
    pub fn new(shared: Option<&Self>) -> Self {
        Self {
            table: shared.map_or_else(|| Mirror::of(&Arc::default()), |it| it.table.clone()),
            lists: HashMap::default(),
            classes: Lists::default(),
            histories: HashMap::default(),
            actors: HashMap::default(),
            pairs: HashMap::default(),
        }
    }
}

impl Cache {
    /// Makes the values and sets that other threads have interned visible to this thread.
    pub fn update(&mut self) {
        self.sets.table.update();
        self.model.update();
    }

    pub fn set(&mut self, part: Part, members: impl IntoIterator<Item = Id>) -> Id {
        let hashed = members
            .into_iter()
            .map(|it| (self.model.hash(part, it), it));
        let (hashes, members): (Vec<u64>, Vec<Id>) = hashed.sorted_unstable().dedup().unzip();
        let (hash, members) = (FixedState::default().hash_one(hashes), members.into());
        SET | self.sets.table.intern(Set {
            part,
            hash,
            members,
        })
    }

    pub fn members(&self, id: Id) -> Arc<[Id]> {
        match id.checked_sub(SET) {
            Some(set) => Arc::clone(&self.sets.table.get(set).members),
            None => Arc::new([id]),
        }
    }

    pub fn first_member(&self, id: Id) -> Id {
        id.checked_sub(SET)
            .map_or(id, |set| self.sets.table.get(set).members[0])
    }

    pub(super) fn hash(&self, part: Part, id: Id) -> u64 {
        match id.checked_sub(SET) {
            Some(set) => self.sets.table.get(set).hash,
            None => self.model.hash(part, id),
        }
    }

    pub(super) fn renamed(&mut self, part: Part, id: Id, by: &Generator) -> Id {
        if id < SET {
            return self.model.renamed(part, id, by);
        }
        let images = self
            .members(id)
            .iter()
            .map(|it| self.image(part, *it, by.number))
            .collect_vec();
        self.set(part, images)
    }

    fn class_list(&mut self, id: Id) -> u32 {
        self.sets.lists.get(&id).copied().unwrap_or_else(|| {
            let classes = self
                .members(id)
                .iter()
                .map(|it| self.class(*it))
                .sorted()
                .dedup()
                .collect_vec();
            *self
                .sets
                .lists
                .entry(id)
                .or_insert(self.sets.classes.intern(&classes))
        })
    }

    /// Evaluates the properties on many states at once. `tuple` holds a set of histories and, for
    /// each actor, a set of local states. It stands for every state that takes one member from each
    /// set.
    ///
    /// Returns the properties for which one of those states is an example or a counterexample.
    /// Conditions that read all actors at once are skipped.
    pub fn witnessed_by_members(&mut self, tuple: &[Id]) -> Mask {
        let (history, lists) = (
            tuple[HISTORY],
            Tuple::from_iter(locals(tuple).iter().map(|it| self.class_list(*it))),
        );
        let classes = |cache: &Self, list| Tuple::from(cache.sets.classes.get(list));
        let mut witnessed = self
            .sets
            .histories
            .get(&history)
            .copied()
            .unwrap_or_else(|| {
                let witnessed = self
                    .members(history)
                    .iter()
                    .fold(0, |all, it| all | self.witnessed_by_history(*it));
                *self.sets.histories.entry(history).or_insert(witnessed)
            });
        for (at, &one) in lists.iter().enumerate() {
            witnessed |= self
                .sets
                .actors
                .get(&(one, history))
                .copied()
                .unwrap_or_else(|| {
                    let choices = iproduct!(classes(self, one), self.members(history).to_vec());
                    let witnessed = choices.fold(0, |all, it| all | self.evaluate_actor(it));
                    *self.sets.actors.entry((one, history)).or_insert(witnessed)
                });
            for &other in &lists[..at] {
                witnessed |= self
                    .sets
                    .pairs
                    .get(&(one, other))
                    .copied()
                    .unwrap_or_else(|| {
                        let choices = iproduct!(classes(self, one), classes(self, other));
                        let witnessed =
                            choices.fold(0, |all, it| all | self.witnessed_by_pair(it.0, it.1));
                        *self.sets.pairs.entry((one, other)).or_insert(witnessed)
                    });
            }
        }
        for at in 0..self.views.of_all.len() {
            let (clause, property) = self.views.of_all[at];
            let may_satisfy = |list: &u32| {
                classes(self, *list)
                    .iter()
                    .any(|it| self.satisfied((*it, clause)) != 0)
            };
            witnessed |= property * Mask::from(lists.iter().all(may_satisfy));
        }
        witnessed
    }
}
