//! Obsolete (spent) messages, whose delivery can no longer have any effect. Models discard them,
//! and each search [checks](crate::system::System::check_forgetting) that this is sound.
//!
//! Terms never decrease, even across a crash. A message that is obsolete because of its old term
//! therefore stays obsolete, and causes no new response.

use quorate::protocol::ProcessId;
use quorate::raft::{Durable, Message, Role, State, StateMachine, Term};

/// Whether `message` is a *late* response, which can no longer affect its receiver. `knows` is the
/// receiver's volatile state, and `term` is its durable term.
///
/// A response from an earlier term is always late. In the current term, `StaleTerm` and refused
/// votes or pre-votes are late. A granted vote is late once the receiver stops being a candidate.
pub fn is_late<M: StateMachine>(
    message: &Message<M>,
    knows: Option<&State<M>>,
    term: Term,
) -> bool {
    let is_candidate = |of: Term| {
        knows.is_some_and(|knows| knows.term == of && matches!(knows.role, Role::Candidate { .. }))
    };
    match message {
        Message::Vote { term: of, granted } => {
            *of < term || *of == term && !(*granted && is_candidate(*of))
        }
        Message::PreVote { term: of, granted } => *of < term || *of == term && !granted,
        Message::StaleTerm { term: of } => *of <= term,
        Message::Appended { term: of, .. }
        | Message::NotAppended { term: of, .. }
        | Message::Received { term: of, .. }
        | Message::TimeoutNow { term: of } => *of < term,
        Message::RequestVote { .. }
        | Message::RequestVoteInTransfer { .. }
        | Message::RequestPreVote { .. }
        | Message::AppendEntries { .. }
        | Message::Commit { .. }
        | Message::InstallSnapshot { .. } => false,
    }
}

/// Whether a server with the persistent state `durable` will always reject `request`. The rejection
/// can still affect a requester whose term is lower.
pub fn is_rejected<M: StateMachine>(
    request: &Message<M>,
    from: ProcessId,
    durable: &Durable<M>,
) -> bool {
    let has_voted = durable.voted_for.is_some_and(|voted_for| voted_for != from);
    match request {
        Message::RequestVote { term, .. } | Message::RequestVoteInTransfer { term, .. } => {
            *term < durable.term || *term == durable.term && has_voted
        }
        Message::RequestPreVote { term, .. }
        | Message::AppendEntries { term, .. }
        | Message::Commit { term, .. }
        | Message::InstallSnapshot { term, .. } => *term < durable.term,
        _ => false,
    }
}
