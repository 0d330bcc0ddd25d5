//! A model checker for any [`stateright::Model`], with safety properties and liveness under fairness.
//!
//! [`explore`] visits every reachable state breadth first and decides all properties in one pass.
//! Its results, apart from time and memory, do not depend on the number of threads. The crate is
//! independent of any protocol.
//!
//! # Example
//!
//! A traffic light has a button. The light is green infinitely often if its changes are weakly fair.
//! Without that assumption, it may stay red forever.
//!
//! ```
//! use quorate_checker::{Answer, Condition, Fairness, Settings, Property, explore};
//! use stateright::Model;
//!
//! #[derive(Clone, Debug, PartialEq)]
//! enum Action {
//!     Change,
//!     Press,
//! }
//! struct Light;
//! impl Model for Light {
//!     type State = (bool, bool); // green, pressed
//!     type Action = Action;
//!     fn init_states(&self) -> Vec<Self::State> {
//!         vec![(false, false)]
//!     }
//!     fn actions(&self, _: &Self::State, actions: &mut Vec<Action>) {
//!         actions.extend([Action::Change, Action::Press]);
//!     }
//!     fn next_state(&self, &(green, pressed): &Self::State, action: Action) -> Option<Self::State> {
//!         match action {
//!             Action::Change => Some((!green, pressed && green)),
//!             Action::Press => Some((green, true)),
//!         }
//!     }
//! }
//!
//! let green = Property::holds("the light is green infinitely often", Condition::infinitely_often(|_: &Light, light| light.0));
//! let change = Fairness::weak("change", |_: &Light, action| (*action == Action::Change).then_some(0));
//! let fair = explore(&Light, &[green.clone()], &[change], &Settings::default());
//! assert!(fair.exhausted());
//! assert_eq!(fair.verdicts[0].answer, Answer::Holds);
//! let unfair = explore(&Light, &[green], &[], &Settings::default());
//! let dead_end = unfair.verdicts[0].counterexample().expect("it may stay red forever");
//! assert_eq!((dead_end.steps.len(), dead_end.cycle), (0, Some(0)));
//! ```
//!
//! # Where to start
//!
//! | to | use |
//! | --- | --- |
//! | check an `ActorModel` | [`actors`] |
//! | check its [`Liveness`] once faults end | [`ModelCheck::partial_synchrony`] |
//! | use another library's type as a state or a message | [`Keyed`] |
//! | give any model a command line and the Explorer | [`main`] |
//! | check a model in a test | [`assert_properties`] |
//! | add a [`Property`] or a [`Fairness`] assumption, symmetry or limits | [`ModelCheck`] |
//! | give a model flags, named instances and mutants | [`entry::Family`] and [`cli::CommandLine`] |
//! | get verdicts and runs with the model's own types | [`explore`] |
//!
//! # Verdicts
//!
//! A search is *exhaustive* if it visited every reachable state: no limit stopped it, and the model's
//! boundary excluded nothing. The search stores a fingerprint of each state, so a collision could
//! hide states. [`Exploration::collision_chance`] bounds that risk, and
//! [`Settings::fingerprint_bits`] lowers it.
//!
//! | kind | conditions | holds if |
//! | --- | --- | --- |
//! | safety | *always*, *every step* | no reachable state or step violates it |
//! | reachability | *sometimes*, *some step* | some run reaches it; the witness is a shortest one |
//! | liveness | *eventually*, *leads to*, *infinitely often*, *eventually always* | every fair run satisfies it |
//! | possibility | *stays reachable* | some run from each reachable state reaches the goal |
//!
//! * **Fairness** has TLA+'s meaning (see [`Fairness`]). An assumption applies to a set of actions,
//!   which counts as enabled if one of the actions leads to a *different* state.
//!   A run may stutter wherever fairness allows it.
//! * A property is **violated** if it has a counterexample, even from an unfinished search. A
//!   safety counterexample is a shortest run. A liveness counterexample ends in a cycle, or in a
//!   state where no fair action is enabled ([`Run::cycle`]). [`validate()`] shares no code with the
//!   search, and replays every run before it is reported.
//! * A property is **undecided** if the search did not finish. It is also undecided if, in every
//!   counterexample, a bound such as a maximum term blocks the protocol ([`Property::bound`]).
//!   An undecided property never counts as a pass.
//! * A property is **vacuous** ([`Verdict::is_vacuous`]) if the model has no state or no step.
//!   A liveness property is also vacuous if no run has to wait for it, such as "P leads to Q" where
//!   Q already holds whenever P does. A vacuous property is not a pass either.
//! * If the model **panics**, the search ends and [`Exploration::panic`] has the run. Earlier
//!   verdicts remain valid, and all other properties are undecided.
//!
//! # Parameters, instances and mutants
//!
//! `examples/lock_server.rs` is a complete program with an [`entry::Family`], which uses these modules:
//!
//! | module | purpose |
//! | --- | --- |
//! | [`check`](mod@check), [`instances`] | the models and instances of a family |
//! | [`presentation`] | titles, bounds and headline properties |
//! | [`report`] | the results of a check, as data |
//! | [`shown`], [`tours`] | the Explorer's view of states, and guided tours |
//! | [`words`] | values as human-readable text |
//! | [`stateright`] | the version of Stateright that this crate uses |

