//! Defines usage errors, and the summaries of mutants and of open models.

use serde::Serialize;
use thiserror::Error;

/// The summary of a mutant, for listings.
#[derive(Clone, Debug, Serialize)]
pub struct MutantSummary {
    /// The model's name.
    pub model: &'static str,
    /// The mutant's name.
    pub mutant: &'static str,
    /// The bug, in a line.
    pub summary: &'static str,
    /// The property that the mutant must violate, or `assertion: ` and the message of an assertion
    /// that it must fail.
    pub breaks: &'static str,
    /// The instance in which the violation must be found.
    pub instance: &'static str,
}

impl MutantSummary {
    /// The message of the assertion that the mutant must fail, unless it must violate a property.
    pub(crate) fn assertion(&self) -> Option<&'static str> {
        self.breaks.strip_prefix("assertion: ")
    }

    /// The summary as a JSON object, with the title of the property that the mutant must violate.
    pub(crate) fn with_title(&self, breaks_title: &str) -> serde_json::Value {
        let mut object = serde_json::json!(self);
        object["breaks_title"] = breaks_title.into();
        object
    }
}

/// A usage error. The message says what is wrong and how to correct it.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
#[error("{0}")]
pub struct UsageError(pub String);

/// The maximum number of valid names that an error message lists.
const LISTED_MAX: usize = 8;

/// An error message suggests a valid name only if its Jaro-Winkler similarity to the mistyped name
/// is at least this value.
const LIKENESS_MIN: f64 = 0.8;

impl UsageError {
    /// The error for an unknown name. It lists the known names if there are few. Otherwise it
    /// suggests a similar name, if there is one.
    pub fn unknown<'a>(what: &str, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        let known: Vec<&str> = known.into_iter().collect();
        let likeness = known
            .iter()
            .map(|other| (strsim::jaro_winkler(name, other), *other));
        let alike = likeness.filter(|(likeness, _)| *likeness >= LIKENESS_MIN);
        let nearest = alike.max_by(|(one, _), (other, _)| one.total_cmp(other));
        let command = if what == "model" {
            "list"
        } else {
            "list MODEL"
        };
        let hint = match nearest {
            _ if known.is_empty() => "there are none".to_owned(),
            _ if known.len() <= LISTED_MAX => format!("the known ones are: {}", known.join(", ")),
            Some((_, nearest)) => {
                format!("did you mean '{nearest}'? `{command}` prints the names")
            }
            None => format!("`{command}` prints the names"),
        };
        Self(format!("unknown {what}: '{name}'; {hint}"))
    }
}

/// Identifies the checked instance in a report: `(model name, instance name, parameters)`.
pub type Named = (&'static str, String, serde_json::Value);

/// Identifies a model that is open in the Explorer.
#[derive(Clone, Debug, Default, Serialize)]
pub struct About {
    /// The model's name.
    pub model: &'static str,
    /// The instance's name, followed by any overridden parameters.
    pub instance: String,
    /// The purpose of the instance, in a line.
    pub summary: &'static str,
    /// The size in words.
    pub bounds: String,
    /// The mutant that the Explorer shows, or `None` for the unmodified protocol.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mutant: Option<MutantSummary>,
}
