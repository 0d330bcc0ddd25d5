//! The names and titles of the properties that only three-phase commit has.

use crate::presentation::properties;

properties! {
    /// Agreement. A partition violates it, because each side suspects the other and decides alone.
    pub AGREEMENT_PARTED = "agreement, though the network parts",
        title "Agreement despite a network partition",
        reason "Each side of a partition takes the other for crashed, and terminates the \
                transaction alone.";
    /// Agreement. It is violated when inaccurate timeouts cause false suspicions.
    pub AGREEMENT_ERRING = "agreement, though timers err",
        title "Agreement despite inaccurate timeouts",
        reason "A process that is wrongly suspected keeps running, so two coordinators can decide \
                differently.";
    /// Agreement, which is violated without the termination protocol.
    pub AGREEMENT_ALONE = "agreement without the termination protocol",
        reason "Each participant decides alone after a timeout, and only some may have received \
                PreCommit.";
    /// The safety part of non-blocking: no process commits while an operational one is uncertain.
    pub NONE_UNCERTAIN = "nobody commits while an operational process is uncertain (NB)",
        title "No process commits while an operational one is uncertain";
    /// Non-blocking: every participating process that stays up decides, even if others fail.
    pub NON_BLOCKING = "whoever does not fail decides: non-blocking",
        title "Every operational process eventually decides (non-blocking)";
    /// A recovered process eventually decides. This is the atomic commitment condition AC5 of
    /// Bernstein, Hadzilacos and Goodman.
    pub RECOVERED_LEARN = "whoever has failed and come back learns the outcome (AC5)",
        title "Every recovered process eventually learns the outcome (AC5)",
        reason "If all processes crash while they are undecided, none of them knows the outcome \
                afterwards.";
    pub(super) TAKES_OVER = "a coordinator fails, and another terminates the transaction",
        title "A participant takes over as coordinator";
}
