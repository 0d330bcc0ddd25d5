//! Encodes the user's choice of model, instance, mutant and parameters as a URL query.
//!
//! An example is `model=raft&instance=crash&--servers=5`. A parameter keeps the dashes of its flag,
//! so that its name cannot collide with a fixed query key such as `model` or `instance`.

use clap::{ArgMatches, Command};
use itertools::Itertools;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::assumptions::FlagList;
use super::entry::{Entry, Subject};
use crate::reports::listed::UsageError;
use crate::reports::opened::Opened;

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// The user's choice of a model, an instance or mutant, and any parameter overrides.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Selection {
    pub model: String,
    pub instance: Option<String>,
    pub mutant: Option<String>,
    /// Pairs such as `("--servers", "5")`. The value is empty for a flag that takes none.
    pub flags: Vec<(String, String)>,
}

fn pairs(query: &str) -> impl Iterator<Item = (String, String)> {
    let decoded = |text: &str| {
        let text = text.replace('+', " ");
        percent_decode_str(&text).decode_utf8_lossy().into_owned()
    };
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    pairs.map(move |(key, value)| (decoded(key), decoded(value)))
}

/// A key or a value as it appears in a URL's query.
pub(crate) fn encoded(text: &str) -> String {
    utf8_percent_encode(text, ENCODED).to_string()
}

/// The first value of a key in a URL's query.
pub(crate) fn query_value(query: &str, key: &str) -> Option<String> {
    pairs(query).find_map(|(other, value)| (other == key).then_some(value))
}

impl Selection {
    /// Parses a URL's query. Returns `None` if the query names no model.
    pub fn of_query(query: &str) -> Option<Self> {
        Some(Self {
            model: query_value(query, "model")?,
            instance: query_value(query, "instance"),
            mutant: query_value(query, "mutant"),
            flags: (pairs(query).filter(|(key, _)| key.starts_with("--"))).collect(),
        })
    }

    /// Reads the arguments of `explore`, such as `raft --instance crash --servers 5`.
    pub fn of_arguments(arguments: &[String]) -> Self {
        let mut arguments = arguments.iter().cloned().peekable();
        let mut selection = Self {
            model: arguments.next().unwrap_or_default(),
            ..Self::default()
        };
        while let Some(flag) = arguments.next() {
            let value = arguments.next_if(|next| !next.starts_with("--"));
            match flag.as_str() {
                "--instance" => selection.instance = value,
                "--mutant" => selection.mutant = value,
                _ => selection.flags.push((flag, value.unwrap_or_default())),
            }
        }
        selection
    }

    /// Builds a selection from a parsed command line.
    pub(crate) fn of_matches(
        entry: &dyn Entry,
        subject: Subject<'_>,
        matches: &ArgMatches,
    ) -> Self {
        let (instance, mutant) = match subject {
            Subject::Instance(name) => (Some(name), None),
            Subject::Mutant { name, instance } => (instance, Some(name)),
        };
        let given = FlagList::given(entry, matches).0.into_iter();
        let flags = given.map(|(name, value)| (format!("--{name}"), value.unwrap_or_default()));
        Self {
            model: entry.name().to_owned(),
            instance: instance.map(str::to_owned),
            mutant: mutant.map(str::to_owned),
            flags: flags.collect(),
        }
    }

    /// Encodes this selection as a URL query, without the leading question mark.
    pub fn query(&self) -> String {
        let names = [
            ("model", Some(&self.model)),
            ("instance", self.instance.as_ref()),
            ("mutant", self.mutant.as_ref()),
        ];
        let names = (names.into_iter()).filter_map(|(key, name)| Some((key, name?)));
        let flags = (self.flags.iter()).map(|(flag, value)| (flag.as_str(), value));
        let pairs = names.chain(flags);
        (pairs.map(|(key, value)| format!("{}={}", encoded(key), encoded(value)))).join("&")
    }

    /// Returns the selection with `flag` set to `value`.
    #[must_use]
    pub(crate) fn with(mut self, flag: &str, value: &str) -> Self {
        self.flags.retain(|(other, _)| other != flag);
        self.flags.push((flag.to_owned(), value.to_owned()));
        self
    }

    pub(crate) fn subject(&self) -> Subject<'_> {
        Subject::named(self.instance.as_deref(), self.mutant.as_deref())
    }

    pub(crate) fn matches(&self, entry: &dyn Entry) -> Result<ArgMatches, UsageError> {
        let arguments = self.flags.iter().map(|(flag, value)| match value.as_str() {
            "" => flag.clone(),
            value => format!("{flag}={value}"),
        });
        let matches = parser(entry).try_get_matches_from(arguments);
        matches.map_err(|error| {
            // Keep only the error's first paragraph, because the rest is command-line usage.
            let text = error.to_string();
            let cause = text.lines().take_while(|line| !line.is_empty());
            let cause = cause.map(str::trim).join(" ");
            UsageError(cause.trim_start_matches("error: ").to_owned())
        })
    }

    pub fn open(&self, entry: &dyn Entry) -> Result<Opened, UsageError> {
        entry.open(self.subject(), &self.matches(entry)?)
    }
}

/// The parser of a model's parameters.
pub(crate) fn parser(entry: &dyn Entry) -> Command {
    let command = Command::new(entry.name()).no_binary_name(true);
    entry.flags(command.disable_help_flag(true))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_selection_survives_its_url_whatever_characters_its_values_have() {
        let arguments = [
            "m",
            "--mutant",
            "x",
            "--name",
            "a&b =+#%é",
            "--switch",
            "--skew",
            "-1",
        ];
        let selection = Selection::of_arguments(&arguments.map(str::to_owned));
        assert_eq!(
            selection.query(),
            "model=m&mutant=x&--name=a%26b%20%3D%2B%23%25%C3%A9&--switch=&--skew=-1"
        );
        assert_eq!(Selection::of_query(&selection.query()), Some(selection));
    }
}
