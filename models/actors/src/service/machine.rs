//! The state machine in its two roles: as the replicated state, and as the specification.

use std::fmt::{self, Debug};

use derive_where::derive_where;
use quorate::raft::{OrMembership, WithMembers};
use quorate::replicated_log::{self, ENTRY_BYTES, Membership, StateMachine, Ticket};
use serde::{Deserialize, Serialize};
use stateright::semantics::SequentialSpec;

use super::audit::Audit;

/// A state machine that the checker's threads can share.
pub trait Machine: StateMachine + Send + Sync {}

impl<M: StateMachine + Send + Sync> Machine for M {}

/// What the servers replicate: the machine `M`, a record of its commands, and the membership.
pub type Replicated<M> = WithMembers<Audited<M>>;

pub type Command<M> = OrMembership<Tagged<<M as StateMachine>::Command>>;
pub type Reply<M> = OrMembership<<M as StateMachine>::Reply>;
pub type Entry<M> = replicated_log::Entry<Command<M>>;
pub type Request<M> = replicated_log::Request<Replicated<M>>;
pub type Output<M> = replicated_log::Output<Replicated<M>>;

/// An operation of the machine.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Operation<M: Machine> {
    Command(M::Command),
    Query(M::Query),
}

/// A single copy of the machine, which defines the correct replies.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct Specification<M>(M);

impl<M: Machine> SequentialSpec for Specification<M> {
    type Op = Operation<M>;
    type Ret = Reply<M>;

    fn invoke(&mut self, operation: &Operation<M>) -> Reply<M> {
        OrMembership::Machine(match operation {
            Operation::Command(command) => self.0.apply(command),
            Operation::Query(query) => self.0.query(query),
        })
    }
}

/// A command with the ticket of its operation, which tells equal commands apart.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Tagged<C> {
    /// The ticket of the request.
    pub ticket: Ticket,
    /// The command for the machine.
    pub command: C,
}

/// The ticket of the client's request that created an entry.
pub fn ticket_of<M: Machine>(entry: &Entry<M>) -> Option<Ticket> {
    match entry {
        replicated_log::Entry::OpenSession { ticket, .. } => Some(*ticket),
        replicated_log::Entry::Command {
            command: OrMembership::Machine(tagged),
            ..
        } => Some(tagged.ticket),
        _ => None,
    }
}

pub fn membership_in<M: Machine>(entry: &Entry<M>) -> Option<Membership> {
    match entry {
        replicated_log::Entry::Command {
            command: OrMembership::Membership(membership),
            ..
        } => Some(*membership),
        _ => None,
    }
}

/// A machine that records each command that it applies. Replies alone need not reveal that a
/// command was applied twice.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Audited<M> {
    pub machine: M,
    pub tickets: Audit,
}

/// The first chunk carries the tickets too, because a chunk of their own would add states.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Chunk<C> {
    First(Audit, Option<C>),
    Next(C),
}

impl<M: Machine> StateMachine for Audited<M> {
    type Command = Tagged<M::Command>;
    type Query = M::Query;
    type Reply = M::Reply;
    type Chunk = Chunk<M::Chunk>;

    fn apply(&mut self, tagged: &Self::Command) -> M::Reply {
        self.tickets.push(tagged.ticket);
        self.machine.apply(&tagged.command)
    }

    fn query(&self, query: &M::Query) -> M::Reply {
        self.machine.query(query)
    }

    fn snapshot(&self) -> Vec<Self::Chunk> {
        let mut own = self.machine.snapshot().into_iter();
        if self.tickets.is_empty() {
            return own.map(Chunk::Next).collect();
        }
        let mut chunks = vec![Chunk::First(self.tickets.clone(), own.next())];
        chunks.extend(own.map(Chunk::Next));
        chunks
    }

    fn restore(chunks: &[Self::Chunk]) -> Option<Self> {
        let mut tickets = Audit::default();
        let mut own = Vec::new();
        for chunk in chunks.iter().cloned() {
            match chunk {
                Chunk::First(applied, chunk) => {
                    tickets = applied;
                    own.extend(chunk);
                }
                Chunk::Next(chunk) => own.push(chunk),
            }
        }
        let machine = M::restore(&own)?;
        Some(Self { machine, tickets })
    }

    /// All commands have one size, so that a scenario's limits count entries for any machine.
    fn size(_: &Self::Command) -> usize {
        ENTRY_BYTES
    }

    fn chunk_size(_: &Self::Chunk) -> usize {
        ENTRY_BYTES
    }
}

impl<C: Debug> Debug for Tagged<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.command.fmt(f)
    }
}
