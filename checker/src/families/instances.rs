//! The named instances of a model: their parameters, and when and how each is checked.

use serde::Serialize;
use serde_json::Value;

pub use super::method::{Deadline, Method};
pub use super::sentence::Sentence;
pub use crate::reports::summaries::Named;
use crate::reports::summaries::UsageError;
use crate::search::Search;

/// The name of the default instance. If no instance has this name, the first instance is used.
pub const DEFAULT: &str = "default";

/// A named value of a model's parameters.
///
/// ```
/// use quorate_checker::instances::{Instance, Method, Sentence, Tier};
///
/// struct Parameters {
///     servers: u8,
/// }
///
/// let instances = [
///     Instance::new("default", "the smallest cluster with a majority", Parameters { servers: 3 })
///         .showing(Sentence::safety("a term has at most one leader.")),
///     Instance::new("five", "two servers may be down", Parameters { servers: 5 })
///         .in_tier(Tier::Deep)
///         .checked_by(Method::Safety),
/// ];
/// ```
#[derive(Clone, Debug)]
#[must_use]
#[non_exhaustive]
pub struct Instance<P> {
    /// The name that `--instance` accepts.
    pub name: &'static str,
    /// The purpose of the instance, in a line.
    pub summary: &'static str,
    /// The commands that check the instance although the user has not named it.
    pub tier: Tier,
    /// The search that the instance uses unless the user chooses one. `None` is the full search,
    /// and [`Search::Declared`] leaves the choice to the model.
    pub search: Option<Search>,
    /// See [`Self::checked_by`].
    pub method: Option<Method>,
    /// The sentences of the summary that rest on this instance.
    pub sentences: Vec<Sentence>,
    /// When the check starts, and when it is overdue.
    pub schedule: Schedule,
    /// The instance's parameters.
    pub parameters: P,
}

/// The commands that check an instance although the user has not named it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Tier {
    /// The default run, and `check MODEL`.
    Default,
    /// The same commands with `--deep`. The check is short enough for every change.
    Ci,
    /// The same commands with `--deep`.
    Deep,
    /// No command, except that `check MODEL` always reports the instance called [`DEFAULT`].
    OnRequest,
}

/// Places a check among the others of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Schedule {
    /// The usual processor time. Cheap checks start first. A check without a time is never overdue.
    pub seconds: Option<f32>,
    /// Whether the default run begins with this check, because its first sentences wait for it.
    pub starts_first: bool,
    /// Whether the search of the default instance includes this one, so that `check MODEL` omits it.
    pub is_in_default_instance: bool,
}

impl<P> Instance<P> {
    /// Creates an instance that is checked by default.
    pub fn new(name: &'static str, summary: &'static str, parameters: P) -> Self {
        Self {
            name,
            summary,
            tier: Tier::Default,
            search: None,
            method: None,
            sentences: Vec::new(),
            schedule: Schedule::default(),
            parameters,
        }
    }

    /// Sets [`Self::tier`].
    pub fn in_tier(mut self, tier: Tier) -> Self {
        self.tier = tier;
        self
    }

    /// Sets [`Self::search`].
    pub fn searched_by(mut self, search: Search) -> Self {
        self.search = Some(search);
        self
    }

    /// Fixes the way in which the instance's tier checks it. The command of that check then spells
    /// out the parameters and the method as flags.
    ///
    /// Flags such as `--safety` and `--engine` choose a method too. Unless the user names an instance,
    /// they therefore apply only to the instances that have no method of their own.
    pub fn checked_by(mut self, method: Method) -> Self {
        self.method = Some(method);
        self
    }

    /// Adds a sentence to the summary. If several instances show one sentence, all must pass.
    pub fn showing(mut self, sentence: Sentence) -> Self {
        self.sentences.push(sentence);
        self
    }

    /// Sets [`Schedule::seconds`].
    pub fn taking(mut self, seconds: f32) -> Self {
        self.schedule.seconds = Some(seconds);
        self
    }

    /// Sets [`Schedule::starts_first`].
    pub fn starting_first(mut self) -> Self {
        self.schedule.starts_first = true;
        self
    }

    /// Sets [`Schedule::is_in_default_instance`].
    pub fn included_in_default(mut self) -> Self {
        self.schedule.is_in_default_instance = true;
        self
    }

    /// Converts the parameters, as for a family that extends another.
    pub fn map<Q>(self, convert: impl FnOnce(P) -> Q) -> Instance<Q> {
        Instance {
            name: self.name,
            summary: self.summary,
            tier: self.tier,
            search: self.search,
            method: self.method,
            sentences: self.sentences,
            schedule: self.schedule,
            parameters: convert(self.parameters),
        }
    }
}

/// Returns the instance called `name`.
///
/// # Errors
///
/// If `instances` has no such instance.
pub fn instance<P>(
    model: &str,
    name: &str,
    mut instances: Vec<Instance<P>>,
) -> Result<Instance<P>, UsageError> {
    let names = Vec::from_iter(instances.iter().map(|instance| instance.name));
    Ok(instances.swap_remove(position(model, name, &names)?))
}

pub(crate) fn position(model: &str, name: &str, names: &[&str]) -> Result<usize, UsageError> {
    match names.iter().position(|other| *other == name) {
        Some(position) => Ok(position),
        None if name == DEFAULT && !names.is_empty() => Ok(0),
        None => Err(UsageError::unknown(
            &format!("instance of {model}"),
            name,
            names.iter().copied(),
        )),
    }
}

/// Serialises parameters as a JSON object.
pub(crate) fn json<P: Serialize>(parameters: &P) -> Value {
    serde_json::to_value(parameters).expect("parameters are plain data")
}

/// Identifies an instance for a report. Each parameter in which `changed` differs from `own` is
/// appended to the instance's name as `name=value`.
pub(crate) fn name_with_changes(name: &str, own: &Value, changed: &Value) -> String {
    let mut text = name.to_owned();
    for (parameter, value) in changed.as_object().into_iter().flatten() {
        if own[parameter] != *value {
            text += &format!(" {parameter}={value}");
        }
    }
    text
}
