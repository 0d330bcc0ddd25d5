//! How a model's results are shown to people: titles, bounds and headline properties.

use itertools::Itertools;
use serde_json::Value;

/// The texts with which the command line and the Explorer present a model.
///
/// Each property has a *name*, a stable identifier that scripts can rely on. A property may also
/// have a *title*, which is displayed in place of the name.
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
    /// Continues the heading with the size that the summary's sentences share, such as ", with 3
    /// servers". The default is a colon and the model's summary.
    pub size: Option<&'static str>,
    /// Frames the default run, if this model is the program's first.
    pub frame: Frame,
    /// A short name that the command line also accepts.
    pub alias: Option<&'static str>,
    /// Titles of properties and fairness assumptions. Each name is on a line of its own, and its
    /// title is on the next line, indented. Lines that begin with `#` are comments.
    pub titles: &'static str,
    /// One sentence for each expected violation, which explains why the violation occurs.
    ///
    /// Each entry is a key on a line of its own, followed by the sentence on one or more indented
    /// lines. A lookup tries the key `MODEL: PROPERTY` first, then `PROPERTY`, then `MODEL`.
    pub reasons: &'static str,
    /// The properties to highlight in the summary that `check` prints.
    pub headlines: Vec<Headline>,
    /// Describes the bounds of an instance, given its parameters. The default lists all parameters.
    pub bounds: fn(&Value) -> String,
    /// The instances that `list`, `--help` and the Explorer show first.
    pub headline_instances: Vec<&'static str>,
    /// Groups the parameters in `--help` and in the Explorer. The main group comes first. Each
    /// group is a heading and a space-separated list of flag names without leading dashes. A flag
    /// belongs to the first group that lists it. Unknown flags are ignored.
    pub parameter_groups: Vec<(&'static str, &'static str)>,
    /// A directory of Markdown files. The Explorer links to `MODEL.md` in it, or else to `README.md`.
    pub guides: Option<&'static str>,
}

impl Default for Presentation {
    fn default() -> Self {
        Self {
            heading: None,
            size: None,
            frame: Frame::default(),
            alias: None,
            titles: "",
            reasons: "",
            headlines: Vec::new(),
            bounds: all_parameters,
            headline_instances: Vec::new(),
            parameter_groups: Vec::new(),
            guides: None,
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

    /// Explains why `model` is expected to violate `property`. See [`reasons`](Self::reasons).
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

/// The texts with which a run of several models begins and ends.
#[derive(Clone, Copy, Debug, Default)]
pub struct Frame {
    /// The first paragraph.
    pub introduction: &'static str,
    /// Says what the further checks cover.
    pub topics: &'static str,
    /// The last paragraph of a verbose run.
    pub assumptions: &'static str,
}

/// A property that the summary highlights. The summary confirms it only if all default instances
/// pass. For a line about particular instances, see [`Sentence`](crate::instances::Sentence).
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Headline {
    pub(crate) property: &'static str,
    pub(crate) text: &'static str,
}

impl Headline {
    /// `text` states `property` and its assumptions in a few words.
    pub fn holds(property: &'static str, text: &'static str) -> Self {
        Self { property, text }
    }
}
