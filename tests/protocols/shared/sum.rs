//! A minimal state machine for Raft.

use quorate::raft::StateMachine;

/// A state machine that adds up. It says nothing of sizes.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Sum(u64);

impl StateMachine for Sum {
    type Command = u64;
    type Query = ();
    type Reply = u64;
    type Chunk = u64;

    fn apply(&mut self, command: &u64) -> u64 {
        self.0 = self.0.wrapping_add(*command);
        self.0
    }
    fn query(&self, (): &()) -> u64 {
        self.0
    }
    fn snapshot(&self) -> Vec<u64> {
        vec![self.0]
    }
    fn restore(chunks: &[u64]) -> Option<Self> {
        chunks.first().copied().map(Self)
    }
}
