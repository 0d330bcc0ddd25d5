//! Tracks the status of one liveness property from one timeout to the next.

use crate::search::actors::ids::Goals;
use crate::search::actors::ids::table::Id;

/// The status of a liveness property during the deliveries between two timeouts.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Status {
    /// The eventually-always property's goal has been true in every state so far.
    Inside,
    /// The eventually-always property's goal has been false in some state.
    Left,
    /// The leads-to property is not waiting for its goal.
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

    /// Packs `self` into one integer. Omits the index of an eventually-always property once its
    /// goal has been false, because no step can change that status. Different properties can then
    /// share cached states.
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
