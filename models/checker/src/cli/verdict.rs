//! Formats a property's kind and verdict for display.

use console::{Style, StyledObject};

use crate::properties::SAME_STEPS;
use crate::reports::report::{PropertyReport, Report};

pub(crate) const NOTHING_CHECKED: &str =
    "No property was checked. Add one to the model; a wrapper must forward `Model::properties`.";

pub fn kind(property: &PropertyReport) -> &'static str {
    match property.kind {
        _ if property.name == SAME_STEPS => "reduction",
        "always" | "every step" => "safety",
        "sometimes" | "some step" => "reachability",
        "reduction" => "reduction",
        _ => "liveness",
    }
}

/// Orders properties by kind, with safety and liveness first.
pub fn rank(property: &PropertyReport) -> u8 {
    match kind(property) {
        "safety" => 0,
        "liveness" => 1,
        "reachability" => 2,
        _ => 3,
    }
}

/// The verdict to display.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Shown {
    Holds,
    HoldsUnexpectedly,
    Violated,
    ViolatedAsExpected,
    Undecided,
    Vacuous,
}

impl Shown {
    /// Chooses the verdict to display. If the search is incomplete, "holds" becomes "undecided".
    /// Reachability properties are exempt, because one example proves them.
    pub fn of(report: &Report, property: &PropertyReport) -> Self {
        match (property.holds, property.expected) {
            (Some(false), true) => Self::Violated,
            (Some(false), false) => Self::ViolatedAsExpected,
            (None, _) => Self::Undecided,
            (Some(true), _) if !report.is_complete() && kind(property) != "reachability" => {
                Self::Undecided
            }
            (Some(true), _) if property.is_worthless() => Self::Vacuous,
            (Some(true), true) => Self::Holds,
            (Some(true), false) => Self::HoldsUnexpectedly,
        }
    }

    pub fn words(self) -> StyledObject<&'static str> {
        self.style().apply_to(match self {
            Self::Holds => "holds",
            Self::HoldsUnexpectedly => "holds (unexpected)",
            Self::Violated => "violated",
            Self::ViolatedAsExpected => "violated (expected)",
            Self::Undecided => "undecided",
            Self::Vacuous => "undecided (vacuous)",
        })
    }

    pub(crate) fn mark(self) -> StyledObject<&'static str> {
        self.style().apply_to(match self {
            Self::Holds | Self::HoldsUnexpectedly => "✓",
            Self::Violated | Self::ViolatedAsExpected => "✗",
            Self::Undecided | Self::Vacuous => "?",
        })
    }

    fn style(self) -> Style {
        match self {
            Self::Holds => Style::new().green(),
            Self::ViolatedAsExpected => Style::new(),
            Self::Undecided => Style::new().yellow(),
            Self::HoldsUnexpectedly | Self::Violated | Self::Vacuous => Style::new().red(),
        }
    }
}
