//! The user's choice of a model, an instance, a mutant and flags, as words and as a URL query.
//!
//! An example is `model=raft&instance=crash&--servers=5`. A parameter keeps the dashes of its flag,
//! so that its name cannot collide with a fixed query key such as `model` or `instance`.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};
use itertools::Itertools;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::{Serialize, Serializer};

use crate::reports::summaries::UsageError;

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// The user's choice of a model, an instance or mutant, and any parameter overrides.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Selection {
    /// The model's name.
    pub model: String,
    /// The name of the program, if it has rules of its own. The numbers of a run mean other steps
    /// under other rules, so a link must not open there.
    pub variant: Option<String>,
    /// `None` is the mutant's instance, or else the default one.
    pub instance: Option<String>,
    /// The name of a planted bug.
    pub mutant: Option<String>,
    /// The flags that override the instance's.
    pub flags: Flags,
}

/// A list of a model's flags.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Flags(Vec<Flag>);

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
struct Flag {
    /// Includes the dashes.
    name: String,
    /// Empty for a switch.
    values: Vec<String>,
}

impl Flags {
    /// Reads text such as `--terms 3 --deployed --lost-writes=none`.
    pub fn of_text(text: &str) -> Self {
        let mut flags: Vec<Flag> = Vec::new();
        for word in text.split_whitespace() {
            if let Some(flag) = flags.last_mut()
                && !word.starts_with("--")
            {
                flag.values.push(word.to_owned());
                continue;
            }
            let (name, value) = word.split_once('=').unzip();
            flags.push(Flag {
                name: name.unwrap_or(word).to_owned(),
                values: Vec::from_iter(value.map(str::to_owned)),
            });
        }
        Self(flags)
    }

    /// Those of `known` that the user has given.
    pub fn given<'a>(known: impl IntoIterator<Item = &'a Arg>, matches: &ArgMatches) -> Self {
        let mut flags = Vec::new();
        for flag in known {
            let id = flag.get_id().as_str();
            if !matches.ids().contains(flag.get_id())
                || matches.value_source(id) != Some(ValueSource::CommandLine)
            {
                continue;
            }
            let name = format!("--{}", flag.get_long().unwrap_or(id));
            for occurrence in matches.get_raw_occurrences(id).into_iter().flatten() {
                let mut values = Vec::from_iter(occurrence.map(|it| it.display().to_string()));
                if !flag.get_action().takes_values() {
                    values.clear();
                } else if let Some(delimiter) = flag.get_value_delimiter() {
                    values = vec![values.join(&delimiter.to_string())];
                }
                let name = name.clone();
                flags.push(Flag { name, values });
            }
        }
        Self(flags)
    }

    /// `name` includes the dashes.
    pub(super) fn push(&mut self, name: String, values: Vec<String>) {
        self.0.push(Flag { name, values });
    }

    /// Whether the list has no flag.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the list has `name`, such as `--terms`.
    pub fn has(&self, name: &str) -> bool {
        self.names().contains(name)
    }

    /// The names of the flags, with their dashes.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|flag| flag.name.as_str())
    }

    /// The value of the flag `name`.
    pub fn value(&self, name: &str) -> Option<&str> {
        let flag = self.0.iter().find(|flag| flag.name == name)?;
        flag.values.first().map(String::as_str)
    }

    /// The flags of both lists. If both have a flag, the value in `other` applies.
    #[must_use]
    pub fn with(&self, other: &Self) -> Self {
        let mut all = self.without(other.names());
        all.0.extend_from_slice(&other.0);
        all
    }

    /// The flags that have none of these names.
    #[must_use]
    pub fn without<'a>(&self, names: impl IntoIterator<Item = &'a str>) -> Self {
        let names = Vec::from_iter(names);
        let kept = self.0.iter().filter(|flag| !names.contains(&&*flag.name));
        Self(kept.cloned().collect())
    }

    /// The arguments that a user would type.
    pub fn words(&self) -> Vec<String> {
        let mut words = Vec::new();
        for Flag { name, values } in &self.0 {
            match &values[..] {
                // On its own, such a value would be taken for a flag.
                [value] if value.starts_with('-') => words.push(format!("{name}={value}")),
                _ => words.extend(std::iter::once(name).chain(values).cloned()),
            }
        }
        words
    }

    /// The same arguments, with each single value joined to its flag, as in `--terms=3`.
    pub fn joined(&self) -> Vec<String> {
        let mut words = Vec::new();
        for Flag { name, values } in &self.0 {
            match &values[..] {
                [value] => words.push(format!("{name}={value}")),
                _ => words.extend(std::iter::once(name).chain(values).cloned()),
            }
        }
        words
    }

    /// Parses the flags.
    ///
    /// # Errors
    ///
    /// If `parser` lacks a flag, or refuses a value.
    pub fn parse(&self, parser: &mut Command) -> Result<ArgMatches, UsageError> {
        let words = std::iter::once(String::new()).chain(self.joined());
        Ok(parser.try_get_matches_from_mut(words)?)
    }
}

