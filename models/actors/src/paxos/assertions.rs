//! What each step of Paxos implies.

use quorate::paxos::State;
use quorate::protocol::Effect;
use quorate_actors::assertions::{Assertions, Step};

use super::{Paxos, Size};

/// The assertions on each step.
pub fn assertions(_size: Size) -> Assertions<Paxos> {
    Assertions::new().assert("a change is forced before it is sent", forces_first)
}

fn forces_first(step: &Step<'_, Paxos>) -> bool {
    let is_changed = match (step.before, step.after) {
        (State::Acceptor(before), State::Acceptor(after)) => before != after,
        _ => false,
    };
    let mut effects = step.effects.iter();
    let first = effects.find(|it| matches!(it, Effect::Persist(_) | Effect::Send { .. }));
    !is_changed || !matches!(first, Some(Effect::Send { .. }))
}
