//! How a model's results are shown to people: titles, bounds and headline properties.

use itertools::Itertools;
use serde_json::Value;

use super::opened::About;

/// The texts with which the command line and the Explorer present a model.
///
/// Programs identify properties by name, and names never change. People see titles.
///
/// ```
/// use quorate_checker::presentation::{Headline, Presentation};
///
/// let mut presentation = Presentation::default();
/// presentation.titles = "mutex\n    At most one client holds the lock";
/// presentation.headlines = vec![Headline::holds("mutex", "mutual exclusion")];
/// assert_eq!(presentation.title("mutex"), "At most one client holds the lock");
/// assert_eq!(presentation.title("progress"), "progress");
/// ```
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Presentation {
    /// The model's heading in the summary. The default is its name.
    pub heading: Option<&'static str>,
    /// A short name that the command line also accepts.
    pub alias: Option<&'static str>,
    /// Titles of properties and fairness assumptions. Each name is on a line of its own, and its
    /// title is on the next line, indented. Lines that begin with `#` are comments.
    pub titles: &'static str,
    /// One sentence on why each expected violation occurs, in the format of `titles`. A sentence
    /// may span several indented lines. Its key is `MODEL: PROPERTY`, or else `PROPERTY`, or else
    /// `MODEL`.
    pub reasons: &'static str,
    /// The properties in the summary. A model with at most one headline gets a single line.
    pub headlines: Vec<Headline>,
    /// A property that several models share. The summary gives it one line after the last such
    /// model, which must have several headlines. In its text, `{models}` stands for the models with
    /// the worst verdict, and `{program}` for the program's name. The line has the bounds of the
    /// last model.
    pub shared: Option<Headline>,
    /// Describes the bounds of an instance, given its parameters. The default lists all parameters.
    pub bounds: fn(&Value) -> String,
    /// Describes the main bounds of instances, given their parameters. The summary passes the one
    /// instance that a line names.
    pub largest_bounds: Option<fn(&[&Value]) -> String>,
    /// The instance that `explore --stateright` opens if none is named.
    pub actor_instance: Option<&'static str>,
    /// The instances that `list`, `--help` and the Explorer show first.
    pub headline_instances: Vec<&'static str>,
    /// The groups of parameters in `--help` and in the Explorer, with the main one first. Each has
    /// a heading and a space-separated list of flags without dashes. A flag belongs to the first
    /// group that has it, and flags that the model lacks are ignored.
    pub parameter_groups: Vec<(&'static str, &'static str)>,
    /// Returns the free-play settings of an instance or a mutant, given its parameters. If this is
    /// `None`, the Explorer offers only bounded instances.
    pub free_play: Option<fn(&About, &Value) -> FreePlay>,
    /// The instance that the front page opens for free play. `None` means the default instance.
    pub free_play_instance: Option<&'static str>,
}

/// The flags that turn an instance into free play. Every flag needs a value, as in
/// `--terms 1000`, and a later value replaces an earlier one.
///
/// If the model draws diagrams, it must also draw a run that begins in a state other than an
/// initial one.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FreePlay {
    /// The flags that lift the bounds. They override the user's flags.
    pub fixed: String,
    /// The flags that the user may override.
    pub defaults: String,
    /// The limits that remain, in sentences.
    pub limits: String,
}

impl Default for Presentation {
    fn default() -> Self {
        Self {
            heading: None,
            alias: None,
            titles: "",
            reasons: "",
            headlines: Vec::new(),
            shared: None,
            bounds: all_parameters,
            largest_bounds: None,
            actor_instance: None,
            headline_instances: Vec::new(),
            parameter_groups: Vec::new(),
            free_play: None,
            free_play_instance: None,
        }
    }
}

impl Presentation {
    /// The title of a property or a fairness assumption, or its name if it has no title.
    pub fn title<'a>(&self, name: &'a str) -> &'a str {
        let mut lines = self.titles.lines().skip_while(|line| *line != name);
        let title = lines.nth(1).filter(|line| line.starts_with(' '));
        title.map_or(name, str::trim)
    }

    /// Why a violation of a model's property is expected: see [`reasons`](Self::reasons).
    pub fn reason(&self, model: &str, property: &str) -> Option<String> {
        let below = |key: &str| {
            let lines = self.reasons.lines().skip_while(|line| *line != key).skip(1);
            let lines = lines.take_while(|line| line.starts_with(' '));
            Some(lines.map(str::trim).join(" ")).filter(|text| !text.is_empty())
        };
        [&format!("{model}: {property}"), property, model]
            .into_iter()
            .find_map(below)
    }

    /// Returns the index of `flag`'s group, and the index of `flag` within that group. Flags
    /// without a group come last.
    pub(crate) fn rank_of_parameter(&self, flag: &str) -> (usize, usize) {
        let flag = flag.trim_start_matches('-');
        let mut groups = self.parameter_groups.iter().enumerate();
        let rank = groups.find_map(|(group, (_, flags))| {
            Some((group, flags.split(' ').position(|other| other == flag)?))
        });
        rank.unwrap_or((usize::MAX, 0))
    }

    /// The heading of a flag's group.
    pub(crate) fn group_of_parameter(&self, flag: &str) -> Option<&'static str> {
        let (group, _) = self.rank_of_parameter(flag);
        Some(self.parameter_groups.get(group)?.0)
    }
}

fn all_parameters(parameters: &Value) -> String {
    let parameters = parameters.as_object().into_iter().flatten();
    let described = parameters.map(|(name, value)| match value {
        Value::String(text) => format!("{} {text}", name.replace('_', "-")),
        other => format!("{} {other}", name.replace('_', "-")),
    });
    match described.collect::<Vec<_>>().join(", ") {
        none if none.is_empty() => "no parameters".to_owned(),
        some => some,
    }
}

/// A property in the summary. Its mark comes from the verdicts of the run.
#[derive(Clone, Copy, Debug)]
pub struct Headline {
    pub(crate) property: &'static str,
    pub(crate) text: &'static str,
    pub(crate) instance: Option<&'static str>,
    pub(crate) expected: bool,
    pub(crate) bounds_of: Option<&'static str>,
}

impl Headline {
    /// The property with this name, in all instances that expect it to hold. `text` states it in a
    /// few words, with its assumptions.
    pub fn holds(property: &'static str, text: &'static str) -> Self {
        Self {
            property,
            text,
            instance: None,
            expected: true,
            bounds_of: None,
        }
    }

    /// Shows the bounds of `instance`. The default is the instance with the most states.
    #[must_use]
    pub fn with_bounds_of(self, instance: &'static str) -> Self {
        Self {
            bounds_of: Some(instance),
            ..self
        }
    }

    /// The property with this name, in one instance that expects it to hold.
    pub fn holds_in(property: &'static str, instance: &'static str, text: &'static str) -> Self {
        Self {
            instance: Some(instance),
            ..Self::holds(property, text)
        }
    }

    /// An expected violation of the property in this instance. `text` says what goes wrong.
    pub fn violated_in(property: &'static str, instance: &'static str, text: &'static str) -> Self {
        Self {
            expected: false,
            ..Self::holds_in(property, instance, text)
        }
    }

    /// The property's name, and the instance whose bounds the summary shows. `None` for an expected
    /// violation.
    #[doc(hidden)]
    pub fn example(&self) -> Option<(&'static str, Option<&'static str>)> {
        (self.expected).then_some((self.property, self.bounds_of.or(self.instance)))
    }
}
