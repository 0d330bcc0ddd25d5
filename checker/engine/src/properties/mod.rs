//! Properties, fairness assumptions, and the results of checking them.

mod checkable;
mod predicate;
mod property;
mod results;
pub mod validate;

pub use checkable::Checkable;
pub use predicate::{OnCase, OnState, OnStep, Predicate};
pub use property::{
    Claimed, ClassOf, Condition, DETERMINISTIC, Fairness, Parts, Property, SAME_STEPS, SYMMETRIC,
    Strength,
};
pub use property::{ClassNames, NO_DEADLOCK, classes_of, refuse_shared_names};
pub use results::{
    Answer, End, Exploration, Memory, Panic, Progress, Run, Verdict, in_milliseconds,
};
