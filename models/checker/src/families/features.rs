//! Lets another package generate instances from the optional features of a model.

use std::any::Any;

use serde_json::Value;

use super::check::AnyModel;
use super::instances::Instance;
use crate::reports::listed::{InstanceSummary, Named, UsageError};
use crate::reports::report::Report;
use crate::search::Settings;
pub use crate::search::together::{Sign, occur_together};

/// Applies flags to the default instance. Returns its parameters, or says why they are invalid.
pub type Parse<'a> = &'a mut dyn FnMut(&str) -> Result<Value, UsageError>;

/// Checks the model of a generated instance.
pub type Check = Box<dyn Fn(&dyn AnyModel, Named, &Settings<'_>) -> Report>;

/// The type of [`Family::FEATURES`](crate::entry::Family::FEATURES). `quorate-models` implements
/// it.
pub trait Features: Any + Sync {
    /// The generated instances of `model` that are checked by default.
    fn instances(&self, model: &'static str, parse: Parse<'_>) -> Vec<InstanceSummary>;

    /// The generated instance with this name, if there is one. Its flags override the parameters of
    /// the default instance.
    ///
    /// # Errors
    ///
    /// If the name denotes an invalid combination of features.
    fn instance(
        &self,
        name: &str,
        parse: Parse<'_>,
    ) -> Result<Option<(Instance<()>, Check)>, UsageError>;

    /// The flags that turn on symmetry reduction, each with its value.
    fn symmetry_flags(&self) -> Vec<(&'static str, &'static str)>;
}
