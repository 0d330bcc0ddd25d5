//! A wrapper that lets the cluster of any state machine change its members.

use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;

use super::{Membership, StateMachine};
use crate::protocol::Data;

/// The state machine `M`, and the last membership that was applied. With another [`MemberState`]
/// `S`, such as [`Changes`](crate::roster::Changes), it also keeps other facts about the members.
///
/// To change the members, propose the result of [`Membership::change_to`] to the leader, alone and
/// without a session. [`State::members`](super::State::members) shows the progress. The leader
/// refuses with [`Refusal::Full`](super::Refusal::Full) if the proposal was not derived from its
/// latest membership, or if that membership is not committed yet. So a delayed proposal cannot undo
/// a later one.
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
pub struct WithMembers<M, S = Option<Membership>> {
    /// The wrapped state machine.
    pub machine: M,
    /// The replicated state about the members. It has its default value until the first change.
    pub membership: S,
}

/// The replicated facts about a cluster's members. The default is a cluster that has not changed.
pub trait MemberState: Clone + Debug + Default + Eq + Hash + 'static {
    /// An update to the member state. Every [`Membership`] converts into an update.
    type Update: From<Membership>;

    /// Applies a committed update.
    fn apply(&mut self, update: Self::Update);

    /// The last membership that was applied.
    fn membership(&self) -> Option<Membership>;

    /// The membership in an update, if the update is a configuration entry.
    fn membership_in(update: &Self::Update) -> Option<Membership>;
}

impl MemberState for Option<Membership> {
    type Update = Membership;

    fn apply(&mut self, update: Membership) {
        *self = Some(update);
    }

    fn membership(&self) -> Option<Membership> {
        *self
    }

    fn membership_in(update: &Membership) -> Option<Membership> {
        Some(*update)
    }
}

/// How a [`MemberState`] shares commands, replies and snapshots with the state machine `M`. An
/// encoding only converts values, and contains no protocol logic. In each `Result`, `Ok` belongs to
/// `M` and `Err` to the members.
pub trait Encoding<M: StateMachine>: MemberState {
    /// A command of `M`, or an update.
    type Command: Data;
    /// A reply of `M`, or the reply to an update.
    type Reply: Data;
    /// A chunk of `M`, or the member state.
    type Chunk: Data;

    /// Whether the member state is the last chunk of a snapshot. Otherwise it is the first.
    const ENDS_SNAPSHOT: bool;

    /// The contents of a command.
    fn decode_command(command: &Self::Command) -> Result<&M::Command, Self::Update>;

    /// The command that holds an update.
    fn encode_update(update: Self::Update) -> Self::Command;

    /// The reply that holds a reply of `M`, or acknowledges an update.
    fn encode_reply(reply: Result<M::Reply, &Self::Update>) -> Self::Reply;

    /// The contents of a chunk.
    fn decode_chunk(chunk: &Self::Chunk) -> Result<&M::Chunk, Self>;

    /// The chunk that holds a chunk of `M`.
    fn encode_chunk(chunk: M::Chunk) -> Self::Chunk;

    /// The chunk that holds this state, in a snapshot of `machine`. Never called for the default.
    fn encode_state(&self, machine: &M) -> Self::Chunk;

    /// See [`StateMachine::size`].
    fn size(command: &Self::Command) -> usize;

    /// See [`StateMachine::chunk_size`].
    fn chunk_size(chunk: &Self::Chunk) -> usize;
}

impl<M: StateMachine, S: Encoding<M>> StateMachine for WithMembers<M, S> {
    type Command = S::Command;
    type Query = M::Query;
    type Reply = S::Reply;
    type Chunk = S::Chunk;

    const CHANGES_MEMBERS: bool = true;

    #[inline]
    fn apply(&mut self, command: &S::Command) -> S::Reply {
        match S::decode_command(command) {
            Ok(command) => S::encode_reply(Ok(self.machine.apply(command))),
            Err(update) => {
                let reply = S::encode_reply(Err(&update));
                self.membership.apply(update);
                reply
            }
        }
    }

    fn query(&self, query: &M::Query) -> S::Reply {
        S::encode_reply(Ok(self.machine.query(query)))
    }

    fn snapshot(&self) -> Vec<S::Chunk> {
        let chunks = self.machine.snapshot().into_iter().map(S::encode_chunk);
        let has_changed = self.membership != S::default();
        let state = has_changed.then(|| self.membership.encode_state(&self.machine));
        match S::ENDS_SNAPSHOT {
            true => chunks.chain(state).collect(),
            false => state.into_iter().chain(chunks).collect(),
        }
    }

    fn restore(chunks: &[S::Chunk]) -> Option<Self> {
        let outermost = match S::ENDS_SNAPSHOT {
            true => chunks.split_last(),
            false => chunks.split_first(),
        };
        let (membership, chunks) = outermost
            .and_then(|(chunk, rest)| Some((S::decode_chunk(chunk).err()?, rest)))
            .unwrap_or((S::default(), chunks));
        let chunks = (chunks.iter()).map(|chunk| S::decode_chunk(chunk).ok().cloned());
        Some(Self {
            machine: M::restore(&chunks.collect::<Option<Vec<_>>>()?)?,
            membership,
        })
    }

    fn size(command: &S::Command) -> usize {
        S::size(command)
    }

    fn chunk_size(chunk: &S::Chunk) -> usize {
        S::chunk_size(chunk)
    }

    fn membership(&self) -> Option<Membership> {
        self.membership.membership()
    }

    #[inline]
    fn membership_in(command: &S::Command) -> Option<Membership> {
        S::membership_in(&S::decode_command(command).err()?)
    }

    fn concerns_members(command: &S::Command) -> bool {
        S::decode_command(command).is_err()
    }

    fn membership_command(membership: Membership) -> Option<S::Command> {
        Some(S::encode_update(membership.into()))
    }
}