impl Serialize for Flags {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.words().join(" "))
    }
}

impl From<clap::Error> for UsageError {
    /// Keeps only the error's first paragraph, because the rest is command-line usage.
    fn from(error: clap::Error) -> Self {
        let text = error.to_string();
        let cause = text.lines().take_while(|line| !line.is_empty());
        let cause = cause.map(str::trim).join(" ");
        Self(cause.trim_start_matches("error: ").to_owned())
    }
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
fn encoded(text: &str) -> String {
    utf8_percent_encode(text, ENCODED).to_string()
}

/// The first value of a key in a URL's query.
pub(crate) fn query_value(query: &str, key: &str) -> Option<String> {
    pairs(query).find_map(|(other, value)| (other == key).then_some(value))
}

impl Selection {
    /// Parses a URL's query. Returns `None` if the query names no model.
    pub(crate) fn of_query(query: &str) -> Option<Self> {
        let mut flags = Vec::new();
        for (name, value) in pairs(query).filter(|(key, _)| key.starts_with("--")) {
            let values = Vec::from_iter(Some(value).filter(|it| !it.is_empty()));
            flags.push(Flag { name, values });
        }
        Some(Self {
            model: query_value(query, "model")?,
            variant: query_value(query, "variant"),
            instance: query_value(query, "instance"),
            mutant: query_value(query, "mutant"),
            flags: Flags(flags),
        })
    }

    /// Encodes this selection as a URL query, without the leading question mark.
    pub(crate) fn query(&self) -> String {
        let mut pairs = vec![format!("model={}", encoded(&self.model))];
        for (key, name) in [
            ("variant", &self.variant),
            ("instance", &self.instance),
            ("mutant", &self.mutant),
        ] {
            pairs.extend(name.iter().map(|name| format!("{key}={}", encoded(name))));
        }
        for Flag { name, values } in &self.flags.0 {
            pairs.push(format!("{}={}", encoded(name), encoded(&values.join(" "))));
        }
        pairs.join("&")
    }

    /// The arguments that follow the model's name in a command.
    pub(crate) fn words(&self) -> Vec<String> {
        let mut words = Vec::new();
        for (flag, name) in [("--instance", &self.instance), ("--mutant", &self.mutant)] {
            if let Some(name) = name {
                words.extend([flag.to_owned(), name.clone()]);
            }
        }
        words.extend(self.flags.words());
        words
    }

    /// Whether the user has chosen more than the model.
    pub fn is_specific(&self) -> bool {
        self.instance.is_some() || self.mutant.is_some() || !self.flags.is_empty()
    }

    /// Returns the selection with the flags of `text`, which override its own.
    #[must_use]
    pub fn with(&self, text: &str) -> Self {
        Self {
            flags: self.flags.with(&Flags::of_text(text)),
            ..self.clone()
        }
    }

    /// Returns the selection with this instance.
    #[must_use]
    pub fn in_instance(&self, name: &str) -> Self {
        Self {
            instance: Some(name.to_owned()),
            ..self.clone()
        }
    }

    /// Returns the selection with this mutant.
    #[must_use]
    pub fn planting(&self, name: &str) -> Self {
        Self {
            mutant: Some(name.to_owned()),
            ..self.clone()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_selection_survives_its_url_whatever_characters_its_values_have() {
        let selection = Selection {
            model: "m".to_owned(),
            ..Selection::default()
        };
        let selection = selection
            .planting("x")
            .with("--name a&b=+#%é --switch --skew -1");
        assert_eq!(
            selection.query(),
            "model=m&mutant=x&--name=a%26b%3D%2B%23%25%C3%A9&--switch=&--skew=-1"
        );
        assert_eq!(Selection::of_query(&selection.query()), Some(selection));
    }

    #[test]
    fn a_later_list_of_flags_overrides_an_earlier_one() {
        let all = Flags::of_text("--a=1 --b 2 --c").with(&Flags::of_text("--a -3 --d"));
        assert_eq!(all.words(), ["--b", "2", "--c", "--a=-3", "--d"]);
    }
}
