//! Checks safety state by state, in a model whose timers are never early or never late.
//!
//! The search skips a state if an earlier one differs only in having more possible ages, because
//! that one can take each of its steps.

use std::sync::{Arc, Mutex, PoisonError};

use stateright::actor::Actor;

use crate::properties::{Exploration, Parts};
use crate::search::Settings;
use crate::search::actors::ages::Ages;
use crate::search::actors::erased::{ErasedActor, State, Synchrony};
use crate::search::actors::ids::table::Mirror;
use crate::search::model_stepper::explore_model;

/// The states so far.
struct Visited {
    without_ages: Mirror<State>,
    /// The ages with which each of those has occurred, in the order of their discovery.
    ages: Vec<Vec<Ages<<ErasedActor as Actor>::Timer>>>,
}

impl Visited {
    /// The first state that includes `state`. If there is none, `state` is added.
    fn first_including(&mut self, state: &State) -> State {
        let Some(own) = state.ages() else {
            return state.clone();
        };
        let id = self.without_ages.intern(state.with_ages(None)) as usize;
        if id == self.ages.len() {
            self.ages.push(Vec::new());
        }
        if let Some(larger) = self.ages[id].iter().find(|it| it.includes(own)) {
            return state.with_ages(Some(larger.clone()));
        }
        self.ages[id].push(own.clone());
        state.clone()
    }
}

/// The properties must be decided by single states or steps.
pub(crate) fn explore_aged(
    parts: Parts<'_, Synchrony>,
    settings: &Settings<'_>,
) -> Exploration<Synchrony> {
    let visited = Mutex::new(Visited {
        without_ages: Mirror::of(&Default::default()),
        ages: Vec::new(),
    });
    let representative = move |state: &State| {
        let mut visited = visited.lock().unwrap_or_else(PoisonError::into_inner);
        visited.first_including(state)
    };
    explore_model(parts, Some(Arc::new(representative)), settings)
}
