//! How long each timer runs.

use core::any::Any;

use super::{Role, Timer};
use crate::timing::{CommitTimeouts, Durations, exactly, transmission};
use crate::two_phase_commit;

impl CommitTimeouts {
    /// The possible durations of a ledger timer. Calls `commitment` if the timer belongs to the
    /// underlying commit protocol.
    ///
    /// A large transaction gets more time to execute. The coordinator sends each shard one part of
    /// the transaction, and extends its deadline by the transmission time of the largest part.
    pub fn of_ledger<T: Any>(
        &self,
        role: Option<&Role>,
        timer: &Timer<T>,
        commitment: impl FnOnce(&T) -> Durations,
    ) -> Durations {
        let (range, at_work) = match timer {
            Timer::Resend(_) => (exactly(self.resend), None),
            Timer::Work(transaction) => (exactly(self.deadline), Some(transaction)),
            Timer::Commitment(timer) => match (timer as &dyn Any).downcast_ref() {
                Some(two_phase_commit::Timer::Deadline(it)) => (commitment(timer), Some(it)),
                _ => (commitment(timer), None),
            },
        };
        let (Some(Role::Coordinator(coordinator)), Some(transaction)) = (role, at_work) else {
            return range;
        };
        let parts =
            (coordinator.transfers.get(transaction).into_iter()).flat_map(|it| it.parts.values());
        let bytes = parts.map(|part| part.iter().map(|it| it.account.len()).sum());
        let more = transmission(bytes.max().unwrap_or(0));
        range.start().saturating_add(more)..=range.end().saturating_add(more)
    }
}
