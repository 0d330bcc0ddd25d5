//! Represents the model's values as ids.
//!
//! Millions of states share a few thousand local states, envelopes and histories. Values that are
//! equal under `==` get the same id.
//!
//! The searches call the model only through a [`Cache`], which hides the model's types behind ids.
//! The search code is therefore not generic, and is compiled once for all models.

use std::sync::{Arc, Mutex};

use foldhash::{HashMap, HashSet};

use super::model::Mark;
use crate::search::component_search::Mask;
use crate::search::distinct::lock;

pub mod ages;
mod canonical;
mod classes;
pub mod group;
mod id_model;
pub mod lists;
pub mod network;
pub mod obsolete;
mod orbits;
pub mod parts;
mod properties;
pub mod sets;
mod symmetry;
pub mod table;
mod terms;
pub mod typed;

use ages::AgeTable;
pub use canonical::Canonical;
use group::Group;
pub use id_model::IdModel;
use orbits::Orbits;
pub use properties::Properties;
use properties::Views;
use sets::Sets;
use symmetry::Comparisons;
use table::Id;
pub use terms::{Event, Goals, Input, Outcome, Part, Record, Tuple, locals};

#[derive(Default)]
struct Steps {
    /// Caches the results of `Cache::step`.
    known: HashMap<(Id, Input), Option<Arc<Outcome>>>,
    /// Interns the outcomes, because many steps have equal ones.
    outcomes: HashSet<Arc<Outcome>>,
}

#[inline]
pub fn at<T: Default>(list: &mut Vec<T>, index: u32) -> &mut T {
    if list.len() <= index as usize {
        list.resize_with(index as usize + 1, T::default);
    }
    &mut list[index as usize]
}

/// One thread's cache of calls to the model. On a miss, the cache also repeats the call with
/// permuted actor ids, to check that the model has the symmetry that the user declared.
pub struct Cache {
    pub model: IdModel,
    pub group: Arc<Group>,
    pub properties: Arc<Properties>,
    /// The cached results of `Self::step`. All threads share them.
    steps: Arc<Mutex<Steps>>,
    records: HashMap<(Id, Record), Id>,
    /// Stands for the arguments of `Self::recorded` whose images are checked. All threads share it.
    compared_records: Arc<Mutex<HashSet<(Id, Record)>>>,
    orbits: Orbits,
    comparisons: Comparisons,
    /// The timeouts that `Self::note` has already recorded, each with what happened to it, such as
    /// taken or postponed.
    noted: HashSet<(Mark, Input)>,
    views: Views,
    sets: Sets,
    pub ages: AgeTable,
}

impl Cache {
    pub fn new(model: IdModel, group: Group, properties: Properties) -> Self {
        Self {
            model,
            group: Arc::new(group),
            views: Views::new(&properties, Mask::MAX),
            properties: Arc::new(properties),
            steps: Arc::default(),
            compared_records: Arc::default(),
            records: HashMap::default(),
            orbits: Orbits::default(),
            comparisons: Comparisons::default(),
            noted: HashSet::default(),
            sets: Sets::new(None),
            ages: AgeTable::default(),
        }
    }

    /// Returns a cache for another thread. Both caches share the interned values. When the new
    /// cache checks a state, it evaluates only the properties in `wanted`.
    pub fn fork(&self, wanted: Mask) -> Self {
        Self {
            model: self.model.fork(),
            group: Arc::clone(&self.group),
            properties: Arc::clone(&self.properties),
            steps: Arc::clone(&self.steps),
            compared_records: Arc::clone(&self.compared_records),
            records: HashMap::default(),
            orbits: self.orbits.fork(),
            comparisons: Comparisons::default(),
            noted: HashSet::default(),
            sets: Sets::new(Some(&self.sets)),
            ages: AgeTable::default(),
            views: Views::new(&self.properties, wanted),
        }
    }

    /// Applies `input` to the actor state `local`. `None` if the model has no such transition.
    pub fn step(&mut self, local: Id, input: Input) -> Option<Arc<Outcome>> {
        let known = lock(&self.steps).known.get(&(local, input)).cloned();
        if let Some(known) = known {
            return known.inspect(|_| self.model.update());
        }
        let images = self.compared_steps(local, input);
        let own = images[0].1.clone();
        let Steps { known, outcomes } = &mut *lock(&self.steps);
        let mut shared = |it: Arc<Outcome>| {
            outcomes.get(&it).cloned().unwrap_or_else(|| {
                outcomes.insert(Arc::clone(&it));
                it
            })
        };
        known.extend(
            images
                .into_iter()
                .map(|(key, outcome)| (key, outcome.map(&mut shared))),
        );
        own
    }

    pub fn recorded(&mut self, history: Id, record: Record) -> Id {
        if let Some(known) = self.records.get(&(history, record)) {
            return *known;
        }
        let next = self.model.recorded(history, record);
        if self.group.order() > 1 {
            self.compare_records(history, record, next);
        }
        self.records.insert((history, record), next);
        next
    }

    pub fn is_panic(&self, outcome: &Outcome) -> bool {
        outcome.violated & self.properties.panic != 0
    }

    /// Returns the value of the model's history variable after one step. In that step, an actor in
    /// the state `local` handles `input`, with this `outcome`.
    pub fn history_after(
        &mut self,
        history: Id,
        (local, input): (Id, Input),
        outcome: &Outcome,
    ) -> Id {
        if self.is_panic(outcome) {
            return history;
        }
        let (sent, mut has_changed) = (&outcome.sent[..], false);
        let next = Record::all(input, sent).fold(history, |before, record| {
            let after = self.recorded(before, record);
            has_changed |= after != before;
            after
        });
        if has_changed && sent.len() > 1 {
            self.compare_orders_of_records(history, (local, input), sent, next);
        }
        next
    }

    /// Records whether a step was taken, disabled, postponed and so on, so that this can be
    /// reported to the user.
    pub fn note(&mut self, mark: Mark, (actor, input): Event) {
        // A timer may contain an actor id, as in `Resend(1)`. With symmetry reduction, the search
        // may fire `Resend(1)` but never the symmetric `Resend(2)`. Both can fire in the model, so
        // record the timeout under every permutation of interchangeable actors.
        let Input::Timeout(timeout) = input else {
            return self.model.note(mark, (actor, input));
        };
        if self.noted.insert((mark, input)) {
            for image in self.images(Part::Action, timeout) {
                self.model.note(mark, (actor, Input::Timeout(image)));
            }
        }
    }
}
