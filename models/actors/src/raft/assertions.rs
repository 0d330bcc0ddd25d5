//! What each step of Raft implies.

use quorate::protocol::ProcessSet;
use quorate::raft::{self, Rules, StateMachine};
use quorate_actors::assertions::{Assertions, Step};
use quorate_actors::settings::LogSettings;

type Raft<M> = raft::Raft<M, &'static dyn Rules>;

/// The assertions on each step. `voters` are those of the first membership.
pub fn assertions<M: StateMachine + 'static>(
    _voters: ProcessSet,
    _settings: LogSettings,
) -> Assertions<Raft<M>> {
    Assertions::new().assert("a message carries its sender's term", carries_the_term)
}

fn carries_the_term<M: StateMachine>(step: &Step<'_, Raft<M>>) -> bool {
    step.sent()
        .all(|(_, message)| message.term() == step.after.term)
}
