//! Evaluates properties on interned states.
//!
//! A property may be split into predicates that each read a small part of the state, such as one
//! actor's log. Many states have that part in common, so this module evaluates each predicate once
//! per distinct input, and caches the result.

use std::sync::Arc;

use foldhash::HashMap;
use itertools::Itertools;

use super::group::{IDENTITY, Permutation};
use super::lists::Lists;
use super::network::HISTORY;
use super::table::{Id, Mirror};
use super::terms::{Goals, Outcome, Part, Tuple, locals};
use super::{Cache, at};
use crate::search::actors::model::scopes::Clause;
use crate::search::erased::ErasedState;
use crate::search::synchronous::{Mask, each};

/// The type-erased properties of a check.
#[derive(Clone)]
pub struct Properties {
    pub names: Vec<&'static str>,
    pub liveness: Vec<&'static str>,
    /// A property may be split into predicates (`Clause`s) that each read a small part of a state.
    /// This list pairs each predicate with a one-bit mask that identifies its property.
    pub clauses: Vec<(Mask, Clause)>,
    /// The state properties that must be evaluated on the whole state, because they do not declare
    /// which parts they read.
    pub unscoped: Mask,
}

/// Identifies an equivalence class of actor states. A property may declare that it reads only part
/// of an actor's state, such as the log. Two actor states are equivalent if they agree on all such
/// parts, under every permutation of the actors.
type Class = u32;

pub struct Views {
    of_actors: Vec<(Mask, Clause)>,
    of_history: Vec<(Mask, Clause)>,
    /// The predicates of the form "every actor satisfies P". Each pair holds the predicate's index
    /// in `of_actors`, and a one-bit mask that says which property the predicate belongs to.
    pub(super) of_all: Vec<(usize, Mask)>,
    values: Mirror<Vec<ErasedState>>,
    /// Caches two ids for each actor state, and is indexed by the state's id.
    ///
    /// The first id points into `values`, at the parts of the state that the properties read. The
    /// second id is the state's equivalence class: states that the properties cannot tell apart
    /// have the same class.
    of_locals: Vec<[Option<Id>; 2]>,
    /// Actor states that the properties cannot tell apart form a `Class`. For each class, this
    /// table stores the data that the properties read, as ids in `values`.
    ///
    /// The data may mention actor ids, which symmetry reduction permutes. The table therefore has
    /// one version of the data for each permutation.
    classes: Lists,
    /// Caches the properties for which each history is an example or a counterexample. The next
    /// three fields cache the same for one actor, for a pair of actors, and for all actors
    /// together.
    histories: Vec<Option<Mask>>,
    actors: HashMap<(Class, Id), Mask>,
    pairs: HashMap<(Class, Class), Mask>,
    joint: HashMap<(Tuple, Id), Mask>,
    /// Caches the results of `Cache::satisfied`.
    satisfied: HashMap<(Class, usize), Mask>,
}

impl Views {
    pub fn new(properties: &Properties, wanted: Mask) -> Self {
        let clauses = properties.clauses.iter().filter(|it| it.0 & wanted != 0);
        let of_states = clauses
            .filter(|it| !matches!(it.1, Clause::Step(_)))
            .cloned();
        let (of_history, of_actors): (Vec<_>, Vec<_>) =
            of_states.partition(|it| matches!(it.1, Clause::History(_)));
        let of_all = of_actors
            .iter()
            .positions(|it| matches!(it.1, Clause::Every(_)));
        Self {
            of_all: of_all.map(|at| (at, of_actors[at].0)).collect(),
            of_actors,
            of_history,
            values: Mirror::of(&Arc::default()),
            of_locals: Vec::new(),
            classes: Lists::default(),
            histories: Vec::new(),
            actors: HashMap::default(),
            pairs: HashMap::default(),
            joint: HashMap::default(),
            satisfied: HashMap::default(),
        }
    }

    fn of(&self, class: Class, by: Permutation) -> &[ErasedState] {
        self.values.get(self.classes.get(class)[usize::from(by)])
    }
}

fn witnessed(clauses: &[(Mask, Clause)], is_witness: impl Fn(usize, &Clause) -> bool) -> Mask {
    let witnessed = clauses
        .iter()
        .enumerate()
        .filter(|(at, it)| is_witness(*at, &it.1));
    witnessed.fold(0, |all, (_, it)| all | it.0)
}

impl Cache {
    fn refute_properties(&self, differing: Mask, names: &[&str]) {
        if let Some(index) = each(differing).next() {
            self.group
                .refute(|| format!("'{}' prefers an actor", names[index]));
        }
    }

