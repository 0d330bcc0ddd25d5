//! Defines the named instances and mutants of a model.

pub(crate) mod assumptions;
pub(crate) mod built;
pub mod check;
pub(crate) mod checks;
pub(crate) mod entry;
pub(crate) mod family;
pub mod instances;
pub(crate) mod request;
pub(crate) mod sections;
pub(crate) mod selection;

#[cfg(test)]
mod tests;
