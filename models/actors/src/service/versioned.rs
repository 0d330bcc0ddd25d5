//! The state machine of `cargo actors`: a register that numbers its writes.

use std::fmt::{self, Debug};

use quorate::replicated_log::StateMachine;
use serde::{Deserialize, Serialize};

/// Each version is a chunk of a snapshot, so a transfer takes several messages.
const VERSIONS_MAX: usize = 3;

/// A register that keeps its last few versions. Each reply names its place in the order of writes.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Versioned(Vec<Version>);

/// A value, and the number of writes up to its own.
#[derive(Clone, Copy, Default, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Version {
    pub(super) number: u32,
    pub(super) value: u8,
}

impl Version {
    pub(crate) fn value(self) -> u8 {
        self.value
    }
}

impl StateMachine for Versioned {
    type Command = u8;
    type Query = ();
    type Reply = Version;
    type Chunk = Version;

    fn apply(&mut self, &value: &u8) -> Version {
        let number = self.query(&()).number + 1;
        if self.0.len() >= VERSIONS_MAX {
            self.0.remove(0);
        }
        self.0.push(Version { number, value });
        self.query(&())
    }

    fn query(&self, (): &()) -> Version {
        self.0.last().copied().unwrap_or_default()
    }

    fn snapshot(&self) -> Vec<Version> {
        self.0.clone()
    }

    fn restore(chunks: &[Version]) -> Option<Self> {
        Some(Self(chunks.to_vec()))
    }
}

impl Debug for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (v{})", self.value, self.number)
    }
}
