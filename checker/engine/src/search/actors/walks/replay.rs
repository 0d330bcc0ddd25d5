//! Repeats a walk with the model's own `actions` and `next_state`, which Stateright defines.

use stateright::Model;

use super::stable_phase::Step;
use crate::properties::Run;
use crate::search::actors::erased::Synchrony;

pub const NOT_REPLAYED: &str = "the model is not deterministic, because a walk cannot be replayed";

/// # Panics
///
/// If the model lacks one of the steps.
pub fn replay(model: &Synchrony, steps: &[Step]) -> Run<Synchrony> {
    let mut run = Run::<Synchrony>::of(model.init_states().pop().expect(NOT_REPLAYED));
    let mut enabled = Vec::new();
    for (number, step) in (1..).zip(steps) {
        enabled.clear();
        model.actions(run.last(), &mut enabled);
        let next = if enabled.contains(step) {
            model.next_state(run.last(), step.clone())
        } else {
            None
        };
        let Some(next) = next else {
            panic!("{NOT_REPLAYED}: step {number} is not a transition of the model");
        };
        run.steps.push((step.clone(), next));
    }
    run
}
