//! Tracks the status of one liveness property from one timeout to the next.

use crate::search::actors::ids::Goals;
use crate::search::actors::ids::table::Id;

/// What has happened to a liveness property since a timer last fired.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Status {
    /// For "eventually always P": P has been true in every state since the last timeout.
    Inside,
    /// For "eventually always P": P has been false in some state since the last timeout.
    Left,
    /// For "P leads to Q": P has not occurred, or Q has already followed it.
    Idle,
    /// The leads-to property has been waiting for its goal since before the last timeout.
    Waiting,
    /// The leads-to property was triggered at or after the last timeout, and awaits its goal.
    Triggered,
}

#[derive(Clone, Copy)]
pub struct Watch {
    pub property: usize,
    pub status: Status,
    pub is_ordered: bool,
}

impl Watch {
    pub fn after(self, goals: Goals) -> Self {
        use Status::{Idle, Inside, Left, Triggered, Waiting};
        let [is_pending, is_idle] =
            [goals.pending, goals.idle].map(|it| it >> self.property & 1 == 1);
        let status = match self.status {
            Inside if is_pending => Left,
            Idle if is_pending => Triggered,
            Waiting | Triggered if !is_pending && !is_idle => Idle,
            same => same,
        };
        Self { status, ..self }
    }

    /// Packs `self` into one integer, which becomes part of a cached state.
    ///
    /// Once the status is `Left`, `Self::after` never changes it, so `property` no longer matters.
    /// Storing 0 for `property` then lets different properties share cached states.
    pub fn pack(self) -> Id {
        let property = self.property as u8 * u8::from(self.status != Status::Left);
        Id::from_le_bytes([property, self.status as u8, self.is_ordered.into(), 0])
    }

    #[inline]
    pub fn unpack(packed: Id) -> Self {
        use Status::{Idle, Inside, Left, Triggered, Waiting};
        let [property, status, is_ordered, _] = packed.to_le_bytes();
        Self {
            property: property.into(),
            status: [Inside, Left, Idle, Waiting, Triggered][usize::from(status)],
            is_ordered: is_ordered == 1,
        }
    }
}
