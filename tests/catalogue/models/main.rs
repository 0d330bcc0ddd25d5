//! The slower tests of the models: searches agree, each mutant is found, and properties also hold
//! outside the named instances.

mod comparison;
mod diagram;
mod engines;
mod headlines;
mod interned;
mod mutants;
mod named;
mod refinement;
mod register;
mod registers;
mod replication;
mod roster;
mod sketches;
mod three_phase_commit_parameters;
mod tours;
