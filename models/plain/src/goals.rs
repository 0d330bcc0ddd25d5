//! Finds the reasons why Stateright cannot judge an `eventually` property.
//!
//! Stateright looks for the goal only where a run ends. It misses a run that cycles or leaves the
//! boundary, and can miss a run that joins another after that one has passed through the goal. It
//! also delivers an ignored message again, which a real network does not. The search here visits
//! the states before the goal, and makes none of these assumptions.

use std::fmt::{self, Debug, Display};
use std::hash::Hash;
use std::sync::Arc;

use quorate::protocol::Protocol;
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Envelope};
use stateright::util::HashableHashSet;
use stateright::{Model, Property};

use crate::adapter::Process;

/// A run without the goal, on which Stateright's verdict would be wrong.
#[derive(Clone, Copy, Debug)]
pub enum Obstacle {
    /// The run returns to an earlier state, as after a crash and a restart.
    Cycle,
    /// The run reaches a state outside `within_boundary`.
    Boundary,
    /// The run ends, but Stateright has not reported it.
    MissedEnd,
}

impl Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Cycle => "a run can cycle before the goal",
            Self::Boundary => "a run leaves the boundary before the goal",
            Self::MissedEnd => "the goal does not stay true, or needs an ignored message again",
        })
    }
}

/// Returns `None` if every run of the model reaches the goal. The model must be finite.
pub fn find_obstacle<P: Protocol, C, H: Clone + Debug + Hash>(
    model: &ActorModel<Process<P>, C, H>,
    goal: &Property<ActorModel<Process<P>, C, H>>,
    show_progress: &mut dyn FnMut(usize),
) -> Option<Obstacle> {
    let mut search = Search {
        model,
        goal,
        show_progress,
        on_run: HashableHashSet::new(),
        finished: HashableHashSet::new(),
    };
    let mut initial_states = model.init_states().into_iter();
    initial_states.find_map(|state| search.visit(&state).err())
}

/// The number of states between two reports of progress.
const REPORT_INTERVAL: usize = 10_000;

/// A depth-first search that stops at the goal.
struct Search<'a, P: Protocol, C, H: Clone + Debug + Hash> {
    model: &'a ActorModel<Process<P>, C, H>,
    goal: &'a Property<ActorModel<Process<P>, C, H>>,
    show_progress: &'a mut dyn FnMut(usize),
    /// The hashes of the states on the current run.
    on_run: HashableHashSet<u64>,
    /// The hashes of the states from which every run reaches the goal.
    finished: HashableHashSet<u64>,
}

impl<P: Protocol, C, H: Clone + Debug + Hash> Search<'_, P, C, H> {
    fn visit(&mut self, state: &ActorModelState<Process<P>, H>) -> Result<(), Obstacle> {
        if (self.goal.condition)(self.model, state) {
            return Ok(());
        }
        if !Model::within_boundary(self.model, state) {
            return Err(Obstacle::Boundary);
        }
        // With the standard library's hasher, the search would take twice as long.
        let hash = self.finished.hasher().hash_one(state);
        if self.finished.contains(&hash) {
            return Ok(());
        }
        if !self.on_run.insert(hash) {
            return Err(Obstacle::Cycle);
        }
        let successors = self.successors(state);
        if successors.is_empty() {
            return Err(Obstacle::MissedEnd);
        }
        for successor in &successors {
            self.visit(successor)?;
        }
        self.on_run.remove(&hash);
        self.finished.insert(hash);
        if self.finished.len().is_multiple_of(REPORT_INTERVAL) {
            (self.show_progress)(self.finished.len());
        }
        Ok(())
    }

    /// Stateright's successors, and those in which an ignored message is gone. Consuming such a
    /// message makes no difference while it would be ignored again, so this waits for the last
    /// opportunity.
    fn successors(
        &self,
        state: &ActorModelState<Process<P>, H>,
    ) -> Vec<ActorModelState<Process<P>, H>> {
        let model = self.model;
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        let mut successors = Vec::new();
        let mut ignored = Vec::new();
        for action in actions {
            match model.next_state(state, action.clone()) {
                Some(next) => successors.push(next),
                None => ignored.push(action),
            }
        }
        let mut after_consuming = Vec::new();
        for action in ignored {
            let ActorModelAction::Deliver { src, dst, msg } = action.clone() else {
                continue;
            };
            let receiver = usize::from(dst);
            let has_effect_in = |next: &ActorModelState<Process<P>, H>| {
                // A receiver that has not taken a step would ignore the message again.
                !Arc::ptr_eq(&state.actor_states[receiver], &next.actor_states[receiver])
                    && model.next_state(next, action.clone()).is_some()
            };
            if successors.iter().any(has_effect_in) {
                let consume = ActorModelAction::Drop(Envelope { src, dst, msg });
                after_consuming.extend(model.next_state(state, consume));
            }
        }
        successors.append(&mut after_consuming);
        successors
    }
}
