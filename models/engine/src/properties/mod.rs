//! Properties, fairness assumptions, and the results of checking them.

mod checkable;
mod property;
mod results;
pub mod validate;

pub use checkable::Checkable;
pub use property::class_of;
pub use property::{
    Claimed, ClassOf, Condition, DETERMINISTIC, Fairness, OnCase, OnState, OnStep, Parts, Property,
    SAME_STEPS, SYMMETRIC, Strength,
};
pub use results::{
    Answer, End, Exploration, Memory, Panic, Progress, Run, Verdict, in_milliseconds,
};
