//! A `Family` normally builds a model from a named set of parameter values, called an *instance*.
//! This module defines a kind of instance that supplies its own model instead.

use std::fmt::{self, Debug};

use super::check::AnyModel;
use crate::reports::listed::About;
use crate::reports::listed::{InstanceSummary, UsageError};
use crate::reports::opened::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::Report;
use crate::search::Settings;

/// An instance whose parameters cannot be changed.
///
/// This type is public only because the crate `quorate-models` needs it. It may change in any
/// release.
pub struct FixedInstance {
    /// The instance's name and summary, and the parameters that reports show.
    pub listed: InstanceSummary,
    /// Builds the instance's model.
    pub model: Box<dyn Fn() -> Box<dyn AnyModel>>,
    /// The shell command that an error message suggests if the user tries to change this instance's
    /// parameters or to apply a mutant.
    pub command: String,
}

impl FixedInstance {
    pub(super) fn refusal(&self, what: &str) -> UsageError {
        let (name, command) = (self.listed.instance, &self.command);
        UsageError(format!(
            "the instance '{name}' has its own {what}: see `{command} --help`"
        ))
    }

    pub(super) fn check(self, settings: &Settings<'_>, presentation: &Presentation) -> Report {
        let named = (
            self.listed.model,
            self.listed.instance.to_owned(),
            self.listed.parameters,
        );
        let mut report = (self.model)().check_instance(named, settings);
        report.present(presentation);
        report
    }

    pub(super) fn open(
        self,
        is_mutant: bool,
        presentation: Presentation,
    ) -> Result<Opened, UsageError> {
        if is_mutant {
            return Err(self.refusal("mutants"));
        }
        let about = About {
            model: self.listed.model,
            instance: self.listed.instance.to_owned(),
            summary: self.listed.summary,
            mutant: None,
        };
        let exhibit = (self.model)().exhibit(None).presented(presentation);
        Ok(Opened { about, exhibit })
    }
}

impl Debug for FixedInstance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("FixedInstance").field(&self.listed).finish()
    }
}
