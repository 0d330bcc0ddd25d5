//! A limit on sequence numbers, so that a forged message cannot exhaust them.

use crate::protocol::{MISSED_MAX, NUMBER_MAX};

/// The limit on the sequence numbers that a process accepts from its peers.
///
/// A received number may exceed the highest local one by up to 2^48. A higher number is rejected,
/// but raises the limit by 2^48. A single forged message therefore cannot exhaust the numbers. A
/// peer that really is far ahead keeps resending, and its message is eventually accepted.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub struct NumberLimit {
    raised: u64,
}

impl NumberLimit {
    /// Whether a peer's sequence number `number` is within the limit. `held` is the highest local
    /// sequence number. Rejecting a number raises the limit, unless that number exceeds
    /// `NUMBER_MAX`.
    pub(super) fn allows(&mut self, number: u64, held: u64) -> bool {
        let limit = held.max(self.raised).saturating_add(MISSED_MAX);
        let allows = number <= limit.min(NUMBER_MAX);
        if !allows && number <= NUMBER_MAX {
            self.raised = limit;
        }
        allows
    }
}
