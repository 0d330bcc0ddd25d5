//! How long each timer runs.

use super::Timer;
use crate::timing::{CommitTimeouts, Durations, Timeouts, exactly};

impl<S> Timeouts<S, Timer> for CommitTimeouts {
    fn range(&self, _: &S, timer: &Timer) -> Durations {
        use Timer::{Deadline, Inquire, Resend, Suspect};
        exactly(match timer {
            Deadline { .. } => self.deadline,
            Suspect { .. } => self.suspect,
            Resend { .. } | Inquire { .. } => self.resend,
        })
    }
}
