//! The searches of Quorate's model checker, for any [`stateright::Model`].
//!
//! In a Stateright test, import [`Quorate`] and replace `checker()` by `quorate()`.
//!
//! [`check()`] decides a model's properties. Unlike Stateright, it refutes an `eventually` property
//! by a run that ends in a cycle:
//!
//! ```
//! use quorate_engine::{Settings, check};
//! use stateright::{Model, Property};
//!
//! struct Clock;
//! impl Model for Clock {
//!     type State = u8;
//!     type Action = ();
//!     fn init_states(&self) -> Vec<u8> { vec![0] }
//!     fn actions(&self, _: &u8, actions: &mut Vec<()>) { actions.push(()) }
//!     fn next_state(&self, hour: &u8, (): ()) -> Option<u8> { Some((hour + 1) % 12) }
//!     fn properties(&self) -> Vec<Property<Self>> {
//!         vec![
//!             Property::eventually("eleven", |_, hour| *hour == 11),
//!             Property::eventually("twelve", |_, hour| *hour == 12),
//!         ]
//!     }
//! }
//!
//! let found = check(Clock, &Settings::default());
//! assert!(found.verdicts[0].as_expected());
//! let run = found.verdicts[1].counterexample().expect("the clock wraps around");
//! assert_eq!((run.steps.len(), run.cycle), (12, Some(0)));
//! ```
//!
//! [`explore()`] accepts more kinds of [`Property`], and your own [`Fairness`] assumptions. The
//! package `quorate-checker` adds the builder `ModelCheck`, reports, a command line and the
//! Explorer.
//!
//! Cargo does not optimise the dependencies of a test, so add this to your workspace's
//! `Cargo.toml`:
//!
//! ```toml
//! [profile.dev.package.quorate-engine]
//! opt-level = 3
//! ```

// The layers, from the bottom up, are `properties`, `search` and `check`. They are public for
// Quorate's other packages, and may change in any release.
#[doc(hidden)]
#[allow(missing_debug_implementations)]
pub mod check;
#[doc(hidden)]
pub mod properties;
#[doc(hidden)]
#[allow(missing_debug_implementations)]
pub mod search;
mod stderr;

pub use stateright;

#[doc(inline)]
pub use {
    check::{Quorate, QuorateBuilder, QuorateChecker, check},
    properties::validate::validate,
    properties::{
        Answer, Checkable, Claimed, ClassOf, Condition, End, Exploration, Fairness, Memory, OnCase,
        OnState, OnStep, Panic, Predicate, Progress, Property, Run, Strength, Verdict,
    },
    search::model_stepper::explore,
    search::{Engine, FingerprintBits, Search, Settings, Walks},
};
