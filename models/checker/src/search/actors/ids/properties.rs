//! Evaluates properties on interned states. A *scoped* property is split into *clauses*: predicates
//! that each read a small part of the state, such as a projection of one actor's state (a *view*).
//! A clause is evaluated once per distinct input.

use std::sync::Arc;

use foldhash::HashMap;
use itertools::Itertools;

use super::group::{IDENTITY, Permutation};
use super::id_model::{Goals, Outcome, Part, Tuple, locals};
use super::lists::Lists;
use super::network::HISTORY;
use super::table::{Id, Mirror};
use super::{Cache, at};
use crate::search::actors::model::scopes::Clause;
use crate::search::erased::ErasedState;
use crate::search::synchronous::{Mask, each};

/// The type-erased properties of a check.
#[derive(Clone)]
pub struct Properties {
    pub names: Vec<&'static str>,
    /// The names of all of the model's liveness properties.
    pub liveness: Vec<&'static str>,
    /// The predicates into which properties are split, each with its property's bit.
    pub clauses: Vec<(Mask, Clause)>,
    /// The state properties that are not split into clauses, and so must read whole states.
    pub unscoped: Mask,
}

/// Identifies an equivalence class of actor states: those that look the same to every clause, under
/// every permutation of the actors.
type Class = u32;

pub struct Views {
    /// The clauses that read part of an actor's state.
    of_actors: Vec<(Mask, Clause)>,
    of_history: Vec<(Mask, Clause)>,
    /// The clauses that must hold for every actor, as an index into `of_actors` and a property's
    /// bit.
    pub(super) of_all: Vec<(usize, Mask)>,
    values: Mirror<Vec<ErasedState>>,
    /// For each actor state, the id of the values that the clauses read, and its equivalence class.
    of_locals: Vec<[Option<Id>; 2]>,
    /// For each equivalence class and permutation, the id of the values that the clauses read.
    classes: Lists,
    /// This field and the next three cache the results of one kind of clause each. A property's bit
    /// is set if one of its clauses is true.
    histories: Vec<Option<Mask>>,
    actors: HashMap<(Class, Id), Mask>,
    pairs: HashMap<(Class, Class), Mask>,
    joint: HashMap<(Tuple, Id), Mask>,
    /// Caches one actor's result for a clause that must hold for every actor.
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

    /// Calls `evaluate` under every permutation, and checks that all results are equal.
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

    pub(super) fn witnessed_by_pair(&mut self, one: Class, other: Class) -> Mask {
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
                let states = Vec::from_iter(locals(&image).iter().map(|it| cache.model.state(*it)));
                witnessed(&cache.views.of_actors, |_, it| {
                    matches!(it, Clause::Joint(..))
                        && it.is_shown_by(&states, cache.model.history(image[HISTORY]))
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

    /// Evaluates the clauses on a state, given as a `tuple` of ids. Returns the properties for
    /// which that state is an example or a counterexample.
    ///
    /// A clause may be skipped if its arguments are the same as in the predecessor `before`. Pass
    /// an empty `before` to evaluate every clause.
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

    /// Evaluates the properties in `open` that read whole states. Returns whether the state is
    /// within the model's boundary, and the properties for which it is an example or
    /// counterexample.
    pub fn evaluate(
        &mut self,
        (tuple, envelopes): (&[Id], &[Id]),
        down: &[usize],
        open: Mask,
    ) -> (bool, Mask) {
        let open = open & self.properties.unscoped;
        let own = self.model.evaluate((tuple, envelopes), down, open);
        // With no property to evaluate, check symmetry only if the boundary rejects the state.
        // Wrongly accepting a symmetric state is safe, because it only makes the search cover more.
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

    /// Evaluates the liveness goals. `running` is a state with `NONE` in place of crashed actors.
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

    /// Fills in `outcome.violated`. `from` is the actor's state before the step.
    pub(super) fn evaluate_step(&self, from: Id, outcome: Outcome) -> Outcome {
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
