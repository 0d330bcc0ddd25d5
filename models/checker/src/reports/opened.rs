//! A model that is open in the Explorer, with its names.

use std::fmt::{self, Debug};

use serde::Serialize;

use super::exhibit::Exhibit;
use super::listed::MutantSummary;

/// A model that is open in the Explorer.
pub struct Opened {
    /// Its names.
    pub about: About,
    /// The model.
    pub exhibit: Exhibit,
}

impl Debug for Opened {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opened")
            .field("about", &self.about)
            .finish_non_exhaustive()
    }
}

/// The names of a model that is open.
#[derive(Clone, Debug, Default, Serialize)]
pub struct About {
    /// The model's name.
    pub model: &'static str,
    /// The instance's, with the parameters that are not its own.
    pub instance: String,
    /// The purpose of the instance, in a line.
    pub summary: &'static str,
    /// The mutant, if it is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mutant: Option<MutantSummary>,
}