// The layers above `quorate-engine`, from the bottom up, are `reports`, `families`, `explorer`,
// `cli` and `builder`. Each imports only from those below it. `keyed` is independent of them.
mod builder;
pub mod cli;
#[doc(hidden)]
pub mod explorer;
mod families;
mod keyed;
mod reports;

use quorate_engine::{properties, search};

pub use stateright;

pub use builder::{ModelCheck, actors, assert_properties, main};
pub use families::{check, instances};
pub use keyed::Keyed;
#[doc(inline)]
pub use properties::validate::validate;
#[doc(inline)]
pub use properties::{
    Answer, Checkable, Claimed, ClassOf, Condition, End, Exploration, Fairness, Memory, OnCase,
    OnState, OnStep, Panic, Predicate, Progress, Property, Run, Strength, Verdict,
};
#[doc(inline)]
pub use quorate_engine::{Quorate, QuorateBuilder, QuorateChecker};
pub use reports::samples::{Distribution, Observation, SampleReport, Sampling};
pub use reports::{presentation, report, shown, tours, words};
#[doc(inline)]
pub use search::actors::{
    AnyRounds, Beginning, CheckableActor, Guard, Guarded, GuardedAction, GuardedState,
    IdPermutation, Invariant, Liveness, LivenessOf, PartialSynchrony, PerRound, Phased,
    PhasedAction, Renaming, RoundMap, Running, Witness,
};
#[doc(inline)]
pub use search::as_stateright::AsStateright;
#[doc(inline)]
pub use search::model_stepper::explore;
#[doc(inline)]
pub use search::{Engine, FingerprintBits, Search, Settings, Walks};

// Only Quorate's other packages and its tests use the hidden items, so any release may change them.
#[doc(hidden)]
pub use {
    quorate_engine::tell,
    reports::{sequence, svg},
    search::actors::{Disks, Host, TimerBounds},
    search::memory_limit::MemoryLimit,
    search::panics,
    search::quotient,
    search::simulate::simulate,
    search::stateright_engine::check_with_stateright,
};

/// Models as the command line sees them: named instances and mutants.
pub mod entry {
    pub use crate::families::built::{Label, Purpose, Walking};
    pub use crate::families::checks::InstanceSummary;
    pub use crate::families::entry::{
        Entry, Example, SEARCH_HEADING, Searches, no_flags, parsed_flags,
    };
    pub use crate::families::family::Family;
    pub use crate::families::offered::Offered;
    pub use crate::families::selection::{Flags, Selection};
    pub use crate::families::variant::VariantOf;
    #[doc(hidden)]
    pub use crate::families::{
        built::Built,
        checks::{Checks, Claim, Line, Row},
        entry::find,
    };
    pub use crate::reports::summaries::{MutantSummary, UsageError};
}

/// Compiles and runs the example of the manual.
#[cfg(doctest)]
#[doc = include_str!("../../docs/your-own/own-models.md")]
struct Manual;
