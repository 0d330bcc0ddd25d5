//! The replicated state: the key-value pairs and the cluster membership.
//!
//! [`WithMembers`] treats the membership as ordinary state: commands change it, and snapshots store
//! it. `Command` therefore has no variant for the members. [`Map`] wraps `WithMembers`, and adds only
//! the encoding of the membership.

use bytes::Bytes;
use quorate::raft::{Encoding, Index, Membership, StateMachine, WithMembers};
use quorate::roster::{Changes, Update};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::pairs::Pairs;
use super::{Chunk, Command, KEY_MAX, Query, Reply};
use crate::compatibility::RESERVED_KEY;

const _: () = assert!(RESERVED_KEY.len() > KEY_MAX + 1);

type Inner = WithMembers<Pairs, Changes>;

/// The key-value state machine. It also stores the cluster's members, which are excluded from reads
/// and hashes.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Map(Inner);

impl Map {
    /// The total size of all commands ever applied, in bytes.
    pub fn written(&self) -> u64 {
        self.0.machine.written
    }

    /// The hash of all pairs. It depends only on the pairs, and is stable across releases.
    pub fn pairs_hash(&self) -> u64 {
        self.0.machine.pairs_hash
    }

    /// The number of keys.
    pub fn len(&self) -> usize {
        self.0.machine.count
    }

    /// Whether the map has no keys.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The total size of all keys and values, in bytes. Takes time linear in the size of the map.
    pub(super) fn bytes(&self) -> u64 {
        self.0.machine.bytes()
    }

    pub(super) fn changes(&self) -> &Changes {
        &self.0.membership
    }

    /// Whether a query's limit allows more pairs than its first page has. This copies no pair.
    pub(super) fn has_several_pages(&self, query: &Query) -> bool {
        let Query::Range { from, to, limit } = query else {
            return false;
        };
        let first = self.0.machine.extent(from, to.as_ref(), *limit);
        first.more && (first.pairs as u64) < *limit
    }

    /// A snapshot of the pairs alone, without the members of the cluster.
    pub(super) fn pair_chunks(&self) -> Vec<Chunk> {
        self.0.machine.snapshot()
    }

    pub(super) fn command(update: Update) -> Command {
        <Changes as Encoding<Pairs>>::encode_update(update)
    }
}

#[deny(clippy::missing_trait_methods)]
impl StateMachine for Map {
    type Command = Command;
    type Query = Query;
    type Reply = Reply;
    type Chunk = Chunk;

    const CHANGES_MEMBERS: bool = Inner::CHANGES_MEMBERS;

    fn apply(&mut self, command: &Command) -> Reply {
        self.0.apply(command)
    }

    fn apply_at(&mut self, index: Index, command: &Self::Command) -> Self::Reply {
        self.0.apply_at(index, command)
    }

    fn query(&self, query: &Query) -> Reply {
        self.0.query(query)
    }

    fn snapshot(&self) -> Vec<Chunk> {
        self.0.snapshot()
    }

    fn restore(chunks: &[Chunk]) -> Option<Self> {
        Inner::restore(chunks).map(Self)
    }

    fn size(command: &Command) -> usize {
        Inner::size(command)
    }

    fn chunk_size(chunk: &Chunk) -> usize {
        Inner::chunk_size(chunk)
    }

    fn membership(&self) -> Option<Membership> {
        self.0.membership()
    }

    #[inline]
    fn membership_in(command: &Command) -> Option<Membership> {
        Inner::membership_in(command)
    }

    #[inline]
    fn concerns_members(command: &Command) -> bool {
        Inner::concerns_members(command)
    }

    fn membership_command(membership: Membership) -> Option<Command> {
        Inner::membership_command(membership)
    }
}

/// Encodes the membership as the value of the reserved key.
impl Encoding<Pairs> for Changes {
    type Command = Command;
    type Reply = Reply;
    type Chunk = Chunk;

    const ENDS_SNAPSHOT: bool = true;

    #[inline]
    fn decode_command(command: &Command) -> Result<&Command, Update> {
        match command {
            Command::Put { key, value } if key.len() == RESERVED_KEY.len() => {
                decode(key, value).map_or(Ok(command), Err)
            }
            _ => Ok(command),
        }
    }

    fn encode_update(update: Update) -> Command {
        Command::Put {
            key: Bytes::from_static(&RESERVED_KEY),
            value: encode(&update).into(),
        }
    }

    #[inline]
    fn encode_reply(reply: Result<Reply, &Update>) -> Reply {
        reply.unwrap_or(Reply::Done)
    }

    fn decode_chunk(chunk: &Chunk) -> Result<&Chunk, Self> {
        let state = chunk
            .first_pair()
            .and_then(|(key, value)| decode(key, value));
        state.map_or(Ok(chunk), Err)
    }

    fn encode_chunk(chunk: Chunk) -> Chunk {
        chunk
    }

    fn encode_state(&self, pairs: &Pairs) -> Chunk {
        Chunk::of_pair(pairs, &RESERVED_KEY, &encode(self))
    }

    fn size(command: &Command) -> usize {
        Pairs::size(command)
    }

    fn chunk_size(chunk: &Chunk) -> usize {
        Pairs::chunk_size(chunk)
    }
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("numbers, strings and maps have an encoding")
}

/// Decodes `value` if `key` is `RESERVED_KEY`, which holds the membership. Returns `None` for any
/// other key.
#[cold]
fn decode<T: DeserializeOwned>(key: &[u8], value: &[u8]) -> Option<T> {
    (key == RESERVED_KEY).then(|| postcard::from_bytes(value).ok())?
}
