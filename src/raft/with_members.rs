//! A wrapper that lets the cluster of any state machine change its members.

use alloc::vec::Vec;
use core::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use super::{Membership, StateMachine};

/// The state machine `M`, and the last membership that was applied.
///
/// To change the members, propose the result of [`Membership::change_to`] to the leader, alone and
/// without a session. [`State::members`](super::State::members) shows the progress. The leader
/// refuses with [`Refusal::Full`](super::Refusal::Full) if the proposal was not derived from its
/// latest membership, or that is not committed yet. So a delayed proposal cannot undo a later one.
///
/// ```
/// use quorate::cluster::Cluster;
/// use quorate::protocol::{ProcessId, ProcessSet};
/// use quorate::raft::{Limits, Membership, OrMembership, Proposal, Raft, Register, Request};
/// use quorate::raft::{Timer, WithMembers};
///
/// let set = |ids: [u16; 3]| ProcessSet::from_iter(ids.map(ProcessId));
/// let (old, new, leader) = (set([0, 1, 2]), set([0, 1, 3]), ProcessId(0));
/// let raft = Raft::<WithMembers<Register>>::new(4, Limits::default())?.with_voters(old)?;
/// let mut cluster = Cluster::without_disks(raft, 0);
/// cluster.expire(leader, Timer::Election);
/// cluster.settle();
///
/// let command = OrMembership::Membership(Membership::new(old).change_to(new)?);
/// cluster.submit(leader, Request::Propose(vec![Proposal::Command { origin: None, command }]));
/// cluster.settle();
/// let members = cluster.state(ProcessId(3)).unwrap().members(old);
/// assert_eq!(members.committed.voters, new);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub struct WithMembers<M> {
    /// The wrapped state machine.
    pub machine: M,
    /// `None` until the first change.
    pub membership: Option<Membership>,
}

/// A command, reply or snapshot chunk of [`WithMembers`].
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

impl<M: StateMachine> StateMachine for WithMembers<M> {
    type Command = OrMembership<M::Command>;
    type Query = M::Query;
    type Reply = OrMembership<M::Reply>;
    type Chunk = OrMembership<M::Chunk>;

    const CHANGES_MEMBERS: bool = true;

    fn apply(&mut self, command: &Self::Command) -> Self::Reply {
        match command {
            OrMembership::Machine(command) => OrMembership::Machine(self.machine.apply(command)),
            OrMembership::Membership(membership) => {
                OrMembership::Membership(*self.membership.insert(*membership))
            }
        }
    }

    fn query(&self, query: &M::Query) -> Self::Reply {
        OrMembership::Machine(self.machine.query(query))
    }

    fn snapshot(&self) -> Vec<Self::Chunk> {
        let membership = self.membership.map(OrMembership::Membership);
        let chunks = (self.machine.snapshot().into_iter()).map(OrMembership::Machine);
        membership.into_iter().chain(chunks).collect()
    }

    fn restore(chunks: &[Self::Chunk]) -> Option<Self> {
        let (membership, chunks) = match chunks {
            [OrMembership::Membership(membership), rest @ ..] => (Some(*membership), rest),
            all => (None, all),
        };
        let chunks = chunks.iter().map(|chunk| match chunk {
            OrMembership::Machine(chunk) => Some(chunk.clone()),
            OrMembership::Membership(_) => None,
        });
        Some(Self {
            machine: M::restore(&chunks.collect::<Option<Vec<_>>>()?)?,
            membership,
        })
    }

    fn size(command: &Self::Command) -> usize {
        match command {
            OrMembership::Machine(command) => M::size(command),
            OrMembership::Membership(_) => size_of::<Membership>(),
        }
    }

    fn chunk_size(chunk: &Self::Chunk) -> usize {
        match chunk {
            OrMembership::Machine(chunk) => M::chunk_size(chunk),
            OrMembership::Membership(_) => size_of::<Membership>(),
        }
    }

    fn membership(&self) -> Option<Membership> {
        self.membership
    }

    fn membership_in(command: &Self::Command) -> Option<Membership> {
        match command {
            OrMembership::Machine(_) => None,
            OrMembership::Membership(membership) => Some(*membership),
        }
    }

    fn membership_command(membership: Membership) -> Option<Self::Command> {
        Some(OrMembership::Membership(membership))
    }
}
