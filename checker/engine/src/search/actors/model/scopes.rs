//! Defines properties that declare which parts of a state they read.

use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::marker::PhantomData;
use std::sync::Arc;

use itertools::Itertools;

use super::per_round::PerRound;
use crate::search::erased::ErasedState;

pub type Reader<T> = Arc<dyn Fn(&dyn Any) -> T + Send + Sync>;
type Relation = Arc<dyn Fn(&dyn Any, &dyn Any) -> bool + Send + Sync>;
type Joint = Arc<dyn Fn(&[ErasedState], &dyn Any) -> bool + Send + Sync>;

fn typed<T: 'static>(value: &dyn Any) -> &T {
    value
        .downcast_ref()
        .expect("the builder has checked the types")
}

pub fn reader<S: 'static, T>(read: impl Fn(&S) -> T + Send + Sync + 'static) -> Reader<T> {
    Arc::new(move |value| read(typed(value)))
}

fn relation<S: 'static, T: 'static>(
    holds: impl Fn(&S, &T) -> bool + Send + Sync + 'static,
) -> Relation {
    Arc::new(move |one, other| holds(typed(one), typed(other)))
}

/// A condition to search for: the negation of an invariant, or a reachability goal.
///
/// In the variants, `view` is a function that extracts the relevant part of an actor's state.
#[derive(Clone)]
pub enum Clause {
    History(Reader<bool>),
    /// `Actor(view, test)`: `test(view(actor), history)` holds for some actor.
    Actor(Reader<ErasedState>, Relation),
    /// `Pair(view, test)`: `test(view(a), view(b))` holds for some distinct actors `a` and `b`.
    Pair(Reader<ErasedState>, Relation),
    /// `Every(test)`: `test(actor)` holds for every actor.
    Every(Reader<ErasedState>),
    /// `Joint(view, test)`: `test(views, history)` holds, where `views` lists `view(actor)` for
    /// every actor.
    Joint(Reader<ErasedState>, Joint),
    /// `Step(test)`: `test(before, after)` holds for an actor's states before and after a step.
    Step(Relation),
}

impl Clause {
    pub fn step<S: 'static>(is_witness: impl Fn(&S, &S) -> bool + Send + Sync + 'static) -> Self {
        Self::Step(relation(is_witness))
    }

    pub fn view(&self, state: &dyn Any) -> Option<ErasedState> {
        match self {
            Self::Actor(view, _)
            | Self::Pair(view, _)
            | Self::Every(view)
            | Self::Joint(view, _) => Some(view(state)),
            Self::History(_) | Self::Step(_) => None,
        }
    }

    pub fn is_shown_by(&self, states: &[&dyn Any], history: &dyn Any) -> bool {
        self.culprits(states, history).is_some()
    }

    /// If the state meets this condition, returns the actor or the pair that does, if any.
    pub(crate) fn culprits(&self, states: &[&dyn Any], history: &dyn Any) -> Option<Vec<usize>> {
        let views = states.iter().filter_map(|it| self.view(*it)).collect_vec();
        let (mut all, view) = (0..views.len(), |at: usize| views[at].as_any());
        match self {
            Self::History(is_witness) => is_witness(history).then(Vec::new),
            Self::Actor(_, is_witness) => {
                Some(vec![all.find(|it| is_witness(view(*it), history))?])
            }
            Self::Pair(_, is_witness) => (all.clone().cartesian_product(all))
                .find(|&(one, other)| one != other && is_witness(view(one), view(other)))
                .map(|it| vec![it.0, it.1]),
            Self::Every(_) => views.iter().all(|it| *it.revealed()).then(Vec::new),
            Self::Joint(_, is_witness) => is_witness(&views, history).then(Vec::new),
            Self::Step(_) => None,
        }
    }
}

/// The conditions of an invariant, all of which must hold. `S` is
/// an actor's state, and `H` is the history.
///
/// `each_actor` and `each_pair` take a `view` function, which extracts the part of an actor's state
/// that the condition reads. The search caches the condition's result for each extracted value. A
/// smaller view gives more cache hits, and so a faster search.
#[must_use = "return it to `ModelCheck::invariant`"]
pub struct Invariant<S, H>(
    #[doc(hidden)] pub Vec<Clause>,
    #[doc(hidden)] pub PhantomData<fn(&S, &H)>,
);

impl<S: 'static, H: 'static> Invariant<S, H> {
    /// Adds a condition on the history.
    pub fn history(mut self, holds: impl Fn(&H) -> bool + Send + Sync + 'static) -> Self {
        self.0.push(Clause::History(reader(move |it| !holds(it))));
        self
    }

