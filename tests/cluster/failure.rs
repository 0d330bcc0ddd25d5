//! Why a test of a cluster failed, and whether that failure reveals a planted bug.

use std::fmt;

/// The number of rounds within which a planted bug must show.
const ROUNDS_MAX: usize = 12;

/// A violated guarantee. Each needs evidence from running nodes: a timeout alone is not enough.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Violation {
    /// A write was acknowledged before a majority had synced it.
    EarlyAcknowledgement,
    /// A committed entry or an acknowledged update is missing after a fault.
    LostWrite,
    /// A node serves reads, and another node serves writes, but this node's write gets no response.
    IgnoredWrite,
    /// A node voted for two candidates in one term.
    DoubleVote,
    /// The clients' history violates the service's consistency model.
    InconsistentHistory,
    /// Replicas respond, but do not converge on the correct value.
    Divergence,
    /// The term or the leader changed when a follower returned.
    DeposedLeader,
    /// A follower keeps following a leader that receives no messages.
    DeafLeaderStays,
    /// A follower knows its leader, but does not catch up.
    LaggingFollower,
}

impl Violation {
    pub fn shown_by(self, evidence: String) -> Failure {
        Failure {
            violation: Some(self),
            message: evidence,
        }
    }
}

#[derive(Debug)]
pub struct Failure {
    /// `None` after a timeout, a panic or an error of the test itself.
    pub violation: Option<Violation>,
    message: String,
}

impl Failure {
    pub fn during(mut self, fault: &str) -> Self {
        self.message = format!("{fault}: {}", self.message);
        self
    }
}

impl From<String> for Failure {
    fn from(message: String) -> Self {
        Self {
            violation: None,
            message,
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.violation {
            Some(violation) => write!(f, "{violation:?}: {}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// Repeats a test of nodes with a planted bug until it fails with one of the expected violations.
///
/// Any other failure only uses up a round, because a bug may stop the nodes before a check sees it.
pub fn find(
    bug: &str,
    expected: &[Violation],
    test: impl Fn() -> Result<(), Failure>,
) -> Result<(), String> {
    let mut others = String::new();
    for round in 1..=ROUNDS_MAX {
        let Err(failure) = test() else { continue };
        if failure.violation.is_some_and(|it| expected.contains(&it)) {
            println!("{bug}, in round {round}: {failure}{others}");
            return Ok(());
        }
        others += &format!("\nround {round} failed for another reason: {failure}");
    }
    Err(format!(
        "{bug} caused none of {expected:?} in {ROUNDS_MAX} rounds{others}"
    ))
}
