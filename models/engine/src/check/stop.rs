//! Says why a check ended early.

use std::fmt::{self, Display};

use crate::properties::End;

/// Why a search did not visit every state.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stop {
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
}

impl Stop {
    /// Whether the search has done all that the user asked for.
    pub fn is_requested(self) -> bool {
        matches!(self, Self::Decided | Self::Depth(_))
    }

    /// Parses the text that `Display` writes.
    pub fn of_released(text: &str) -> Option<Self> {
        let number = text.split(' ').find_map(|word| word.parse().ok());
        let number = number.unwrap_or(0);
        let ends = [
            End::Found,
            End::Memory,
            End::Time,
            End::Interrupted,
            End::Panicked,
            End::Boundary(number),
            End::Walks(number as u64),
        ];
        let others = [
            Self::States,
            Self::Decided,
            Self::Depth(number),
            Self::Growth,
            Self::AllRounds,
            Self::Refused,
        ];
        let mut all = ends.map(Self::Search).into_iter().chain(others);
        all.find(|stop| stop.to_string() == text)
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
            Self::Depth(1) => f.write_str("at the depth bound of 1 step"),
            Self::Depth(steps) => write!(f, "at the depth bound of {steps} steps"),
        }
    }
}
