//! Checks models that are built on Stateright's `ActorModel`. `ARCHITECTURE.md` has an example.
//!
//! The checks assume partial synchrony, so a run has two phases. At first, faults can occur and
//! messages can take arbitrarily long. At some point, called *stabilisation*, faults stop and
//! messages begin to arrive promptly.
//!
//! | module | job |
//! | --- | --- |
//! | `model` | defines the runs and the properties under partial synchrony |
//! | `erased` | hides the model's types, so that the modules below are compiled only once |
//! | `ages` | says which steps the timers allow that are never early or never late |
//! | `ids` | gives ids to the model's values, caches its steps, and checks its symmetry |
//! | `before_stabilisation` | searches the phase before stabilisation, and skips subsumed states |
//! | `after_stabilisation` | searches the phase after it, from the states of the first phase |
//! | `rounds` | checks only safety, one term or ballot at a time |
//! | `walks` | takes long random walks with faults, and then stabilises |
//! | `sampling` | simulates random runs with message delays |
//! | `verdicts` | replays each example or counterexample in the `model` |
//! | `plan`, `phases`, `reduced` | choose how to check each property, and search both phases |
//! | `confirmation` | repeats the search of safety or liveness with Stateright's own checker |
//! | `full` | visits every state, as a fallback if the reductions do not apply |
//!
//! # Terms
//!
//! * A *local state* is one actor's state, timers, storage and pending random choices.
//! * A *tuple* is a global state without its messages. It consists of every actor's local state and
//!   the model's history variable.
//! * A *configuration* is a global state after stabilisation, again without its messages. It also
//!   records which actors stay down forever.
//! * An *exchange* is the sequence of message deliveries between two timeouts, after stabilisation.
//!   These deliveries take no time.
//! * A *cascade* is an infinite sequence of such deliveries: the actors keep answering each other,
//!   so the next timeout never occurs.
//! * A *witness* is a state that violates an invariant or satisfies a reachability property.

use std::panic::{AssertUnwindSafe, catch_unwind};

use super::panics::{self, describe_panic};

mod after_stabilisation;
mod ages;
mod before_stabilisation;
mod confirmation;
pub mod erased;
mod full;
mod guard;
mod ids;
mod model;
mod phases;
mod plan;
mod reduced;
mod rounds;
mod sampling;
mod verdicts;
mod walks;

pub(crate) use ages::schedule::with_times;
pub(crate) use confirmation::confirm;
pub use confirmation::{Agreement, Comparison, Opinion};
pub use erased::{Renumbering, RoundHints, Scopes};
pub(crate) use full::{explore_actors, explore_aged, explore_timed};
pub use guard::{Guard, Guarded, GuardedAction, GuardedState};
pub use model::per_round::PerRound;
pub use model::renaming::{IdPermutation, Renaming};
pub use model::renumbering::{AnyRounds, RoundMap};
pub use model::scopes::{Clause, Invariant, Witness, reader};
pub use model::types::{Action, CheckableActor, History, Host};
pub use model::{
    BrokenLink, DELIVERIES_END, Disks, Durations, Expiry, Liveness, LivenessOf, PartialSynchrony,
    Phased, PhasedAction, Restrictions, Running, TimerBounds, kind,
};
pub(crate) use reduced::explore_tuples;
pub(crate) use rounds::without_search;
pub use sampling::confidence::meets;
pub use sampling::course::{Beginning, Moment, Trial};
pub use sampling::trial::{Target, Wait};
pub use sampling::world::Sampled;
pub use verdicts::conclusions::{Facts, Measured, Reduced, Settled};
pub use verdicts::walked::{Held, Walked, WalkedGoal};
pub(crate) use walks::{NOT_REPLAYED, simulation::walk_actors};

/// An error that says why a state-space reduction cannot be used on this model. The model must then
/// be searched with fewer reductions.
#[derive(Debug)]
pub struct Declined(pub String);

impl Declined {
    pub(crate) fn new(why: &str) -> Self {
        Self(why.to_owned())
    }
}

/// Runs a search, and declines if it panics.
fn guarded<T>(search: impl FnOnce() -> Result<T, Declined>) -> Result<T, Declined> {
    panics::watch();
    catch_unwind(AssertUnwindSafe(search))
        .unwrap_or_else(|panic| Err(Declined(describe_panic(&*panic))))
}
