//! What each step of Multi-Paxos implies.

use quorate::multi_paxos::{self, Rules};
use quorate::replicated_log::StateMachine;
use quorate_actors::assertions::{Assertions, Step};
use quorate_actors::settings::LogSettings;

type MultiPaxos<M> = multi_paxos::MultiPaxos<M, &'static dyn Rules>;

/// The assertions on each step.
pub fn assertions<M: StateMachine + 'static>(
    _servers: u8,
    _settings: LogSettings,
) -> Assertions<MultiPaxos<M>> {
    Assertions::new().assert("promises only grow", keeps_promise)
}

fn keeps_promise<M: StateMachine>(step: &Step<'_, MultiPaxos<M>>) -> bool {
    step.before.promised <= step.after.promised
}
