//! Executes one actor's steps, and finds the round (term or ballot) of each resulting state.

use std::sync::Arc;

use super::keys::Keys;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Outcome};
use crate::search::actors::model::Mark;
use crate::search::actors::model::scopes::Round;
use crate::search::component_search::Mask;

/// The per-thread state of the search.
pub struct Worker {
    pub cache: Cache,
    pub keys: Keys,
    pub restarts: bool,
}

pub struct Workers {
    /// The worker of the thread that coordinates the search.
    pub own: Worker,
    pub threads: Vec<Worker>,
}

impl Workers {
    pub fn new(own: Worker, threads: usize) -> Self {
        Self {
            threads: (0..threads).map(|_| own.fork()).collect(),
            own,
        }
    }
}

impl Worker {
    /// Returns a worker that gives values and keys the same ids.
    pub fn fork(&self) -> Self {
        Self {
            cache: self.cache.fork(Mask::MAX),
            keys: self.keys.clone(),
            restarts: self.restarts,
        }
    }

    pub fn round(&mut self, local: Id) -> Round {
        self.keys.round(&mut self.cache, local)
    }

    /// The actor's timeouts, random choices and restarts that are enabled in state `local`.
    pub fn own_inputs(&mut self, local: Id) -> Vec<Input> {
        let mut inputs = self.cache.model.inputs(local);
        if self.restarts {
            inputs.push(Input::Restart);
        }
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
        let outcome = outcome?;
        let round = self.round(outcome.local);
        Some((outcome, round))
    }
}
