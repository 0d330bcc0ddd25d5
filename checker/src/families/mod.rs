//! Defines the named instances and mutants of a model.

pub(crate) mod assumptions;
pub(crate) mod built;
pub mod check;
pub(crate) mod checks;
pub(crate) mod entry;
pub(crate) mod family;
pub mod instances;
mod method;
pub(crate) mod offered;
pub(crate) mod parameters;
pub(crate) mod request;
pub(crate) mod sections;
pub(crate) mod selection;
pub(crate) mod sentence;
pub(crate) mod variant;

#[cfg(test)]
mod tests;