    /// Adds a condition on the facts of each round that has any. `part` selects them in the history,
    /// and must always select the same field.
    pub fn each_round<T: 'static>(
        self,
        part: fn(&H) -> &PerRound<T>,
        holds: impl Fn(&[&T]) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.history(move |history| {
            let rounds = part(history).0.iter().chunk_by(|it| it.0);
            (rounds.into_iter()).all(|(_, facts)| holds(&facts.map(|it| &it.1).collect_vec()))
        })
    }

    /// Requires `holds(view(state), history)` for every actor's state.
    pub fn each_actor<V: Debug + Hash + PartialEq + Send + Sync + 'static>(
        mut self,
        view: impl Fn(&S) -> V + Send + Sync + 'static,
        holds: impl Fn(&V, &H) -> bool + Send + Sync + 'static,
    ) -> Self {
        let view = reader(move |state| ErasedState::new(view(state)));
        let fails = relation(move |own, history| !holds(own, history));
        self.0.push(Clause::Actor(view, fails));
        self
    }

    /// Adds a condition on each ordered pair of different actors.
    pub fn each_pair<V: Debug + Hash + PartialEq + Send + Sync + 'static>(
        mut self,
        view: impl Fn(&S) -> V + Send + Sync + 'static,
        holds: impl Fn(&V, &V) -> bool + Send + Sync + 'static,
    ) -> Self {
        let view = reader(move |state| ErasedState::new(view(state)));
        let fails = relation(move |one, other| !holds(one, other));
        self.0.push(Clause::Pair(view, fails));
        self
    }

    /// Requires `holds(views, history)`, where `views` lists `view(state)` for every actor's state.
    pub fn jointly<V: Debug + Hash + PartialEq + Send + Sync + 'static>(
        mut self,
        view: impl Fn(&S) -> V + Send + Sync + 'static,
        holds: impl Fn(&[&V], &H) -> bool + Send + Sync + 'static,
    ) -> Self {
        let view = reader(move |state| ErasedState::new(view(state)));
        let fails: Joint = Arc::new(move |all, history| {
            !holds(
                &all.iter().map(ErasedState::revealed).collect_vec(),
                typed(history),
            )
        });
        self.0.push(Clause::Joint(view, fails));
        self
    }
}

/// The conditions of a reachability property. Some reachable state
/// must satisfy at least one of them.
///
/// As in [`Invariant`], a `view` function extracts the part of an actor's state that a condition
/// reads.
#[must_use = "return it to `ModelCheck::witness`"]
pub struct Witness<S, H>(#[doc(hidden)] pub Invariant<S, H>);

impl<S: 'static, H: 'static> Witness<S, H> {
    /// Looks for a state whose history satisfies `holds`.
    pub fn history(self, holds: impl Fn(&H) -> bool + Send + Sync + 'static) -> Self {
        Self(self.0.history(move |it| !holds(it)))
    }

    /// Looks for a state in which `holds(view(actor), history)` is true for some actor.
    pub fn some_actor<V: Debug + Hash + PartialEq + Send + Sync + 'static>(
        self,
        view: impl Fn(&S) -> V + Send + Sync + 'static,
        holds: impl Fn(&V, &H) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self(
            self.0
                .each_actor(view, move |own, history| !holds(own, history)),
        )
    }

    /// Looks for a state in which `holds(view(one), view(other))` is true for two different actors.
    pub fn some_pair<V: Debug + Hash + PartialEq + Send + Sync + 'static>(
        self,
        view: impl Fn(&S) -> V + Send + Sync + 'static,
        holds: impl Fn(&V, &V) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self(self.0.each_pair(view, move |one, other| !holds(one, other)))
    }

    /// Looks for a state in which `holds(views, history)` is true, where `views` has `view(actor)`
    /// for all actors.
    pub fn jointly<V: Debug + Hash + PartialEq + Send + Sync + 'static>(
        self,
        view: impl Fn(&S) -> V + Send + Sync + 'static,
        holds: impl Fn(&[&V], &H) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self(
            self.0
                .jointly(view, move |all, history| !holds(all, history)),
        )
    }

    /// Looks for a state in which every actor satisfies `holds`.
    pub fn all_actors(mut self, holds: impl Fn(&S) -> bool + Send + Sync + 'static) -> Self {
        let view = reader(move |state| ErasedState::new(holds(state)));
        self.0.0.push(Clause::Every(view));
        self
    }
}

impl<S, H> Debug for Invariant<S, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Invariant").finish_non_exhaustive()
    }
}

impl<S, H> Debug for Witness<S, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Witness").finish_non_exhaustive()
    }
}

pub type Round = u64;
