//! Evaluates state and step properties along a run. A scoped condition is evaluated only if one of
//! its inputs has changed.

use smallvec::SmallVec;

use crate::properties::{Condition, Property};
use crate::search::actors::erased::{Action, ActorsState, ErasedActors, Scopes};
use crate::search::actors::model::network;
use crate::search::actors::model::scopes::Clause;
use crate::search::erased::ErasedState;

/// A clause, with its view of each actor in the last state.
#[derive(Clone)]
struct Watched<'a> {
    clause: &'a Clause,
    views: Vec<ErasedState>,
}

/// A property that the run has not shown yet.
#[derive(Clone)]
struct Open<'a> {
    index: usize,
    property: &'a Property<ErasedActors>,
    /// Empty unless the property is scoped.
    clauses: Vec<Watched<'a>>,
    reads_network: bool,
}

/// What differs from the last state.
struct Changes<'a> {
    actors: SmallVec<usize, 2>,
    has_history: bool,
    /// Empty in the first state.
    old_states: &'a [ErasedState],
}

#[derive(Clone)]
pub struct Judge<'a> {
    model: &'a ErasedActors,
    open: Vec<Open<'a>>,
    states: Vec<ErasedState>,
    history: Option<ErasedState>,
    /// The last state, if a step property that is not scoped needs it.
    before: Option<ActorsState>,
}

impl<'a> Judge<'a> {
    /// Results name each of `properties` by the index that comes with it.
    pub fn new(
        model: &'a ErasedActors,
        scopes: &'a Scopes,
        properties: impl Iterator<Item = (usize, &'a Property<ErasedActors>)>,
    ) -> Self {
        let mut open = Vec::new();
        for (index, property) in properties {
            let own = scopes
                .clauses
                .iter()
                .filter(|(name, _)| *name == property.name);
            open.push(Open {
                index,
                property,
                clauses: own
                    .map(|(_, clause)| Watched {
                        clause,
                        views: Vec::new(),
                    })
                    .collect(),
                reads_network: !scopes.typed.contains(&property.name),
            });
        }
        Self {
            model,
            open,
            states: Vec::new(),
            history: None,
            before: None,
        }
    }

    pub fn retain(&mut self, names: &[&str]) {
        self.open.retain(|open| names.contains(&open.property.name));
    }

    /// Calls `note` for each property of which the run has just become an example or a
    /// counterexample. It does so at once, because the next property may panic.
    ///
    /// `action` has led to `state`, which this function leaves unchanged.
    pub fn observe(
        &mut self,
        state: &mut ActorsState,
        action: Option<&Action>,
        mut note: impl FnMut(usize),
    ) {
        let is_changed = |actor: &usize| {
            self.states
                .get(*actor)
                .is_none_or(|old| !old.is(&state.actor_states[*actor]))
        };
        let changes = Changes {
            actors: (0..state.actor_states.len()).filter(is_changed).collect(),
            has_history: self
                .history
                .as_ref()
                .is_none_or(|old| !old.is(&state.history)),
            old_states: &self.states,
        };
        let has_changed = changes.has_history || !changes.actors.is_empty();
        let step = self.before.as_ref().zip(action);
        self.open.retain_mut(|open| {
            let condition = &open.property.condition;
            let is_shown = if open.reads_network {
                condition.is_shown_by(self.model, state)
                    || step.is_some_and(|(before, action)| {
                        condition.is_shown_by_step(self.model, before, action, state)
                    })
            } else if !has_changed {
                false
            } else if open.clauses.is_empty() {
                network::hidden(state, |state| condition.is_shown_by(self.model, state))
            } else {
                open.clauses
                    .iter_mut()
                    .any(|clause| clause.is_shown(state, &changes))
            };
            if is_shown {
                note(open.index);
            }
            !is_shown
        });

        let Changes {
            actors,
            has_history,
            ..
        } = changes;
        for actor in actors {
            replace_or_push(
                &mut self.states,
                actor,
                ErasedState::clone(&state.actor_states[actor]),
            );
        }
        if has_history {
            self.history = Some(state.history.clone());
        }
        self.before = self
            .open
            .iter()
            .any(Open::reads_whole_steps)
            .then(|| state.clone());
    }
}

fn replace_or_push(values: &mut Vec<ErasedState>, index: usize, value: ErasedState) {
    match values.get_mut(index) {
        Some(old) => *old = value,
        None => values.push(value),
    }
}

impl Open<'_> {
    fn reads_whole_steps(&self) -> bool {
        self.reads_network
            && matches!(
                self.property.condition,
                Condition::EveryStep(_) | Condition::SomeStep(_)
            )
    }
}

impl Watched<'_> {
    fn is_shown(&mut self, state: &ActorsState, changes: &Changes<'_>) -> bool {
        let changed = self.update_views(state, changes);
        let history = state.history.as_any();
        let view = |actor: usize| self.views[actor].as_any();
        let mut all = 0..self.views.len();
        match self.clause {
            Clause::History(shows) => changes.has_history && shows(history),
            Clause::Actor(_, shows) if changes.has_history => {
                all.any(|actor| shows(view(actor), history))
            }
            Clause::Actor(_, shows) => changed.iter().any(|actor| shows(view(*actor), history)),
            Clause::Pair(_, shows) => changed.iter().any(|&one| {
                let mut others = all.clone().filter(|other| *other != one);
                others.any(|other| shows(view(one), view(other)) || shows(view(other), view(one)))
            }),
            Clause::Every(_) => self.views.iter().all(|view| *view.revealed()),
            Clause::Joint(_, shows) => {
                (changes.has_history || !changed.is_empty()) && shows(&self.views, history)
            }
            Clause::Step(shows) => changes.actors.iter().any(|&actor| {
                let new: &ErasedState = &state.actor_states[actor];
                changes
                    .old_states
                    .get(actor)
                    .is_some_and(|old| old != new && shows(old.as_any(), new.as_any()))
            }),
        }
    }

    /// Returns the actors whose views have changed.
    fn update_views(&mut self, state: &ActorsState, changes: &Changes<'_>) -> SmallVec<usize, 2> {
        let mut changed = SmallVec::new();
        for &actor in &changes.actors {
            if let Some(view) = self
                .clause
                .view(ErasedState::as_any(&state.actor_states[actor]))
                && self.views.get(actor) != Some(&view)
            {
                replace_or_push(&mut self.views, actor, view);
                changed.push(actor);
            }
        }
        changed
    }
}
