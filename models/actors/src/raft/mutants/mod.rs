//! Wrong rules, effects and recoveries of Raft, for any state machine.

use quorate::protocol::Effect;
use quorate::raft::{self, Message, State, StateMachine};

use super::Raft;

mod elections;
mod logs;
mod service;

pub use service::mutants as of_service;

type Code<M> = super::Code<Raft<M>, dyn raft::Rules>;
type Mutant<M> = super::Mutant<Raft<M>, dyn raft::Rules>;
type Effects<M> = Vec<Effect<Raft<M>>>;

/// The mutants of the model without clients.
pub fn of_log<M: StateMachine>() -> Vec<Mutant<M>> {
    itertools::concat([
        elections::terms_and_votes(),
        elections::extensions(),
        logs::replication(),
        logs::disks(),
    ])
}

/// Applies `change` to each message that a step sends.
fn each_sent<M: StateMachine>(
    mut effects: Effects<M>,
    change: impl Fn(&mut Message<M>),
) -> Effects<M> {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect {
            change(message);
        }
    }
    effects
}

/// Removes the messages that `is_unsent` selects.
fn unsent<M: StateMachine>(
    mut effects: Effects<M>,
    is_unsent: fn(&Message<M>) -> bool,
) -> Effects<M> {
    effects.retain(|effect| !matches!(effect, Effect::Send { message, .. } if is_unsent(message)));
    effects
}

fn leader<M: StateMachine>(server: &State<M>) -> Option<&raft::Leader<M>> {
    match &server.role {
        raft::Role::Leader(leader) => Some(leader),
        _ => None,
    }
}
