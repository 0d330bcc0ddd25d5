//! Replaces every term or ballot in the values of Raft and Multi-Paxos. Snapshots are not
//! supported.

use quorate::protocol::Protocol;
use quorate::replicated_log::{Batch, Entries, Output, Position, StateMachine, Term};
use quorate::{multi_paxos, raft};
use quorate_checker::{Renaming, RoundMap};

use crate::adapter::{Message, Node};

/// Gives a term its new number.
pub(crate) type Map<'a> = &'a mut dyn FnMut(Term) -> Term;

/// A value that may mention terms or ballots. Its own or its sender's is visited first.
pub trait Renumber: Clone {
    /// Replaces each of them.
    fn renumber(&mut self, to: Map<'_>);

    /// Returns a copy in which each of them is replaced.
    #[must_use]
    fn renumbered(&self, to: Map<'_>) -> Self {
        let mut new = self.clone();
        new.renumber(to);
        new
    }
}

/// Extends `functions` to replace the terms or ballots in all protocol values.
pub fn renumbered<P, H>(functions: Renaming<Node<P>, H, RoundMap>) -> Renaming<Node<P>, H, RoundMap>
where
    P: Protocol<State: Renumber, Message: Renumber, Output: Renumber, Durable: Renumber>
        + Clone
        + 'static,
{
    fn mapped<T: Renumber>(value: &T, to: &RoundMap) -> T {
        value.renumbered(&mut |it| to.of(it))
    }
    (functions.state(mapped).storage(mapped)).message(|message, to| match message {
        Message::Peer(it) => Message::Peer(mapped(it, to)),
        Message::Output(it) => Message::Output(mapped(it, to)),
        Message::Request(_) | Message::Observation(_) => message.clone(),
    })
}

impl Renumber for Term {
    fn renumber(&mut self, to: Map<'_>) {
        *self = to(*self);
    }
}

impl Renumber for Position {
    fn renumber(&mut self, to: Map<'_>) {
        self.term.renumber(to);
    }
}

impl<C: Clone> Renumber for Entries<C> {
    fn renumber(&mut self, to: Map<'_>) {
        *self = self
            .batches()
            .map(|it| Batch::new(to(it.term()), it.to_vec()))
            .collect();
    }
}

impl<M: StateMachine> Renumber for Output<M> {
    fn renumber(&mut self, to: Map<'_>) {
        match self {
            Self::Leads { term } => term.renumber(to),
            Self::Committed { by, term, .. } => (*by, *term) = (to(*by), to(*term)),
            _ => {}
        }
    }
}

impl<M: StateMachine> Renumber for raft::State<M> {
    fn renumber(&mut self, to: Map<'_>) {
        self.term.renumber(to);
        self.log.renumber(to);
    }
}

impl<M: StateMachine> Renumber for raft::Durable<M> {
    fn renumber(&mut self, to: Map<'_>) {
        self.term.renumber(to);
        self.log.renumber(to);
    }
}

/// The term of a message's sender.
fn term_of<M: StateMachine>(message: &mut raft::Message<M>) -> &mut Term {
    use raft::Message::*;
    let (RequestVote { term, .. }
    | RequestPreVote { term, .. }
    | RequestVoteInTransfer { term, .. }
    | Vote { term, .. }
    | PreVote { term, .. }
    | AppendEntries { term, .. }
    | Commit { term, .. }
    | Appended { term, .. }
    | NotAppended { term, .. }
    | InstallSnapshot { term, .. }
    | Received { term, .. }
    | TimeoutNow { term }
    | Reminder { term, .. }
    | StaleTerm { term }) = message;
    term
}

impl<M: StateMachine> Renumber for raft::Message<M> {
    fn renumber(&mut self, to: Map<'_>) {
        term_of(self).renumber(to);
        match self {
            Self::RequestVote { last, .. }
            | Self::RequestPreVote { last, .. }
            | Self::RequestVoteInTransfer { last, .. }
            | Self::Commit { last, .. } => last.renumber(to),
            Self::AppendEntries {
                previous, entries, ..
            } => {
                previous.renumber(to);
                entries.renumber(to);
            }
            Self::Reminder { acknowledged, .. } => acknowledged.renumber(to),
            Self::NotAppended { conflict, .. } => *conflict = conflict.map(to),
            _ => {}
        }
    }
}

impl<M: StateMachine> Renumber for multi_paxos::State<M> {
    fn renumber(&mut self, to: Map<'_>) {
        self.promised.renumber(to);
        self.log.renumber(to);
        match &mut self.role {
            multi_paxos::Role::Candidate(it) => it.adopted.renumber(to),
            multi_paxos::Role::Leader(it) => it
                .inherited
                .iter_mut()
                .for_each(|it| it.ballot.renumber(to)),
            _ => {}
        }
    }
}

impl<M: StateMachine> Renumber for multi_paxos::Durable<M> {
    fn renumber(&mut self, to: Map<'_>) {
        self.promised.renumber(to);
        self.log.renumber(to);
    }
}

impl<M: StateMachine> Renumber for multi_paxos::Message<M> {
    fn renumber(&mut self, to: Map<'_>) {
        match self {
            Self::Promise {
                ballot,
                votes: entries,
                ..
            }
            | Self::Accept {
                ballot, entries, ..
            } => {
                ballot.renumber(to);
                entries.renumber(to);
            }
            Self::RequestPreVoteHolding { ballot, held }
            | Self::PrepareHolding { ballot, held }
            | Self::Learn {
                ballot,
                chosen: held,
            } => (*ballot, held.ballot) = (to(*ballot), to(held.ballot)),
            Self::Prepare { ballot, .. }
            | Self::Accepted { ballot, .. }
            | Self::Missing { ballot, .. }
            | Self::Commit { ballot, .. }
            | Self::Rejected { ballot }
            | Self::RequestPreVote { ballot }
            | Self::PreVote { ballot }
            | Self::Promising { ballot }
            | Self::Reminder { ballot, .. }
            | Self::Fingerprint { ballot, .. }
            | Self::TimeoutNow { ballot } => ballot.renumber(to),
            _ => {}
        }
    }
}

impl<M: StateMachine> Renumber for multi_paxos::Output<M> {
    fn renumber(&mut self, to: Map<'_>) {
        match self {
            Self::Chosen { entries, .. } => entries.renumber(to),
            Self::Common(it) => it.renumber(to),
            _ => {}
        }
    }
}
