//! The protocols that can be simulated.

use fastrand::Rng;

/// The protocol of the simulated nodes.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Protocol {
    /// The key-value store, with membership changes.
    Raft,
    /// Write-once registers.
    Paxos,
    /// The ledger.
    TwoPhaseCommit,
    /// The key-value store, with fixed members.
    MultiPaxos,
}

impl Protocol {
    /// All protocols.
    pub const ALL: &[Self] = &[
        Self::Raft,
        Self::Paxos,
        Self::TwoPhaseCommit,
        Self::MultiPaxos,
    ];

    /// The protocol of a seed, unless the user chooses one. Raft has two seeds in five.
    pub fn of_seed(seed: u64) -> Self {
        // Not a remainder, which would give some shards only one protocol.
        match Rng::with_seed(seed).u8(..5) {
            2 => Self::MultiPaxos,
            3 => Self::Paxos,
            4 => Self::TwoPhaseCommit,
            _ => Self::Raft,
        }
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Raft => "raft",
            Self::Paxos => "paxos",
            Self::TwoPhaseCommit => "2pc",
            Self::MultiPaxos => "multi-paxos",
        }
    }
}
