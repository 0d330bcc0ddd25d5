//! A limit on the numbers of writes, so that a forged one does not use up an object's numbers.

use crate::protocol::{MISSED_MAX, NUMBER_MAX};

/// The limit on the numbers that others may have given their writes.
///
/// A number may exceed the highest one that the process has by 2^48. One that exceeds it by more is refused, and raises the limit by
/// as much. So a forged message alone has no effect, but a message that is resent arrives, whatever number another process has believed.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub struct NumberLimit {
    raised: u64,
}

impl NumberLimit {
    /// Whether another process may have come to this number, if this one has come to `held`.
    pub(super) fn allows(&mut self, number: u64, held: u64) -> bool {
        let limit = held.max(self.raised).saturating_add(MISSED_MAX);
        let allows = number <= limit.min(NUMBER_MAX);
        if !allows && number <= NUMBER_MAX {
            self.raised = limit;
        }
        allows
    }
}
