//! Obsolete (spent) messages, whose delivery can no longer have any effect. Models discard them,
//! and each search [checks](quorate_system::System::check_forgetting) that this is sound.
//!
//! A server's durable term never decreases, even across a crash. Once a message's term is too old
//! for its receiver, it therefore stays too old.

use quorate::protocol::ProcessId;
use quorate::raft::{Durable, Message, Role, State, StateMachine, Term};

/// Whether `message` is a response that comes too late to affect its receiver, such as a vote for a
/// server that is no longer a candidate. `knows` is the receiver's volatile state, and `term` is
/// the receiver's durable term.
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
        | Message::Reminder { .. }
        | Message::InstallSnapshot { .. } => false,
    }
}

/// Whether a server with the persistent state `durable` will always reject `request`.
///
/// Such a request can still have an effect: the rejection carries the server's term, and a
/// requester with a lower term adopts it.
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
