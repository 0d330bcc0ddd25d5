//! The values of `--engine`.
//!
//! This module is public for `quorate-actors`, and may change in any release.

use clap::ValueEnum;

use crate::reports::report::Engine;

/// The help of `--confirm-liveness`.
pub const CONFIRM_LIVENESS: &str =
    "With --engine stateright, also confirm the worst case of each liveness property";

/// An [`Engine`], or Stateright's search with reductions. That released enum cannot gain a variant.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, ValueEnum)]
#[non_exhaustive]
pub enum EngineFlag {
    /// Quorate's search, which checks every kind of property
    #[default]
    Quorate,
    /// Stateright's breadth-first search of actors, with reductions; it checks invariants and
    /// witnesses, and must reach the same states as Quorate's search
    Stateright,
    /// Stateright's breadth-first search of every state; invariants and witnesses only
    StaterightBfs,
    /// Stateright's depth-first search of every state; invariants and witnesses only
    StaterightDfs,
}

impl EngineFlag {
    /// The search that visits the states.
    pub fn engine(self) -> Engine {
        match self {
            Self::Quorate => Engine::Quorate,
            Self::Stateright | Self::StaterightBfs => Engine::StaterightBfs,
            Self::StaterightDfs => Engine::StaterightDfs,
        }
    }

    /// The value of `Settings::confirms`.
    pub fn confirms(self) -> bool {
        self == Self::Stateright
    }

    /// Why `--confirm-liveness` does not go with this engine or with `--safety`, if it does not.
    pub fn refusal_of_liveness(self, is_only_safety: bool) -> Option<&'static str> {
        if !self.confirms() {
            Some("--confirm-liveness needs --engine stateright")
        } else if is_only_safety {
            Some("--confirm-liveness checks liveness: omit --safety")
        } else {
            None
        }
    }
}
