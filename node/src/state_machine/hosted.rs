//! Adapts a user's state machine to the service.
//!
//! The log and the sessions hold encoded values. Every replica, the leader too, therefore applies
//! exactly what it would read from its disk, and no size depends on the user's estimate.

use std::marker::PhantomData;
use std::time::Duration;

use bytes::Bytes;
use derive_where::derive_where;
use quorate::codec::{self, VALUE_BYTES_MAX};
use quorate::protocol::{Data, ProcessId};
use quorate::raft::{Encoding, StateMachine, Term, WithMembers};
use quorate::roster::{Changes, Update};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::log_service::{Encoded, Extras, Machine, Response, View};
use crate::runtime::SlowSteps;
use crate::version::Version;

/// The names of the service in handshakes and stores.
pub(super) const ON_RAFT: &str = "raft state machine";
pub(super) const ON_MULTI_PAXOS: &str = "multi-paxos state machine";

/// What the nodes replicate: the user's machine and the roster.
pub(super) type Hosted<M> = WithMembers<Decoding<M>, Changes>;

/// Bytes that are known to decode as a `T`. A node therefore refuses a request, a message or a store
/// with an unknown command, instead of failing when that command is committed.
#[derive_where(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[derive(Serialize, Deserialize)]
#[serde(try_from = "Bytes", bound = "T: Data")]
pub(super) struct Valid<T> {
    bytes: Bytes,
    #[serde(skip)]
    value: PhantomData<T>,
}

impl<T: Data> TryFrom<Bytes> for Valid<T> {
    type Error = codec::Error;

    fn try_from(bytes: Bytes) -> Result<Self, codec::Error> {
        codec::decode::<T>(&bytes)?;
        Ok(Self {
            bytes,
            value: PhantomData,
        })
    }
}

/// The machine `M`, with encoded commands, queries and replies.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(super) struct Decoding<M>(M);

type Reply = Result<Bytes, String>;

/// Sessions replicate the error, so it must not depend on the build, as a type's name does.
fn encode_reply(reply: &impl Serialize) -> Reply {
    match codec::encode(reply, VALUE_BYTES_MAX) {
        Ok(bytes) => Ok(bytes.into()),
        Err(codec::Error::TooLong { bytes, max, .. }) => Err(format!(
            "the reply has {bytes} bytes, but the limit is {max}"
        )),
        Err(_) => Err("postcard cannot encode the reply".to_owned()),
    }
}

impl<M: StateMachine> StateMachine for Decoding<M> {
    type Command = Valid<M::Command>;
    type Query = Option<Bytes>;
    type Reply = Reply;
    type Chunk = M::Chunk;

    fn apply(&mut self, command: &Valid<M::Command>) -> Reply {
        let command = codec::decode(&command.bytes).expect("these bytes have been decoded before");
        encode_reply(&self.0.apply(&command))
    }

    fn query(&self, query: &Option<Bytes>) -> Reply {
        let Some(bytes) = query else {
            return Ok(Bytes::new());
        };
        let query = codec::decode(bytes).map_err(|error| error.to_string())?;
        encode_reply(&self.0.query(&query))
    }

    fn snapshot(&self) -> Vec<M::Chunk> {
        self.0.snapshot()
    }

    fn restore(chunks: &[M::Chunk]) -> Option<Self> {
        M::restore(chunks).map(Self)
    }
}

/// A command or a chunk. It is stored, so its encoding must not change.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(super) enum Tagged<T, R> {
    Machine(T),
    Roster(Box<R>),
}

impl<T, R: Clone> Tagged<T, R> {
    fn split(&self) -> Result<&T, R> {
        match self {
            Self::Machine(value) => Ok(value),
            Self::Roster(roster) => Err(R::clone(roster)),
        }
    }
}

impl<M: StateMachine> Encoding<Decoding<M>> for Changes {
    type Command = Tagged<Valid<M::Command>, Update>;
    type Reply = Reply;
    type Chunk = Tagged<M::Chunk, Self>;

    const ENDS_SNAPSHOT: bool = false;

    fn decode_command(command: &Self::Command) -> Result<&Valid<M::Command>, Update> {
        command.split()
    }

    fn encode_update(update: Update) -> Self::Command {
        Tagged::Roster(Box::new(update))
    }

    fn encode_reply(reply: Result<Reply, &Update>) -> Reply {
        reply.unwrap_or(Ok(Bytes::new()))
    }

    fn decode_chunk(chunk: &Self::Chunk) -> Result<&M::Chunk, Self> {
        chunk.split()
    }

    fn encode_chunk(chunk: M::Chunk) -> Self::Chunk {
        Tagged::Machine(chunk)
    }

    fn encode_state(&self, _: &Decoding<M>) -> Self::Chunk {
        Tagged::Roster(Box::new(self.clone()))
    }

    fn size(command: &Self::Command) -> usize {
        codec::size(command)
    }

    fn chunk_size(chunk: &Self::Chunk) -> usize {
        codec::size(chunk)
    }
}

impl<M: StateMachine> Machine for Hosted<M> {
    type Values = Encoded;
    type Extras = Application;

    const ON_RAFT: &'static str = ON_RAFT;
    const IS_USERS: bool = true;

    fn accept_command(command: Bytes) -> Result<Self::Command, Response<()>> {
        match Valid::try_from(command) {
            Ok(valid) => Ok(Tagged::Machine(valid)),
            Err(error) => Err(Response::Rejected(error.to_string())),
        }
    }

    /// The reply says so if a query does not decode.
    fn accept_query(_: &Option<Bytes>) -> Result<(), Response<()>> {
        Ok(())
    }

    fn empty_query() -> Option<Bytes> {
        None
    }

    fn stores_a_value(_: &Self::Command) -> bool {
        true
    }

    fn changes(&self) -> &Changes {
        &self.membership
    }

    fn update_command(update: Update) -> Self::Command {
        Tagged::Roster(Box::new(update))
    }
}

/// A node's view of who leads. It may be outdated, so two nodes can both believe that they lead, but
/// never in the same term.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct Leadership {
    /// The leader, if the node knows one.
    pub leader: Option<ProcessId>,
    /// The node's term, or its ballot with Multi-Paxos.
    pub term: Term,
}

/// Connects a node's service to the user's program.
#[derive(Debug)]
pub(super) struct Application {
    version: Version,
    election: Duration,
    slow_steps: SlowSteps,
    /// Its first change also tells the program that the node has recovered its state.
    leadership: watch::Sender<Leadership>,
    published: Option<Leadership>,
}

impl Application {
    pub(super) fn new(
        version: Version,
        election: Duration,
        leadership: watch::Sender<Leadership>,
    ) -> Self {
        Self {
            version,
            election,
            slow_steps: SlowSteps::default(),
            leadership,
            published: None,
        }
    }
}

impl<M: StateMachine> Extras<M> for Application {
    fn turned(&mut self, state: &View<'_, M>) {
        let current = Leadership {
            leader: state.leader,
            term: state.epoch,
        };
        if self.published != Some(current) {
            self.published = Some(current);
            self.leadership.send_replace(current);
        }
    }

    fn was_busy(&mut self, time: Duration) {
        self.slow_steps
            .note(time, self.election, "Cluster::election_timeout");
    }

    fn version(&self) -> Option<Version> {
        Some(self.version.clone())
    }
}

/// A node that has stopped leads nothing.
impl Drop for Application {
    fn drop(&mut self) {
        self.leadership
            .send_if_modified(|last| last.leader.take().is_some());
    }
}
