//! Defines a search's result for one property.

use crate::search::actors::before_stabilisation::subsumption::Number;
use crate::search::actors::ids::Event;
use crate::search::actors::model::span::Ticks;

pub const GROWS: &str = "After stabilisation, this run keeps reaching new states. If it ends, a \
                         higher --memory follows it further, unless it has more than 256 messages \
                         in flight:";

/// The reasons for a run in which time passes, and which keeps reaching new states. Each advises
/// what helps its kind of property.
pub const GROWS_WITHOUT_DEADLINE: &str = "After stabilisation, this run keeps reaching new \
    states, as it does if a term or a counter grows. Give the property a deadline with \
    `Liveness::within`, so that a late run violates it. If the run does end, a higher --memory \
    follows it further:";
pub const GROWS_IN_TIME: &str = "After stabilisation, this run keeps reaching new states, as it \
    does if a term or a counter grows, but it meets the deadline. `simulate` follows such runs. If \
    the run does end, a higher --memory follows it further:";
pub const GROWS_SAFELY: &str = "After stabilisation, this run keeps reaching new states, as it \
    does if a term or a counter grows. To check safety only until then, call \
    `safety_only_before_stabilisation`, or add --early-safety to `cargo actors`. If the run does \
    end, a higher --memory follows it further:";

/// A step in the synchronous part of a run, as `(delay before the step, step)`. The delay is `Some`
/// only if the step is a client request, or the expiry of a timer that has a duration.
pub type TimedEvent = (Option<Ticks>, Event);

/// The point at which a run stabilises, that is, becomes synchronous. The first field is the last
/// asynchronous state. The second field depends on the search:
///
/// * Subsumption search: the actors that stay down, as an index into `Configurations::downs`.
/// * Full search: the run's next action, as an index into the state's actions.
pub type Origin = (Number, usize);

/// A run whose steps are stored as ids. The `replay` module rebuilds its states and actions.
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
    /// A liveness property may declare a client that keeps resending requests. If this run has such
    /// a client, this field is the index of that property.
    pub client: Option<usize>,
    pub steps: Vec<TimedEvent>,
    /// If the run ends in a cycle, the index in `steps` at which that cycle begins.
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
    /// The search has not explored enough states to decide the property.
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

/// The longest that any run waits until the goal of a liveness property becomes true.
#[derive(Clone)]
pub enum Within<R> {
    /// The number of timers that fire during the wait, or `u16::MAX` if the wait is unbounded.
    Timeouts(u16),
    /// The first field is the length of the wait in ticks, or `None` if it is unbounded. The second
    /// field is a run that waits this long, if the search built such a run.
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
