//! The values of `--engine`.
//!
//! This module is public for `quorate-actors`, and may change in any release.

use clap::ValueEnum;

use crate::reports::report::Engine;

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
}