    /// Calls `evaluate` once for each permutation of the actor ids. Checks that all results are
    /// equal, because symmetry reduction is unsound otherwise.
    #[cold]
    fn invariantly(&mut self, evaluate: &dyn Fn(&mut Self, Permutation) -> Mask) -> Mask {
        let own = evaluate(self, IDENTITY);
        for by in self.group.others() {
            let theirs = evaluate(self, by);
            self.refute_properties(own ^ theirs, &self.properties.names);
        }
        own
    }

    #[inline]
    pub fn class(&mut self, local: Id) -> Class {
        at(&mut self.views.of_locals, local)[1].unwrap_or_else(|| self.learn_class(local))
    }

    #[cold]
    fn learn_class(&mut self, local: Id) -> Class {
        let images = self.group.all().map(|by| {
            let image = self.image(Part::Local, local, by);
            let Views {
                of_actors,
                values,
                of_locals,
                ..
            } = &mut self.views;
            let views = of_actors
                .iter()
                .filter_map(|it| it.1.view(self.model.state(image)));
            *at(of_locals, image)[0].get_or_insert_with(|| values.intern(views.collect()))
        });
        let images = images.collect_vec();
        *at(&mut self.views.of_locals, local)[1].insert(self.views.classes.intern(&images))
    }

    pub(super) fn witnessed_by_history(&mut self, history: Id) -> Mask {
        at(&mut self.views.histories, history).unwrap_or_else(|| {
            let witnessed = self.invariantly(&|cache, by| {
                let image = cache.image(Part::History, history, by);
                witnessed(&cache.views.of_history, |_, it| {
                    it.is_shown_by(&[], cache.model.history(image))
                })
            });
            *at(&mut self.views.histories, history).insert(witnessed)
        })
    }

    pub(super) fn evaluate_actor(&mut self, (class, history): (Class, Id)) -> Mask {
        self.invariantly(&|cache, by| {
            let image = cache.image(Part::History, history, by);
            let (views, history) = (cache.views.of(class, by), cache.model.history(image));
            witnessed(&cache.views.of_actors, |at, it| {
                matches!(it, Clause::Actor(_, is_witness)
                    if is_witness(views[at].as_any(), history))
            })
        })
    }

    fn witnessed_by_actor(&mut self, key: (Class, Id)) -> Mask {
        self.views.actors.get(&key).copied().unwrap_or_else(|| {
            let witnessed = self.evaluate_actor(key);
            *self.views.actors.entry(key).or_insert(witnessed)
        })
    }

    pub fn witnessed_by_pair(&mut self, one: Class, other: Class) -> Mask {
        let key = (one.min(other), one.max(other));
        self.views.pairs.get(&key).copied().unwrap_or_else(|| {
            let witnessed = self.invariantly(&|Self { views, .. }, by| {
                witnessed(&views.of_actors, |at, it| {
                    let [one, other] = [one, other].map(|it| views.of(it, by)[at].as_any());
                    matches!(it, Clause::Pair(_, is_witness)
                        if is_witness(one, other) || is_witness(other, one))
                })
            });
            *self.views.pairs.entry(key).or_insert(witnessed)
        })
    }

    fn witnessed_jointly(&mut self, tuple: &[Id]) -> Mask {
        let key = (
            Tuple::from_iter(locals(tuple).iter().map(|it| self.class(*it))),
            tuple[HISTORY],
        );
        self.views.joint.get(&key).copied().unwrap_or_else(|| {
            let witnessed = self.invariantly(&|cache, by| {
                let image = cache.tuple_image(tuple, by);
                let classes = Tuple::from_iter(locals(&image).iter().map(|it| cache.class(*it)));
                witnessed(&cache.views.of_actors, |at, clause| {
                    let Clause::Joint(_, is_witness) = clause else {
                        return false;
                    };
                    let view = |class: &Class| cache.views.of(*class, IDENTITY)[at].clone();
                    let views = classes.iter().map(view).collect_vec();
                    is_witness(&views, cache.model.history(image[HISTORY]))
                })
            });
            *self.views.joint.entry(key).or_insert(witnessed)
        })
    }

    pub(super) fn satisfied(&mut self, key @ (class, clause): (Class, usize)) -> Mask {
        self.views.satisfied.get(&key).copied().unwrap_or_else(|| {
            let witnessed = self.invariantly(&|Self { views, .. }, by| {
                witnessed(&views.of_actors, |at, _| {
                    at == clause && *views.of(class, by)[at].revealed()
                })
            });
            *self.views.satisfied.entry(key).or_insert(witnessed)
        })
    }

