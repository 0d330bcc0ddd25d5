//! The questions that a user can ask about a history on the command line.

use quorate::consistency::Consistency;

use crate::workloads::Workload;

#[derive(Clone, Copy)]
pub(super) enum Question {
    /// Whether the history satisfies this consistency model.
    Is(Consistency),
    /// The strongest consistency models that the history satisfies.
    Strongest,
    /// The smallest Δ for which the history is Δ-atomic.
    LeastDelta,
    /// The smallest k for which the history is k-atomic.
    LeastK,
    /// Whether the history passes the checks of a Jepsen or Maelstrom test, such as the set test.
    Workload(Workload),
}
