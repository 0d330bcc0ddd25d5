//! Defines a search's result for one property.

use crate::search::actors::ids::Event;
use crate::search::actors::model::span::Ticks;
use crate::search::subsumption::Number;

pub const GROWS: &str = "After stabilisation, this run keeps reaching new states. If it ends, a \
                         higher --memory follows it further:";

/// `(delay, step)`: a step after stabilisation, and the time that passes before it. The delay is
/// `Some` only for a client request or for the expiry of a timer that has a duration.
pub type TimedEvent = (Option<Ticks>, Event);

/// The point at which a run stabilises: the last state before stabilisation, and an index. The
/// index selects the crashed actors in a subsumption search, and an action in a full search.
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
    /// The client in this run, given as the index of the liveness property that declares it.
    pub client: Option<usize>,
    pub steps: Vec<TimedEvent>,
    /// The index in `steps` at which the cycle begins.
    pub cycle: Option<usize>,
}

/// The kind of check that decides a property.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Method {
    States,
    Steps,
    /// A liveness check. The field indexes the model's liveness properties.
    Liveness(usize),
    DeliveriesEnd,
}

/// A search's result for one property. `R` represents a run.
#[derive(Clone)]
pub enum Finding<R> {
    /// The search has not got far enough.
    Unknown,
    /// A run that is an example or a counterexample.
    Witness(R),
    /// The search found neither an example nor a counterexample. For a liveness property, the field
    /// is the worst-case wait for the goal. It is `None` if no run had to wait.
    Absent(Option<Within<R>>),
    /// The property is undecided, because a reduction's soundness condition fails.
    Refused(String),
    /// The property is undecided. The fields are the reason and an optional example run.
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