    /// Returns the properties for which the state `tuple` is an example or a counterexample.
    /// Considers only the properties that declare which parts of a state they read.
    ///
    /// `before` is the previous state, which has already been checked. Parts that are the same in
    /// both states may be skipped. Pass an empty `before` to check every part.
    pub fn witnessed_in_scopes(&mut self, before: &[Id], tuple: &[Id]) -> Mask {
        let (history, mut witnessed) = (tuple[HISTORY], 0);
        let is_new_history = before.get(HISTORY) != Some(&history);
        if is_new_history {
            witnessed |= self.witnessed_by_history(history);
        }
        if self.views.of_actors.is_empty() {
            return witnessed;
        }
        let mut has_changed = false;
        for (actor, &local) in locals(tuple).iter().enumerate() {
            if !is_new_history && locals(before)[actor] == local {
                continue;
            }
            let class = self.class(local);
            let is_new = before.is_empty() || self.class(locals(before)[actor]) != class;
            if is_new || is_new_history {
                has_changed = true;
                witnessed |= self.witnessed_by_actor((class, history));
            }
            for other in (0..locals(tuple).len()).filter(|it| is_new && *it != actor) {
                let other = self.class(locals(tuple)[other]);
                witnessed |= self.witnessed_by_pair(class, other);
            }
        }
        for clause in (0..self.views.of_actors.len()).filter(|_| has_changed) {
            if let (_, Clause::Joint(..)) = self.views.of_actors[clause] {
                witnessed |= self.witnessed_jointly(tuple);
            }
            if let (property, Clause::Every(_)) = self.views.of_actors[clause] {
                let is_satisfied = |local: &Id| {
                    let class = self.class(*local);
                    self.satisfied((class, clause)) != 0
                };
                witnessed |= property * Mask::from(locals(tuple).iter().all(is_satisfied));
            }
        }
        witnessed
    }

    /// Returns whether the state passes Stateright's `within_boundary`, and the properties for
    /// which the state is an example or a counterexample.
    ///
    /// `open` is the set of properties that still need a verdict. Of those, this function evaluates
    /// only the ones that read the whole state.
    pub fn evaluate(
        &mut self,
        (tuple, envelopes): (&[Id], &[Id]),
        down: &[usize],
        open: Mask,
    ) -> (bool, Mask) {
        let open = open & self.properties.unscoped;
        let own = self.model.evaluate((tuple, envelopes), down, open);
        // Symmetry reduction requires that permuting the actors does not change the result. The
        // loop below checks this.
        //
        // Skip the check if no property is left (`open == 0`) and the state is within the model's
        // boundary (`own.0`). A permuted state might lie outside the boundary, but then the search
        // merely covers extra states.
        if open == 0 && own.0 {
            return own;
        }
        for by in if own.0 {
            self.compared()
        } else {
            self.group.others()
        } {
            let envelopes = Vec::from_iter(
                envelopes
                    .iter()
                    .map(|it| self.image(Part::Envelope, *it, by)),
            );
            let down = Vec::from_iter(down.iter().map(|it| self.group.actor(*it, by)));
            let image = self.tuple_image(tuple, by);
            let theirs = self.model.evaluate((&image, &envelopes), &down, open);
            self.refute_properties(own.1 ^ theirs.1, &self.properties.names);
            if own.0 != theirs.0 {
                self.group
                    .refute(|| "the boundary prefers an actor".to_owned());
            }
        }
        own
    }

    /// Evaluates the goals of the liveness properties in the global state `running`. The caller
    /// must have replaced the state id of each crashed actor with `NONE`.
    pub fn goals(&mut self, running: &[Id]) -> Goals {
        let own = self.model.goals(locals(running));
        for by in self.compared() {
            let image = self.tuple_image(running, by);
            let theirs = self.model.goals(locals(&image));
            let differing = (own.pending ^ theirs.pending) | (own.idle ^ theirs.idle);
            self.refute_properties(differing, &self.properties.liveness);
        }
        own
    }

    pub fn evaluate_step(&self, from: Id, outcome: Outcome) -> Outcome {
        let [before, after] = [from, outcome.local].map(|it| self.model.state(it));
        let violated = witnessed(&self.properties.clauses, |_, it| {
            matches!(it, Clause::Step(is_witness)
                if outcome.changes_state && is_witness(before, after))
        });
        Outcome {
            violated,
            ..outcome
        }
    }
}
