//! Represents results and runs as data, text and diagrams, independently of the model's types.

pub(crate) mod actors;
pub(crate) mod address;
mod changes;
pub(crate) mod claims;
pub mod facts;
mod folding;
pub(crate) mod growth;
pub(crate) mod model_view;
pub(crate) mod open_model;
pub mod presentation;
pub mod report;
mod run;
pub(crate) mod run_view;
pub(crate) mod samples;
pub mod sequence;
pub mod shown;
pub(crate) mod summaries;
pub mod svg;
pub(crate) mod times;
pub mod tours;
pub mod words;
