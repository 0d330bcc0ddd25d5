//! Evaluates properties on interned states.
//!
//! A property may be split into predicates that each read a small part of the state, such as one
//! actor's log. Many states have that part in common, so this module evaluates each predicate once
//! per distinct input, and caches the result.

use std::any::Any;

use foldhash::HashMap;
use itertools::Itertools;

use super::classes::{Class, Classes};
use super::group::{IDENTITY, Permutation, Swaps};
use super::network::HISTORY;
use super::table::Id;
use super::terms::{Goals, Outcome, Part, Tuple, locals};
use super::{Cache, at};
use crate::search::actors::model::scopes::Clause;
use crate::search::component_search::{Mask, each};
use crate::search::erased::ErasedState;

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
    /// A bit that no property has. If it is set, a step that panics has no effect, and violates
    /// this bit. The search can then report a run to it, as for a step property.
    pub panic: Mask,
}

pub struct Views {
    of_actors: Vec<(Mask, Clause)>,
    of_history: Vec<(Mask, Clause)>,
    /// The predicates of the form "every actor satisfies P". Each pair holds the predicate's index
    /// in `of_actors`, and a one-bit mask that says which property the predicate belongs to.
    pub(super) of_all: Vec<(usize, Mask)>,
    pub(super) classes: Classes,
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
            classes: Classes::new(),
            histories: Vec::new(),
            actors: HashMap::default(),
            pairs: HashMap::default(),
            joint: HashMap::default(),
            satisfied: HashMap::default(),
        }
    }

    /// The parts of an actor's state that the predicates read.
    pub(super) fn read(&self, state: &dyn Any) -> Vec<ErasedState> {
        let views = self.of_actors.iter().filter_map(|it| it.1.view(state));
        views.collect()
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

    /// Calls `evaluate` for each image of an argument that `fixed_by` leave unchanged. Checks that
    /// all results are equal, because symmetry reduction is unsound otherwise.
    #[cold]
    fn invariantly(
        &mut self,
        fixed_by: Swaps,
        evaluate: &dyn Fn(&mut Self, Permutation) -> Mask,
    ) -> Mask {
        let own = evaluate(self, IDENTITY);
        for &by in &self.permutations(fixed_by)[1..] {
            let theirs = evaluate(self, by);
            self.refute_properties(own ^ theirs, &self.properties.names);
        }
        own
    }

    pub(super) fn witnessed_by_history(&mut self, history: Id) -> Mask {
        at(&mut self.views.histories, history).unwrap_or_else(|| {
            let fixed_by = self.fixing(Part::History, history);
            let witnessed = self.invariantly(fixed_by, &|cache, by| {
                let image = cache.image(Part::History, history, by);
                witnessed(&cache.views.of_history, |_, it| {
                    it.is_shown_by(&[], cache.model.history(image))
                })
            });
            for place in self.orbit(Part::History, history) {
                let image = self.orbit_member(place);
                *at(&mut self.views.histories, image) = Some(witnessed);
            }
            witnessed
        })
    }

    pub(super) fn evaluate_actor(&mut self, (class, history): (Class, Id)) -> Mask {
        let fixed_by = self.fixing_class(class) & self.fixing(Part::History, history);
        self.invariantly(fixed_by, &|cache, by| {
            let image = cache.image(Part::History, history, by);
            let views = cache.views_of(class, by);
            let (views, history) = (cache.views.classes.views(views), cache.model.history(image));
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
            let fixed_by = self.fixing_class(one) & self.fixing_class(other);
            let witnessed = self.invariantly(fixed_by, &|cache, by| {
                let (pair, views) = ([one, other].map(|it| cache.views_of(it, by)), &cache.views);
                witnessed(&views.of_actors, |at, it| {
                    let [one, other] = pair.map(|it| views.classes.views(it)[at].as_any());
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
            let fixed_by = self.fixing_tuple(tuple, &[]);
            let witnessed = self.invariantly(fixed_by, &|cache, by| {
                let image = cache.tuple_image(tuple, by);
                let all = Tuple::from_iter(locals(&image).iter().map(|local| {
                    let class = cache.class(*local);
                    cache.views_of(class, IDENTITY)
                }));
                witnessed(&cache.views.of_actors, |at, clause| {
                    let Clause::Joint(_, is_witness) = clause else {
                        return false;
                    };
                    let view = |views: &Id| cache.views.classes.views(*views)[at].clone();
                    let views = all.iter().map(view).collect_vec();
                    is_witness(&views, cache.model.history(image[HISTORY]))
                })
            });
            *self.views.joint.entry(key).or_insert(witnessed)
        })
    }

    pub(super) fn satisfied(&mut self, key @ (class, clause): (Class, usize)) -> Mask {
        self.views.satisfied.get(&key).copied().unwrap_or_else(|| {
            let fixed_by = self.fixing_class(class);
            let witnessed = self.invariantly(fixed_by, &|cache, by| {
                let (own, views) = (cache.views_of(class, by), &cache.views);
                witnessed(&views.of_actors, |at, _| {
                    at == clause && *views.classes.views(own)[at].revealed()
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
        let state = (tuple[HISTORY], locals(tuple), envelopes, down, open);
        if self.comparisons.includes(&state) {
            return own;
        }
        let fixed_by = self.fixing_tuple(tuple, down);
        let fixed_by = self.fixing_envelopes(fixed_by, envelopes);
        for &by in &self.permutations(fixed_by)[1..] {
            let envelopes = Vec::from_iter(
                envelopes
                    .iter()
                    .map(|it| self.image(Part::Envelope, *it, by)),
            );
            let down = Vec::from_iter(down.iter().map(|it| self.group.actor(*it, by)));
            let image = self.tuple_image(tuple, by);
            let theirs = self.model.evaluate((&image, &envelopes), &down, open);
            let compared = (
                image[HISTORY],
                locals(&image),
                &envelopes[..],
                &down[..],
                open,
            );
            self.comparisons.note(&compared);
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
        if self.comparisons.includes(&locals(running)) {
            return own;
        }
        let fixed_by = self.fixing_tuple(running, &[]);
        for &by in &self.permutations(fixed_by)[1..] {
            let image = self.tuple_image(running, by);
            let theirs = self.model.goals(locals(&image));
            self.comparisons.note(&locals(&image));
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
