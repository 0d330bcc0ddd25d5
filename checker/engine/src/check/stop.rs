//! Says why a check ended early.

use std::fmt::{self, Display};

use serde::{Serialize, Serializer};

use crate::properties::End;

/// Why a search did not visit every state. In JSON, it is the phrase that `Display` writes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Stop {
    /// The search itself ended for this reason.
    Search(End),
    /// The search reached `--stop-at-states`.
    States,
    /// Every property had an example or a counterexample, and the user asked to stop at that point.
    Decided,
    /// The search reached the user's bound on the number of steps.
    Depth(usize),
    /// The state space looks unbounded: the depth kept growing, but the frontier did not.
    Growth,
    /// The search for any number of rounds could decide no further property.
    AllRounds,
    /// The engine does not apply to the model.
    Refused,
    /// The program has ended the search, because another check has failed.
    Abandoned,
}

impl Stop {
    /// Whether the search has done all that the user asked for.
    pub fn is_requested(self) -> bool {
        matches!(self, Self::Decided | Self::Depth(_))
    }
}

impl Display for Stop {
    /// Writes a phrase that completes the sentence "The search stopped …".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Search(end) => f.write_str(&end.stopped().unwrap_or_default()),
            Self::States => f.write_str("at the limit on states"),
            Self::Decided => f.write_str("when every property was decided"),
            Self::Growth => f.write_str("because a part of the state may grow without bound"),
            Self::AllRounds => f.write_str("because it cannot decide all rounds"),
            Self::Refused => f.write_str("because this engine cannot check the model"),
            Self::Abandoned => f.write_str("because another check has failed"),
            Self::Depth(1) => f.write_str("at the depth bound of 1 step"),
            Self::Depth(steps) => write!(f, "at the depth bound of {steps} steps"),
        }
    }
}

impl Serialize for Stop {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}
