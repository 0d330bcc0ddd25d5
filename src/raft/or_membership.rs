//! The default encoding of [`WithMembers`](super::WithMembers). It tags each value as either a
//! membership or a value of the wrapped state machine.

use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use super::{Encoding, Membership, StateMachine};

/// A command, reply or snapshot chunk of [`WithMembers`](super::WithMembers).
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OrMembership<T> {
    /// A value of the wrapped state machine.
    Machine(T),
    /// A membership.
    Membership(Membership),
}

impl<T: Debug> Debug for OrMembership<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Machine(value) => value.fmt(f),
            Self::Membership(membership) => membership.fmt(f),
        }
    }
}

impl<T> OrMembership<T> {
    fn split(&self) -> Result<&T, Membership> {
        match self {
            Self::Machine(value) => Ok(value),
            Self::Membership(membership) => Err(*membership),
        }
    }
}

impl<M: StateMachine> Encoding<M> for Option<Membership> {
    type Command = OrMembership<M::Command>;
    type Reply = OrMembership<M::Reply>;
    type Chunk = OrMembership<M::Chunk>;

    const ENDS_SNAPSHOT: bool = false;

    fn decode_command(command: &Self::Command) -> Result<&M::Command, Membership> {
        command.split()
    }

    fn encode_update(update: Membership) -> Self::Command {
        OrMembership::Membership(update)
    }

    fn encode_reply(reply: Result<M::Reply, &Membership>) -> Self::Reply {
        reply.map_or_else(|it| OrMembership::Membership(*it), OrMembership::Machine)
    }

    fn decode_chunk(chunk: &Self::Chunk) -> Result<&M::Chunk, Self> {
        chunk.split().map_err(Some)
    }

    fn encode_chunk(chunk: M::Chunk) -> Self::Chunk {
        OrMembership::Machine(chunk)
    }

    fn encode_state(&self, _: &M) -> Self::Chunk {
        OrMembership::Membership(self.expect("the default state has no chunk"))
    }

    fn size(command: &Self::Command) -> usize {
        command.split().map_or(size_of::<Membership>(), M::size)
    }

    fn chunk_size(chunk: &Self::Chunk) -> usize {
        chunk.split().map_or(size_of::<Membership>(), M::chunk_size)
    }
}
