//! The commands that run many checks at a time, and sum them up.

pub mod all_models;
mod finished;
pub mod mutants;
pub mod one_model;
mod pace;
mod printer;
mod results;
mod sentences;
mod watchdog;
