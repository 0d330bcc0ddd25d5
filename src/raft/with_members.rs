//! A wrapper that adds support for membership changes to any state machine.

use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;

use super::{Index, Membership, StateMachine};
use crate::protocol::Data;

/// Wraps the state machine `M`, and tracks the most recently applied membership. To replicate more
/// data about the members, use another [`MemberState`] as `S`, such as
/// [`Changes`](crate::roster::Changes).
///
/// To change the members, propose the result of [`Membership::change_to`] to the leader. The
/// proposal must be alone in its request, and must have no session.
/// [`State::members`](super::State::members) shows the progress.
///
/// A delayed proposal must not undo a later one. The leader therefore refuses a proposal with
/// [`Refusal::Full`](super::Refusal::Full) if either of these holds:
///
/// - The proposal was not derived from the leader's latest membership.
/// - The leader's latest membership is not committed yet.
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

/// Replicated data about a cluster's members. The default value means that the membership has never
/// changed.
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

/// Lets the state machine `M` and a [`MemberState`] share the same command, reply and chunk types.
/// An encoding only converts values, and contains no protocol logic.
///
/// `Result` does not signal failure here: `Ok` holds a value for `M`, and `Err` holds a value for
/// the member state.
pub trait Encoding<M: StateMachine>: MemberState {
    /// Either a command for `M` or an update to the member state.
    type Command: Data;
    /// Either a reply from `M` or the acknowledgement of an update.
    type Reply: Data;
    /// A snapshot chunk that holds either a chunk from `M` or the member state.
    type Chunk: Data;

    /// Whether the member state is the last chunk of a snapshot. Otherwise it is the first.
    const ENDS_SNAPSHOT: bool;

    /// Returns `Ok` with a command for `M`, or `Err` with an update to the member state.
    fn decode_command(command: &Self::Command) -> Result<&M::Command, Self::Update>;

    /// Wraps an update in a command.
    fn encode_update(update: Self::Update) -> Self::Command;

    /// Wraps a reply from `M`, or creates the acknowledgement of an update.
    fn encode_reply(reply: Result<M::Reply, &Self::Update>) -> Self::Reply;

    /// Returns `Ok` with a chunk from `M`, or `Err` with the member state.
    fn decode_chunk(chunk: &Self::Chunk) -> Result<&M::Chunk, Self>;

    /// Wraps one of `M`'s snapshot chunks.
    fn encode_chunk(chunk: M::Chunk) -> Self::Chunk;

    /// Encodes this member state as a chunk to add to a snapshot of `machine`. Never called on the
    /// default state, which snapshots omit.
    fn encode_state(&self, machine: &M) -> Self::Chunk;

    /// See [`StateMachine::size`].
    fn size(command: &Self::Command) -> usize;

    /// See [`StateMachine::chunk_size`].
    fn chunk_size(chunk: &Self::Chunk) -> usize;
}

impl<M: StateMachine, S: Encoding<M>> WithMembers<M, S> {
    /// Applies a membership update, or passes any other command to `apply`.
    #[inline]
    fn dispatch(
        &mut self,
        command: &S::Command,
        apply: impl FnOnce(&mut M, &M::Command) -> M::Reply,
    ) -> S::Reply {
        match S::decode_command(command) {
            Ok(command) => S::encode_reply(Ok(apply(&mut self.machine, command))),
            Err(update) => {
                let reply = S::encode_reply(Err(&update));
                self.membership.apply(update);
                reply
            }
        }
    }
}

impl<M: StateMachine, S: Encoding<M>> StateMachine for WithMembers<M, S> {
    type Command = S::Command;
    type Query = M::Query;
    type Reply = S::Reply;
    type Chunk = S::Chunk;

    const CHANGES_MEMBERS: bool = true;

    #[inline]
    fn apply(&mut self, command: &S::Command) -> S::Reply {
        self.dispatch(command, M::apply)
    }

    #[inline]
    fn apply_at(&mut self, index: Index, command: &S::Command) -> S::Reply {
        self.dispatch(command, |machine, command| machine.apply_at(index, command))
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
