//! A state without its messages, as a value that both searches can be compared on.

use std::sync::Arc;

use crate::search::actors::erased::ActorsState;
use crate::search::erased::{ErasedState, Key};
use crate::search::short::Short;

/// The actors' states, timers, disks and pending random choices, and the history. Nobody is down.
///
/// Stateright's own hash of a state does not suit, because it does not say which actor has a timer.
#[derive(Debug, Hash, PartialEq)]
pub struct Tuple {
    pub actors: Vec<Actor>,
    history: ErasedState,
}

impl Eq for Tuple {}

#[derive(Debug, Hash, PartialEq)]
pub struct Actor {
    pub state: ErasedState,
    timers: Vec<Key>,
    storage: Option<ErasedState>,
    pub choices: Vec<(String, Vec<Key>)>,
}

impl Tuple {
    pub fn of(state: &ActorsState) -> Self {
        let actor = |index: usize| {
            let timers = state.timers_set[index].iter().cloned();
            let choices = state.random_choices[index].map.iter();
            // The order of a choice's options has no effect.
            let sorted = |options: &Vec<Key>| options.iter().cloned().sorted_short().collect();
            let choices = choices.map(|(key, options)| (key.clone(), sorted(options)));
            Actor {
                state: ErasedState::clone(&state.actor_states[index]),
                timers: timers.sorted_short().collect(),
                storage: state.actor_storages[index].clone(),
                choices: choices.sorted_short().collect(),
            }
        };
        Self {
            actors: (0..state.actor_states.len()).map(actor).collect(),
            history: state.history.clone(),
        }
    }
}

/// Like a comparison of the two tuples, but quick if the states share most of their parts.
pub fn has_same_tuple(one: &ActorsState, other: &ActorsState) -> bool {
    let mut states = one.actor_states.iter().zip(&other.actor_states);
    let mut storages = one.actor_storages.iter().zip(&other.actor_storages);
    states.all(|(its, theirs)| Arc::ptr_eq(its, theirs) || its == theirs)
        && (one.history.is(&other.history) || one.history == other.history)
        && one.timers_set == other.timers_set
        && one.random_choices == other.random_choices
        && storages.all(|pair| match pair {
            (Some(its), Some(theirs)) => its.is(theirs) || its == theirs,
            (its, theirs) => its.is_none() && theirs.is_none(),
        })
}
