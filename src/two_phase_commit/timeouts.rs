//! How long each timer runs.

use super::Timer;
use crate::timing::{CommitTimeouts, Durations, Timeouts, exactly};

impl<S> Timeouts<S, Timer> for CommitTimeouts {
    fn range(&self, _: &S, timer: &Timer) -> Durations {
        use Timer::{Deadline, Inquire, Resend};
        exactly(match timer {
            // The coordinator uses this timer twice: for execution, and then for voting.
            Deadline(_) => self.deadline.saturating_mul(2),
            Resend(_) | Inquire(_) => self.resend,
        })
    }
}
