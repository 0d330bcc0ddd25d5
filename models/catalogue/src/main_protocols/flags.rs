//! Lists of flags, in which a later list overrides an earlier one.

use std::fmt::{self, Display};

use clap::parser::ValueSource;
use clap::{ArgMatches, Command};
use itertools::Itertools;

/// Each flag is one word, such as `--terms=3` or `--deployed`.
#[derive(Clone, Debug, Default)]
pub struct Flags(Vec<String>);

fn name(flag: &str) -> &str {
    flag.split_once('=').map_or(flag, |(name, _)| name)
}

impl Flags {
    /// Reads text such as `--terms 3 --deployed`.
    pub fn of_text(text: &str) -> Self {
        let mut flags: Vec<String> = Vec::new();
        for word in text.split_whitespace() {
            match flags.last_mut() {
                Some(flag) if !word.starts_with("--") => *flag = format!("{flag}={word}"),
                _ => flags.push(word.to_owned()),
            }
        }
        Self(flags)
    }

    /// Those flags of `command` that the user has given.
    pub fn given(command: &Command, matches: &ArgMatches) -> Self {
        let mut flags = Vec::new();
        for flag in command.get_arguments() {
            let id = flag.get_id().as_str();
            if matches.value_source(id) != Some(ValueSource::CommandLine) {
                continue;
            }
            let mut word = format!("--{}", flag.get_long().unwrap_or(id));
            if flag.get_action().takes_values() {
                let values = matches.get_raw(id).unwrap_or_default();
                word += &format!("={}", values.map(|it| it.display()).join(","));
            }
            flags.push(word);
        }
        Self(flags)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the list has `flag`, such as `--terms`, with any value.
    pub fn has(&self, flag: &str) -> bool {
        self.0.iter().any(|own| name(own) == flag)
    }

    /// The flags of both lists. If both have a flag, the value in `other` applies.
    pub fn with(&self, other: &Self) -> Self {
        let kept = self.0.iter().filter(|own| !other.has(name(own)));
        Self(kept.chain(&other.0).cloned().collect())
    }

    pub fn words(&self) -> &[String] {
        &self.0
    }
}

impl Display for Flags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut flags = self.0.iter().map(|flag| flag.replacen('=', " ", 1));
        f.write_str(&flags.join(" "))
    }
}
