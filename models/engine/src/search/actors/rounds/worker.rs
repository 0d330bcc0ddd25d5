//! Executes one actor's steps, and finds the round (term or ballot) of each resulting state.

use std::sync::Arc;

use super::keys::Keys;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Outcome};
use crate::search::actors::model::Mark;
use crate::search::actors::model::scopes::Round;

/// The per-thread state of the search.
pub struct Worker {
    pub cache: Cache,
    pub keys: Keys,
    pub restarts: bool,
}

impl Worker {
    /// The actor's timeouts, random choices and restarts that are enabled in state `local`.
    pub fn own_inputs(&mut self, local: Id) -> Vec<Input> {
        let mut inputs = self.cache.model.inputs(local);
        inputs.extend(self.restarts.then_some(Input::Restart));
        inputs
    }

    /// Applies `input` to an actor in the local state `from`. Returns the outcome and the actor's
    /// new `Round` (term or ballot).
    ///
    /// Returns `None` if `input` causes no step, or if the user has excluded the step with
    /// `ModelCheck::postpone` or `ModelCheck::bound`.
    pub fn step(&mut self, from: Id, input: Input) -> Option<(Arc<Outcome>, Round)> {
        let event = (self.cache.model.actor(from), input);
        if self.cache.is_postponed(input) {
            self.cache.note(Mark::Postponed, event);
            return None;
        }
        let outcome = self.cache.step(from, input);
        if outcome.as_ref().is_some_and(|it| !it.is_within_bound) {
            self.cache.note(Mark::Disabled, event);
            return None;
        }
        if let Input::Timeout(_) = input {
            self.cache.note(Mark::Taken, event);
        }
        let round = self.keys.round(&mut self.cache, outcome.as_ref()?.local);
        outcome.zip(Some(round))
    }
}
