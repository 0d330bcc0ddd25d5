//! The questions that the command answers.

use quorate::consistency::Consistency;

use crate::workloads::Workload;

#[derive(Clone, Copy)]
pub(super) enum Question {
    /// Whether the history satisfies this model.
    Is(Consistency),
    /// The strongest models that the history satisfies.
    Strongest,
    /// The smallest Δ for which the history is Δ-atomic.
    LeastDelta,
    /// The smallest k for which the history is k-atomic.
    LeastK,
    /// Whether the history passes this workload's checks.
    Workload(Workload),
}
