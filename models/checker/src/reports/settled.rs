//! The report for a liveness property that holds once the system *stabilises*: faults stop, and the
//! network becomes synchronous. The system may stabilise in any reachable state.
//!
//! This module is public for `quorate-system`, and may change in any release.

use serde::Serialize;

/// The report for a liveness property that holds after stabilisation. It says how many timeouts the
/// system may need to reach the goal, and under which assumptions.
#[derive(Clone, Debug, Serialize)]
pub struct Settled {
    /// The name of the property.
    pub property: &'static str,
    /// The maximum number of timeouts between stabilisation and the event that the property
    /// requires, such as the election of a leader. Timeouts that can repeat forever, such as idle
    /// heartbeats, are not counted.
    pub timeouts: u16,
    /// Like `timeouts`, but counts only the timeouts that start an election.
    pub campaigns: u16,
    /// The maximum number of processes that stay down.
    pub down_max: usize,
    /// The number of states that the liveness search stored. The search stores only states with no
    /// message to deliver and no disk write to flush.
    pub states: usize,
    /// The assumptions, each worded as a clause of a sentence.
    pub assumptions: Vec<String>,
}

impl Settled {
    /// Returns the explanation that is printed below the verdict.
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
