//! Groups actor states by their *key*: the part of a state that can affect later rounds (terms or
//! ballots). Values of the history variable are grouped in the same way. The user defines the keys
//! in `RoundHints`.

use std::sync::Arc;

use foldhash::{HashMap, HashSet};
use itertools::Itertools;

use crate::search::actors::erased::RoundHints;
use crate::search::actors::ids::network::{HISTORY, NONE};
use crate::search::actors::ids::table::{Id, Mirror};
use crate::search::actors::ids::{Cache, Part, Tuple, at, locals};
use crate::search::actors::model::scopes::Round;
use crate::search::erased::ErasedState;

/// Caches the round (term or ballot) and the key of each state. The *key* is the part of the state
/// that can affect later rounds. The user's `RoundHints` functions compute both.
///
/// Each thread has its own clone of this cache, but a key has the same id in all clones.
#[derive(Clone)]
pub struct Keys {
    hints: RoundHints,
    /// The interned keys. The key of a local state is paired with the actor's index. The history
    /// variable belongs to no actor, so its keys are paired with `None`.
    values: Mirror<(Option<usize>, ErasedState)>,
    keys: [Vec<Option<Id>>; 2],
    rounds: Vec<Option<Round>>,
}

pub fn map_tuple(tuple: &[Id], mut convert: impl FnMut(Part, Id) -> Id) -> Tuple {
    let mut result = Tuple::from(&[convert(Part::History, tuple[HISTORY]), NONE]);
    result.extend(locals(tuple).iter().map(|it| convert(Part::Local, *it)));
    result
}

impl Keys {
    pub fn new(hints: RoundHints) -> Self {
        Self {
            hints,
            values: Mirror::of(&Arc::default()),
            keys: Default::default(),
            rounds: Vec::new(),
        }
    }

    pub fn round(&mut self, cache: &mut Cache, local: Id) -> Round {
        if let Some(known) = *at(&mut self.rounds, local) {
            return known;
        }
        let round = (self.hints.round)(cache.model.state(local));
        self.permutations_keep_rounds(cache, local, round);
        *at(&mut self.rounds, local) = Some(round);
        round
    }

    fn permutations_keep_rounds(&self, cache: &mut Cache, local: Id, round: Round) {
        for image in cache.images(Part::Local, local).into_iter().skip(1) {
            if (self.hints.round)(cache.model.state(image)) != round {
                let why = "a state and its image are in different rounds";
                cache.group.refute(|| why.to_owned());
            }
        }
    }

    /// Returns the key of a local state or history: the part that later rounds can observe.
    ///
    /// The search also groups values with equal keys into sets. If `id` identifies such a set, the
    /// result is the key that its members share.
    pub fn key(&mut self, cache: &Cache, part: Part, id: Id) -> Id {
        let (id, model) = (cache.first_member(id), &cache.model);
        *at(&mut self.keys[part as usize], id).get_or_insert_with(|| {
            self.values.intern(match part {
                Part::Local => (Some(model.actor(id)), (self.hints.key)(model.state(id))),
                _ => (None, (self.hints.history_key)(model.history(id))),
            })
        })
    }

    pub fn of_tuple(&mut self, cache: &Cache, tuple: &[Id]) -> Tuple {
        map_tuple(tuple, |part, id| self.key(cache, part, id))
    }

    pub fn describe(&mut self, cache: &Cache, part: Part, id: Id) -> String {
        let key = self.key(cache, part, id);
        format!("{:?}", self.values.get(key).1)
    }

    /// Partitions `values` into sets whose members have equal keys, and interns each set in
    /// `cache`. Returns the ids of the sets, in the order in which their keys first occur.
    pub fn split(&mut self, cache: &mut Cache, part: Part, values: &[Id]) -> Vec<Id> {
        let keys = values
            .iter()
            .map(|it| self.key(cache, part, *it))
            .collect_vec();
        let mut groups = keys.iter().zip(values.iter().copied()).into_group_map();
        keys.iter()
            .filter_map(|key| Some(cache.set(part, groups.remove(key)?)))
            .collect()
    }

    /// Maps each key to the interned set of those `values` that have the key. `values` must be
    /// closed under permutations of the actors.
    pub fn members(&mut self, cache: &mut Cache, part: Part, values: &[Id]) -> HashMap<Id, Id> {
        let sets = HashSet::from_iter(self.split(cache, part, values));
        permutations_keep_keys(cache, part, &sets);
        sets.into_iter()
            .map(|set| (self.key(cache, part, set), set))
            .collect()
    }
}

/// Only one start of each orbit is searched, so the image of a key's members must be another key's.
fn permutations_keep_keys(cache: &mut Cache, part: Part, sets: &HashSet<Id>) {
    let group = Arc::clone(&cache.group);
    for (set, by) in sets.iter().cartesian_product(&group.generators) {
        if !sets.contains(&cache.image(part, *set, by.number)) {
            group.refute(|| "states with equal keys have images with different keys".to_owned());
        }
    }
}
