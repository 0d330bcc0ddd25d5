//! Follows one liveness property through an exchange.

use crate::search::actors::ids::Goals;
use crate::search::actors::ids::table::Id;

/// What a property has seen of an exchange so far.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Status {
    /// The goal of an *eventually always* has been true in all states.
    Inside,
    /// The goal of an *eventually always* has been false in some state.
    Left,
    /// A *leads to* has no open obligation.
    Idle,
    /// The obligation of a *leads to* has been open since before the exchange.
    Waiting,
    /// The obligation of a *leads to* was opened in this exchange.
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

    /// Packs the watch. After [`Status::Left`] the property is omitted, so properties share states.
    pub fn word(self) -> Id {
        let property = self.property as u8 * u8::from(self.status != Status::Left);
        Id::from_le_bytes([property, self.status as u8, self.is_ordered.into(), 0])
    }

    #[inline]
    pub fn of(word: Id) -> Self {
        use Status::{Idle, Inside, Left, Triggered, Waiting};
        let [property, status, is_ordered, _] = word.to_le_bytes();
        Self {
            property: property.into(),
            status: [Inside, Left, Idle, Waiting, Triggered][usize::from(status)],
            is_ordered: is_ordered == 1,
        }
    }
}
