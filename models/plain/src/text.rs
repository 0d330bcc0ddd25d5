//! The text of steps and states, for counterexamples and for the Explorer.
//!
//! Processes have their protocol's names. Stateright's ids would be a second numbering, because
//! Raft counts its servers from 1.

use std::fmt::Debug;

use quorate::protocol::Protocol;
use stateright::Expectation;
use stateright::actor::{ActorModelAction, ActorModelState, Id};

use crate::adapter::{Msg, Process, process_id};

pub type Action<P> = ActorModelAction<
    Msg<<P as Protocol>::Message, <P as Protocol>::Request>,
    <P as Protocol>::Timer,
    (),
>;

pub fn kind(expectation: &Expectation) -> &'static str {
    match expectation {
        Expectation::Always => "always",
        Expectation::Eventually => "eventually",
        Expectation::Sometimes => "sometimes",
    }
}

pub fn describe_action<P: Protocol>(protocol: &P, action: &Action<P>) -> String {
    let name = |id: &Id| protocol.name(process_id(*id));
    match action {
        ActorModelAction::Deliver { src, dst, msg } => match msg {
            Msg::Peer(message) => format!("{} receives {message:?} from {}", name(dst), name(src)),
            Msg::Request(request) => format!("{} receives the request {request:?}", name(dst)),
        },
        ActorModelAction::Drop(lost) => format!("{:?} to {} is lost", lost.msg, name(&lost.dst)),
        ActorModelAction::Timeout(id, timer) => format!("{}'s timer {timer:?} fires", name(id)),
        ActorModelAction::Crash(id) => format!("{} crashes", name(id)),
        ActorModelAction::Recover(id) => format!("{} restarts", name(id)),
        ActorModelAction::SelectRandom { .. } => unreachable!("a protocol is deterministic"),
    }
}

/// One line for each process, and one for the history.
pub fn describe_state<P: Protocol, H: Debug>(
    protocol: &P,
    state: &ActorModelState<Process<P>, H>,
) -> Vec<String> {
    let mut lines = Vec::new();
    for (index, process) in state.actor_states.iter().enumerate() {
        let name = protocol.name(process_id(Id::from(index)));
        let down = if state.crashed[index] { " (down)" } else { "" };
        lines.push(format!("{name}{down}: {:?}", process.memory));
    }
    lines.push(format!("history: {:?}", state.history));
    lines
}
