//! Rules for discarding the registers' obsolete messages, whose delivery can no longer have any
//! effect.

use quorate::paxos::{self, Ballot, Progress};
use quorate::registers::{Kept, Message, Register, Role};
use quorate::replication::Ticket;
use quorate_system::Knowledge;

use super::AnyRegisters;
use crate::paxos::application::{has_passed, is_busy, is_preparing};
use crate::register::Value;
use crate::replication::Key;

/// The id of the rule that discards a message once its receiver has stored the chosen value.
pub const SETTLED: usize = 0;
/// The id of the rule that discards a message if it belongs to a ballot or a read that has ended.
pub const PAST: usize = 1;
/// The number of rules.
pub const RULES: usize = 2;

/// A message is discarded only if the states of both its sender and its receiver allow that. This
/// function checks the sender's state, under the given `rule` (`SETTLED` or `PAST`).
///
/// A receiver that knows the chosen value may reply with that value, so discarding `message` also
/// loses the reply. The callback `is_answered_in_vain` says whether that loss is harmless. For
/// soundness, it must return false unless the sender would ignore the reply.
pub fn is_past_for_sender<'a, P: AnyRegisters>(
    rule: usize,
    message: &Message<Key, Value>,
    sender: Knowledge<'a, P>,
    is_answered_in_vain: impl Fn(Knowledge<'a, P>, Key) -> bool,
) -> bool {
    use paxos::Message::{Accept, Accepted, Decision, Inquire, Prepare, Promise, Rejected};
    match (rule, message) {
        (SETTLED, Message::Decree { key, message, .. }) => match message {
            Prepare { .. } | Accept { .. } | Inquire => is_answered_in_vain(sender, *key),
            Promise { .. } | Rejected { .. } | Accepted { .. } | Decision { .. } => true,
        },
        (SETTLED, _) => false,
        (_, Message::Decree { key, message, .. }) => match message {
            Prepare { ballot } | Accept { ballot, .. } => {
                is_past(sender, *key, *ballot, is_busy) && is_answered_in_vain(sender, *key)
            }
            Promise { .. } | Rejected { .. } => true,
            Accepted { .. } | Decision { .. } | Inquire => false,
        },
        (_, Message::Poll { key, ticket }) => {
            !is_waiting(sender, *key, *ticket) && is_answered_in_vain(sender, *key)
        }
        (_, Message::Vote { .. }) => true,
    }
}

/// Whether the receiver's state allows `message` to be discarded under the given `rule` (`SETTLED`
/// or `PAST`). The sender's state must allow it too.
pub fn is_past_for_receiver<P: AnyRegisters>(
    rule: usize,
    message: &Message<Key, Value>,
    receiver: Knowledge<'_, P>,
) -> bool {
    use paxos::Message::{Accept, Accepted, Decision, Inquire, Prepare, Promise, Rejected};
    let (Message::Decree { key, .. } | Message::Poll { key, .. } | Message::Vote { key, .. }) =
        message;
    match (rule, message) {
        (SETTLED, _) => has_written(receiver, *key),
        (_, Message::Decree { message, .. }) => match message {
            Prepare { ballot } => has_promised(receiver, *key, |promised| promised >= *ballot),
            Accept { ballot, .. } => has_promised(receiver, *key, |promised| promised > *ballot),
            Promise { ballot, .. } => is_past(receiver, *key, *ballot, is_preparing),
            Rejected { ballot, .. } => is_past(receiver, *key, *ballot, is_busy),
            Accepted { .. } | Decision { .. } | Inquire => false,
        },
        (_, Message::Poll { .. }) => true,
        (_, Message::Vote { ticket, .. }) => !is_waiting(receiver, *key, *ticket),
    }
}

/// Whether a node has stored the chosen value.
pub fn has_written<P: AnyRegisters>(node: Knowledge<'_, P>, key: Key) -> bool {
    matches!(node.durable.0.get(&key), Some(Kept::Chosen(_)))
}

/// Whether `node` has promised a ballot that satisfies `is_wanted`, or has stored the chosen value.
///
/// Storing the chosen value is like promising an infinitely high ballot, because the node never
/// promises or votes again.
fn has_promised<P: AnyRegisters>(
    node: Knowledge<'_, P>,
    key: Key,
    is_wanted: impl Fn(Ballot) -> bool,
) -> bool {
    match node.durable.0.get(&key) {
        Some(Kept::Decree(durable)) => durable.promised.is_some_and(is_wanted),
        Some(Kept::Chosen(_)) => true,
        None => false,
    }
}

/// Whether the proposer at `node` has permanently left certain phases of `ballot`. The predicate
/// `progress` selects the phases: for example, `is_preparing` selects phase 1.
fn is_past<P: AnyRegisters>(
    node: Knowledge<'_, P>,
    key: Key,
    ballot: Ballot,
    progress: fn(&Progress<Value>) -> bool,
) -> bool {
    let durable = match node.durable.0.get(&key) {
        Some(Kept::Decree(durable)) => durable,
        Some(Kept::Chosen(_)) => return true,
        None => return false,
    };
    let register = node.state.and_then(|knows| knows.get(&key));
    let knows = match register {
        Some(Register::Open(decree)) => match decree.role(Role::Proposer) {
            paxos::State::Proposer(proposer) => Some(proposer),
            _ => None,
        },
        _ => None,
    };
    has_passed(durable, knows, ballot, progress)
}

fn is_waiting<P: AnyRegisters>(node: Knowledge<'_, P>, key: Key, ticket: Ticket) -> bool {
    let register = node.state.and_then(|knows| knows.get(&key));
    matches!(register, Some(Register::Open(decree)) if decree.is_pending(ticket))
}
