//! Describes a liveness property that holds whichever tuple the system stabilises in. A tuple is a
//! state without its messages.
//!
//! This module is public for `quorate-system`, and may change in any release.

use serde::Serialize;

/// The bounds and the assumptions of a verdict.
#[derive(Clone, Debug, Serialize)]
pub struct Settled {
    /// The name of the property.
    pub property: &'static str,
    /// The maximum number of timeouts while the goal is pending, excluding those that can repeat.
    pub timeouts: u16,
    /// The maximum number of those timeouts that start a campaign.
    pub campaigns: u16,
    /// The maximum number of processes that stay down.
    pub down_max: usize,
    /// The number of quiescent states after stabilisation that the search has kept.
    pub states: usize,
    /// Each assumption, as a clause.
    pub assumptions: Vec<String>,
}

impl Settled {
    /// The sentences below the verdict.
    pub(crate) fn reason(&self) -> Vec<String> {
        let counted = |count: u16, noun: &str| match count {
            1 => format!("1 {noun}"),
            _ => format!("{count} {noun}s"),
        };
        let campaigns = match self.campaigns {
            0 => String::new(),
            count => format!(" ({})", counted(count, "campaign")),
        };
        vec![
            format!(
                "After stabilisation, the goal takes at most {}{campaigns}, not counting timeouts \
                 that can repeat, such as idle heartbeats.",
                counted(self.timeouts, "timeout"),
            ),
            format!("Assumptions: {}.", self.assumptions.join("; ")),
        ]
    }
}
