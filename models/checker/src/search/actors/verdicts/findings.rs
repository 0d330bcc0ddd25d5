//! Defines the results that a search can have for a property.

use crate::search::actors::ids::Event;
use crate::search::actors::model::span::Ticks;
use crate::search::subsumption::Number;

pub const GROWS: &str = "After stabilisation, this run keeps reaching new states. If it ends, a \
                         higher --memory follows it further:";

/// A step after stabilisation. A timeout with a duration, or a client's request, also carries the
/// time that passes before it.
pub type TimedEvent = (Option<Ticks>, Event);

/// The point at which a run stabilises: the number of its last unstable state, and an index. The
/// index selects the set of down actors or, in the full search, the stabilising action.
pub type Origin = (Number, usize);

/// A run as a list of interned events, which `replay` turns into a run of the model.
#[derive(Clone)]
pub struct Script {
    pub prefix: Vec<Event>,
    pub stable: Option<Stabilised>,
}

/// The part of a run from stabilisation on.
#[derive(Clone)]
pub struct Stabilised {
    /// The actors that stay down.
    pub down: Vec<usize>,
    /// The index of the liveness property whose client runs.
    pub client: Option<usize>,
    pub steps: Vec<TimedEvent>,
    /// The index in `steps` at which the cycle begins.
    pub cycle: Option<usize>,
}

/// How a property is decided.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Method {
    States,
    Steps,
    /// The index of the property among the model's liveness properties.
    Liveness(usize),
    DeliveriesEnd,
}

/// The result for a property, with runs of the type `R`.
#[derive(Clone)]
pub enum Finding<R> {
    /// The search has not got far enough.
    Unknown,
    /// A run to an example or a counterexample.
    Witness(R),
    /// No example or counterexample was found. A liveness property also carries its worst case,
    /// unless no run had to wait for the goal.
    Absent(Option<Within<R>>),
    /// The property is undecided, because a soundness condition of the reduced search fails.
    Refused(String),
    /// The property is undecided for the given reason, which the run may illustrate.
    Open(String, Option<R>),
}

/// The longest wait for a goal.
#[derive(Clone)]
pub enum Within<R> {
    /// A number of timeouts, or `u16::MAX` if the wait is unbounded.
    Timeouts(u16),
    /// The wait in ticks (`None` if unbounded), and a run that waits that long, if one was built.
    Ticks(Option<u64>, Option<R>),
}

impl<R> Finding<R> {
    pub fn map<S>(self, convert: impl FnOnce(R) -> S) -> Finding<S> {
        match self {
            Self::Unknown => Finding::Unknown,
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
