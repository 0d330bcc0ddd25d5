//! The replicated state machine. It stores the written values and the cluster's membership.

use quorate::raft::{self, ENTRY_BYTES, Encoding, Raft, StateMachine, WithMembers};
use quorate::roster::{Changes, Update};

pub(super) type Machine = WithMembers<Written, Changes>;
pub(super) type Server = Raft<Machine, &'static dyn raft::Rules>;

/// The set of values that were written, one bit for each.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(super) struct Written(pub(super) u8);

impl Written {
    pub(super) fn includes(self, other: Self) -> bool {
        other.0 & !self.0 == 0
    }
}

impl StateMachine for Written {
    type Command = u8;
    type Query = ();
    type Reply = ();
    type Chunk = u8;

    fn apply(&mut self, bit: &u8) {
        self.0 |= bit;
    }

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<u8> {
        vec![self.0]
    }

    fn restore(chunks: &[u8]) -> Option<Self> {
        chunks.first().copied().map(Self)
    }
}

impl Encoding<Written> for Changes {
    type Command = Result<u8, Update>;
    type Reply = ();
    type Chunk = Result<u8, Self>;

    const ENDS_SNAPSHOT: bool = true;

    fn decode_command(command: &Self::Command) -> Result<&u8, Update> {
        command.as_ref().map_err(Clone::clone)
    }

    fn encode_update(update: Update) -> Self::Command {
        Err(update)
    }

    fn encode_reply(_: Result<(), &Update>) {}

    fn decode_chunk(chunk: &Self::Chunk) -> Result<&u8, Self> {
        chunk.as_ref().map_err(Clone::clone)
    }

    fn encode_chunk(chunk: u8) -> Self::Chunk {
        Ok(chunk)
    }

    fn encode_state(&self, _: &Written) -> Self::Chunk {
        Err(self.clone())
    }

    fn size(_: &Self::Command) -> usize {
        ENTRY_BYTES
    }

    fn chunk_size(_: &Self::Chunk) -> usize {
        ENTRY_BYTES
    }
}
