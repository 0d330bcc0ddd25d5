//! Records how a search ended and which reduction it used.
//!
//! [`CheckReport`](super::report::CheckReport) stores these facts only as text, because a new field
//! would break its public API. This module can parse that text, for callers that have only a
//! `CheckReport`.

pub(crate) use quorate_engine::check::Stop;

/// Describes a search that used subsumption. Such a search skips state A if some state B equals A
/// except that B has additional messages in flight.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Subsumption {
    /// The number of distinct states, ignoring the messages in flight.
    pub tuples: usize,
    pub is_merged: bool,
}

impl Subsumption {
    /// If the search used subsumption, its report lists a dummy property with one of these names.
    /// The second name means that the search also merged states, by taking the union of their
    /// message sets.
    pub const NAMES: [&str; 2] = [
        "no guard or invariant depends on a message's absence",
        "merged states only prove invariants",
    ];

    /// Encodes `self` as the name and explanatory text of a dummy property. Reports use this form
    /// because they have no field for a `Subsumption`.
    pub fn verdict(self) -> (&'static str, String) {
        let name = Self::NAMES[usize::from(self.is_merged)];
        (name, format!("{} tuples", self.tuples))
    }

    /// Decodes the `name` and `reason` that [`Self::verdict`] returns.
    pub fn of_released(name: &str, reason: &[String]) -> Option<Self> {
        Some(Self {
            is_merged: Self::NAMES.iter().position(|own| *own == name)? == 1,
            tuples: reason.first()?.split(' ').next()?.parse().ok()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::properties::End;

    #[test]
    fn the_text_of_a_released_report_has_the_same_facts() {
        let ends = [End::Memory, End::Boundary(1200), End::Walks(7)].map(Stop::Search);
        let own = [
            Stop::States,
            Stop::Decided,
            Stop::Depth(1),
            Stop::Depth(1200),
        ];
        for stop in ends.into_iter().chain(own) {
            assert_eq!(Stop::of_released(&stop.to_string()), Some(stop));
        }
        assert_eq!(Stop::of_released("for a reason of my own"), None);
        for is_merged in [false, true] {
            let own = Subsumption {
                tuples: 1200,
                is_merged,
            };
            let (name, reason) = own.verdict();
            assert_eq!(Subsumption::of_released(name, &[reason]), Some(own));
        }
    }
}
