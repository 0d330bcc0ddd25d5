//! The commands that every checker has.

use crate::families::built::Purpose;

/// A command of the checker.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Verb {
    Check,
    List,
    Mutants,
    Simulate,
    Sample,
    Explore,
    Draw,
    Export,
    Completions,
}

impl Verb {
    /// In the order of the help.
    pub const ALL: [Self; 9] = [
        Self::Check,
        Self::List,
        Self::Mutants,
        Self::Simulate,
        Self::Sample,
        Self::Explore,
        Self::Draw,
        Self::Export,
        Self::Completions,
    ];

    /// `None` if the command takes none of a model's flags.
    pub fn purpose(self) -> Option<Purpose> {
        match self {
            Self::Check => Some(Purpose::Check),
            Self::Simulate => Some(Purpose::Simulate),
            Self::Sample => Some(Purpose::Sample),
            Self::Explore | Self::Draw | Self::Export => Some(Purpose::Explore),
            Self::List | Self::Mutants | Self::Completions => None,
        }
    }

    pub fn needs_model(self) -> bool {
        matches!(
            self,
            Self::Simulate | Self::Sample | Self::Draw | Self::Export
        )
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Check => "check",
            Self::List => "list",
            Self::Mutants => "mutants",
            Self::Simulate => "simulate",
            Self::Sample => "sample",
            Self::Explore => "explore",
            Self::Draw => "draw",
            Self::Export => "export",
            Self::Completions => "completions",
        }
    }

    pub fn about(self) -> &'static str {
        match self {
            Self::Check => "Run the default checks (the default), or check one size",
            Self::List => "List the models, or one model's instances and mutants",
            Self::Mutants => "Check that each planted bug is found",
            Self::Simulate => "Take random walks through a model that is too large to check",
            Self::Sample => "Measure recovery times in random runs with delays",
            Self::Explore => "Open a model in the browser",
            Self::Draw => "Draw a run as a sequence diagram",
            Self::Export => "Export a counterexample in the Informal Trace Format",
            Self::Completions => "Print a completion script for a shell",
        }
    }
}
