//! One size of a model, with the words in which reports describe it.

use serde_json::Value;

use super::check::AnyModel;
use super::selection::Selection;
use crate::reports::model_view::Notes;
use crate::reports::open_model::Opened;
use crate::reports::presentation::Presentation;
use crate::reports::report::Report;
use crate::reports::summaries::{About, MutantSummary};
use crate::search::Settings;

/// Explains the messages in flight, which only the Explorer and a verbose report show.
pub const IN_FLIGHT: &str =
    "a message stays in flight after its delivery, because it may arrive again";

/// What a command does with a model. A model may have other flags for each purpose.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Purpose {
    /// `check`
    Check,
    /// `simulate`
    Simulate,
    /// `sample`
    Sample,
    /// `explore`, `draw` and `export`
    Explore,
}

impl Purpose {
    /// The name of the main command with this purpose.
    pub(crate) fn command(self) -> &'static str {
        match self {
            Self::Check => "check",
            Self::Simulate => "simulate",
            Self::Sample => "sample",
            Self::Explore => "explore",
        }
    }
}

/// The model that a [`Selection`] denotes.
#[expect(missing_debug_implementations, reason = "`AnyModel` lacks it")]
pub struct Built {
    /// The model and its properties.
    pub check: Box<dyn AnyModel>,
    /// Its description.
    pub label: Label,
}

/// Describes one size of a model.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Label {
    /// The model's name.
    pub model: &'static str,
    /// Builds this size again.
    pub selection: Selection,
    /// The instance's name in a report.
    pub instance: String,
    /// The purpose of the instance, if no flag has changed it.
    pub summary: &'static str,
    /// The size in words, such as "3 servers, 2 terms".
    pub bounds: String,
    /// A JSON object.
    pub parameters: Value,
    /// The titles of the properties, and the model's heading.
    pub presentation: Presentation,
    /// The planted bug.
    pub mutant: Option<MutantSummary>,
    /// Explains the abbreviations in a counterexample.
    pub notation: Vec<&'static str>,
    /// The assumptions that the checker cannot see, because the actors enforce them.
    pub assumptions: Vec<String>,
    /// The paragraph about the network, the faults and the timers, with which a report ends.
    pub environment: Option<&'static str>,
    /// The safety properties that a report only counts.
    pub assertions: Vec<&'static str>,
    /// Says how to check the properties that this size leaves out.
    pub hint: Option<&'static str>,
    /// Says what to do if this size lacks the property that its mutant must violate.
    pub remedy: Option<&'static str>,
    /// Whether a counterexample to liveness leaves out its repeated steps.
    pub is_outlined: bool,
    /// Whether a search stops at its first unexpected violation even without `--fail-fast`.
    pub fails_fast: bool,
    /// How `simulate` walks through the model.
    pub walking: Walking,
}

impl Label {
    /// The model's name in a heading.
    pub(crate) fn heading(&self) -> &'static str {
        self.presentation.heading.unwrap_or(self.model)
    }
}

/// How `simulate` walks through a model.
#[derive(Clone, Copy, Debug)]
pub struct Walking {
    /// The default of `--steps`.
    pub steps: u32,
    /// Whether each seed draws a model of its own, which `explore --walk SEED` selects.
    pub draws: bool,
    /// The name under which a walk counts its clients' operations.
    pub operations: Option<&'static str>,
}

impl Default for Walking {
    fn default() -> Self {
        Self {
            steps: 10_000,
            draws: false,
            operations: None,
        }
    }
}

impl Built {
    /// Searches the model, or takes the random walks of `settings`.
    pub fn report(&self, settings: &Settings<'_>) -> Report {
        let label = &self.label;
        let named = (
            label.model,
            label.instance.clone(),
            label.parameters.clone(),
        );
        let mut report = self.check.check_instance(named, settings);
        report.restrictions.extend_from_slice(&label.assumptions);
        report.present(&label.presentation);
        report
    }

    /// Prepares the model for the Explorer.
    pub fn open(self) -> Opened {
        let Self { check, mut label } = self;
        if !label.notation.is_empty() {
            label.notation.push(IN_FLIGHT);
        }
        let mut exhibit = check.exhibit(label.mutant.as_ref());
        exhibit.presentation = label.presentation;
        exhibit.notes = Notes {
            notation: label.notation,
            assumptions: label.assumptions,
            assertions: label.assertions,
        };
        let about = About {
            model: label.model,
            instance: label.instance,
            summary: label.summary,
            bounds: label.bounds,
            mutant: label.mutant,
        };
        Opened { about, exhibit }
    }
}
