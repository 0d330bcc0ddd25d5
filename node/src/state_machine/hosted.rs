//! Adapts a user's state machine to the service.
//!
//! The log and the sessions hold encoded values. Every replica, the leader too, therefore applies
//! exactly what it would read from its disk, and no size depends on the user's estimate.

use std::cell::RefCell;
use std::marker::PhantomData;
use std::panic::resume_unwind;

use bytes::Bytes;
use derive_where::derive_where;
use quorate::codec::{self, VALUE_BYTES_MAX};
use quorate::protocol::Data;
use quorate::raft::{Encoding, Index, StateMachine, WithMembers};
use quorate::roster::{Changes, Update};
use serde::{Deserialize, Serialize};

use super::application::Application;
use crate::alert::alert;
use crate::log_service::{Encoded, Machine, Response};
use crate::{panics, values};

/// The names of the service in handshakes and stores.
pub(super) const ON_RAFT: &str = crate::compatibility::RAFT_STATE_MACHINE;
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

/// The machine `M`, with encoded commands, queries and replies. It contains the panics of every
/// method but `apply`, which may have left the state half changed.
#[derive(Clone, Default)]
#[derive_where(Debug, Eq, Hash, PartialEq; M)]
pub(super) struct Decoding<M> {
    machine: M,
    /// Why the latest snapshot is unusable. `StateMachine::snapshot` cannot return an error.
    #[derive_where(skip)]
    snapshot_flaw: RefCell<Option<String>>,
}

type Reply = Result<Bytes, String>;

/// Sessions replicate the error, so it must not depend on the build, as a type's name does.
fn encode_reply(reply: &impl Data) -> Reply {
    match panics::catch(|| codec::encode(reply, VALUE_BYTES_MAX)) {
        Ok(Ok(bytes)) => match panics::catch(|| values::check_complete(reply)) {
            Ok(Err(error)) => Err(format!("the reply cannot be sent: {error}")),
            // If decoding panics here, it need not panic in the client.
            Ok(Ok(())) | Err(_) => Ok(bytes.into()),
        },
        Ok(Err(codec::Error::TooLong { bytes, max, .. })) => Err(format!(
            "the reply has {bytes} bytes, but the limit is {max}"
        )),
        Ok(Err(_)) | Err(_) => Err("postcard cannot encode the reply".to_owned()),
    }
}

/// Takes a snapshot, and checks that it restores an equal machine. This cannot happen in the
/// background, because a machine need not be `Send`.
fn checked_snapshot<M: StateMachine>(machine: &M) -> Result<Vec<M::Chunk>, String> {
    let chunks = panics::catch(|| machine.snapshot())
        .map_err(|panic| format!("`snapshot` has panicked: {panic}"))?;
    let is_equal = panics::catch(|| M::restore(&chunks).map(|restored| restored == *machine))
        .map_err(|panic| format!("restoring it has panicked: {panic}"))?;
    let name = std::any::type_name::<M>();
    match is_equal {
        Some(true) => Ok(chunks),
        Some(false) => {
            let error = codec::Error::RestoredDifferently { name };
            Err(error.unless_irreflexive(machine).to_string())
        }
        None => Err(codec::Error::NotRestored { name }.to_string()),
    }
}

impl<M: StateMachine> StateMachine for Decoding<M> {
    type Command = Valid<M::Command>;
    type Query = Option<Bytes>;
    type Reply = Reply;
    type Chunk = M::Chunk;

    fn apply(&mut self, command: &Valid<M::Command>) -> Reply {
        let command = codec::decode(&command.bytes).expect("these bytes have been decoded before");
        encode_reply(&self.machine.apply(&command))
    }

    fn apply_at(&mut self, index: Index, command: &Valid<M::Command>) -> Reply {
        panics::catch(|| self.apply(command)).unwrap_or_else(|panic| {
            let why = format!("`apply` fails on the command at index {index} of the log: {panic}");
            alert(format_args!("the node stops, because {why}"));
            resume_unwind(Box::new(why))
        })
    }

    fn query(&self, query: &Option<Bytes>) -> Reply {
        let Some(bytes) = query else {
            return Ok(Bytes::new());
        };
        let answer = || {
            let query = values::decode(bytes).map_err(|error| error.to_string())?;
            encode_reply(&self.machine.query(&query))
        };
        panics::catch(answer)
            .unwrap_or_else(|panic| Err(format!("the query has panicked: {panic}")))
    }

    fn snapshot(&self) -> Vec<M::Chunk> {
        let checked = checked_snapshot(&self.machine);
        self.snapshot_flaw.replace(checked.as_ref().err().cloned());
        checked.unwrap_or_default()
    }

    fn restore(chunks: &[M::Chunk]) -> Option<Self> {
        Some(Self {
            machine: panics::catch(|| M::restore(chunks)).ok()??,
            snapshot_flaw: RefCell::default(),
        })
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
        match panics::catch(|| values::decode::<M::Command>(&command).map(drop)) {
            Ok(Ok(())) => Ok(Tagged::Machine(Valid {
                bytes: command,
                value: PhantomData,
            })),
            Ok(Err(error)) => Err(Response::Rejected(error.to_string())),
            Err(panic) => Err(Response::Rejected(format!(
                "decoding the command has panicked: {panic}"
            ))),
        }
    }

    /// The reply says so if a query does not decode, or is nested too deeply.
    fn accept_query(_: &Option<Bytes>) -> Result<(), Response<()>> {
        Ok(())
    }

    fn empty_query() -> Option<Bytes> {
        None
    }

    fn stores_a_value(_: &Self::Command) -> bool {
        true
    }

    fn snapshot_flaw(&self) -> Option<String> {
        self.machine.snapshot_flaw.borrow().clone()
    }

    fn changes(&self) -> &Changes {
        &self.membership
    }

    fn update_command(update: Update) -> Self::Command {
        Tagged::Roster(Box::new(update))
    }
}
