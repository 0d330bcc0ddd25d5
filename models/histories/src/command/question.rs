//! The questions that the command answers.

use quorate::consistency::Consistency;

use crate::workloads::Workload;

/// A question about a history.
#[derive(Clone, Copy)]
pub(super) enum Question {
    /// Whether it satisfies this model.
    Is(Consistency),
    /// The strongest models that it satisfies.
    Strongest,
    /// The smallest Δ for which it is Δ-atomic.
    LeastDelta,
    /// The smallest k for which it is k-atomic.
    LeastK,
    /// Whether it passes this workload's checks.
    Workload(Workload),
}
