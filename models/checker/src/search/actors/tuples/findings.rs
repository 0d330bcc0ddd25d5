//! What a search finds out about a property.

pub const GROWS: &str = "After stabilisation, this run keeps reaching new states:";

/// How a property is decided.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Method {
    States,
    Steps,
    /// The index of the property among the model's liveness properties.
    Liveness(usize),
    Cascades,
}

/// The result for a property, with runs of the type `R`.
pub enum Finding<R> {
    /// A run to an example or a counterexample.
    Witness(R),
    /// The search has found no witness. A liveness property whose goal is ever due has its worst case.
    Absent(Option<Within<R>>),
    /// A condition of the search from tuples fails.
    Refused(String),
    /// The runs after stabilisation leave it undecided. The run may show why.
    Open(String, Option<R>),
}

/// The longest wait for a goal.
pub enum Within<R> {
    /// `MAX` if there is no limit.
    Timeouts(u16),
    /// `None` if there is no limit. The run takes that time.
    Ticks(Option<u64>, Option<R>),
}

impl<R> Finding<R> {
    pub fn map<S>(self, convert: impl FnOnce(R) -> S) -> Finding<S> {
        match self {
            Self::Witness(run) => Finding::Witness(convert(run)),
            Self::Absent(within) => Finding::Absent(within.map(|within| match within {
                Within::Timeouts(most) => Within::Timeouts(most),
                Within::Ticks(most, run) => Within::Ticks(most, run.map(convert)),
            })),
            Self::Refused(why) => Finding::Refused(why),
            Self::Open(why, run) => Finding::Open(why, run.map(convert)),
        }
    }
}
