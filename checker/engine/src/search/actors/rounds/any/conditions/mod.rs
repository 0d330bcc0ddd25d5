//! Tests what the search for any number of rounds relies on. Each condition is a function whose
//! name states it, and whose error names the value that breaks it.

pub mod history;
pub mod properties;
pub mod steps;
