//! A state machine for tests and models of replicated logs.

use alloc::vec::Vec;

use super::StateMachine;

/// A register that keeps its whole history, so that a test can detect a write that is applied
/// twice.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Register(pub Vec<u8>);

impl StateMachine for Register {
    type Command = u8;
    type Query = ();
    type Reply = u8;
    type Chunk = u8;

    fn apply(&mut self, command: &u8) -> u8 {
        self.0.push(*command);
        *command
    }

    fn query(&self, (): &()) -> u8 {
        self.0.last().copied().unwrap_or(0)
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.clone()
    }

    fn restore(chunks: &[u8]) -> Option<Self> {
        Some(Self(chunks.to_vec()))
    }

    /// Gives commands the same size as no-op and session entries.
    fn size(_: &u8) -> usize {
        ENTRY_BYTES
    }

    /// A chunk holds one command.
    fn chunk_size(_: &u8) -> usize {
        ENTRY_BYTES
    }
}

/// The size of each entry of a [`Register`]'s log, in bytes, as flow control counts it.
pub const ENTRY_BYTES: usize = size_of::<u64>();
