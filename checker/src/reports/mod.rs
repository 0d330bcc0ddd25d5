//! Represents results and runs as data, text and diagrams, independently of the model's types.

pub(crate) mod actors;
pub(crate) mod address;
mod changes;
pub(crate) mod claims;
pub(crate) mod exhibit;
pub mod facts;
mod folding;
pub(crate) mod growth;
pub(crate) mod listed;
pub(crate) mod opened;
pub mod presentation;
pub mod report;
mod run;
pub(crate) mod samples;
pub mod sequence;
pub mod shown;
pub(crate) mod shown_run;
pub mod svg;
pub(crate) mod times;
pub mod tours;
pub mod words;
