//! Chooses the flags that `--liveness` adds to a check, and converts flags to and from text.

use clap::parser::ValueSource;
use clap::{ArgMatches, Command};
use itertools::Itertools;
use serde_json::Value;

use super::entry::{Entry, Subject};
use crate::reports::listed::UsageError;
use crate::reports::report::is_liveness;

/// A list of model flags, as pairs of a long name and an optional value.
#[derive(Clone, Debug, Default)]
pub struct FlagList(pub Vec<(String, Option<String>)>);

impl FlagList {
    /// Collects the model's flags that the user gave on the command line.
    pub(crate) fn given(entry: &dyn Entry, flags: &ArgMatches) -> Self {
        let mut list = Vec::new();
        for flag in entry.flags(Command::new(entry.name())).get_arguments() {
            let id = flag.get_id().as_str();
            let (Some(long), Some(ValueSource::CommandLine)) =
                (flag.get_long(), flags.value_source(id))
            else {
                continue;
            };
            let takes_value = flag.get_action().takes_values();
            list.extend(flags.get_raw(id).into_iter().flatten().map(|value| {
                let value = takes_value.then(|| value.to_string_lossy().into_owned());
                (long.to_owned(), value)
            }));
        }
        Self(list)
    }

    /// Reads text such as `--crashes 1 --timers accurate`, in which every flag has a value.
    pub(crate) fn of_text(text: &str) -> Self {
        let pairs = text.split_whitespace().tuples();
        let flag = |(name, value): (&str, &str)| {
            let name = name.trim_start_matches('-');
            (name.to_owned(), Some(value.to_owned()))
        };
        Self(pairs.map(flag).collect())
    }

    fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(own, _)| own == name)
    }

    /// Returns the flags of `self` whose names are not in `other`.
    pub(crate) fn without(&self, other: &Self) -> Self {
        let kept = self.0.iter().filter(|(name, _)| !other.has(name));
        Self(kept.cloned().collect())
    }

    /// Returns the flags of both lists. If both have a flag, the value in `other` applies.
    pub(crate) fn with(&self, other: &Self) -> Self {
        Self([self.without(other).0, other.0.clone()].concat())
    }

    pub(crate) fn words(&self) -> Vec<String> {
        let words = self.0.iter().cloned();
        let words = words.flat_map(|(name, value)| [Some(format!("--{name}")), value]);
        words.flatten().collect()
    }

    pub(crate) fn parsed(&self, entry: &dyn Entry) -> Result<ArgMatches, UsageError> {
        let parser = entry.flags(Command::new(entry.name()).no_binary_name(true));
        let parsed = parser.try_get_matches_from(self.words());
        parsed.map_err(|error| UsageError(error.to_string()))
    }
}

/// Turns `why`, the model's reason for rejecting its parameters, into a usage error.
///
/// `why` may mention flags that the user never passed. Their values come from the preset named
/// `instance`, so the error shows those values too.
pub(super) fn conflict(
    entry: &dyn Entry,
    (instance, parameters): (&str, Value),
    flags: &ArgMatches,
    why: String,
) -> UsageError {
    let given = FlagList::given(entry, flags);
    let words = why.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    let named = words.filter_map(|word| word.strip_prefix("--")).unique();
    let inherited = named.filter(|name| !given.has(name)).filter_map(|name| {
        Some(match parameters.get(name.replace('-', "_"))? {
            Value::String(text) => format!("--{name} {text}"),
            Value::Array(_) => format!("its own --{name}"),
            value => format!("--{name} {value}"),
        })
    });
    UsageError(match { inherited }.join(", ") {
        none if none.is_empty() || given.0.is_empty() => why,
        inherited => format!(
            "these flags do not fit the instance '{instance}', which has {inherited}:\n{why}"
        ),
    })
}

/// The flags that `--liveness` adds to a check.
#[derive(Clone, Debug)]
pub struct Assumed {
    pub flags: FlagList,
    /// A model may offer several methods of checking liveness, in order of preference. If `flags`
    /// selects a later method, this field holds the error that ruled out the first method.
    pub fallback: Option<String>,
}

/// Some models have liveness properties only when certain flags are set. This function chooses
/// which of those flags `--liveness` adds. The added flags never override the user's `flags`.
///
/// # Errors
///
/// If the model has no liveness property, or has none that is compatible with `flags`.
pub fn for_liveness(
    entry: &dyn Entry,
    instance: &str,
    flags: &ArgMatches,
) -> Result<Assumed, UsageError> {
    let given = FlagList::given(entry, flags);
    let has_liveness = |added: &FlagList| {
        let flags = added.with(&given).parsed(entry)?;
        let opened = entry.open(Subject::Instance(instance), &flags)?;
        Ok((opened.exhibit.claims().iter()).any(|it| is_liveness(it.kind)))
    };
    let choices = entry.liveness_assumptions(instance, flags);
    let choices = choices.iter().map(|it| FlagList::of_text(it)).collect_vec();
    let mut last: Result<bool, UsageError> = Ok(false);
    // Two choices count as the same method of checking liveness if they begin with the same flag,
    // such as `--stabilises`.
    let method = |choice: &FlagList| choice.0.first().map(|(name, _)| name.clone());
    let mut fallback = None;
    for choice in [&FlagList::default()].into_iter().chain(&choices) {
        let added = choice.without(&given);
        last = has_liveness(&added);
        let is_preferred = method(choice) == choices.first().and_then(method);
        match &last {
            Ok(true) => {
                return Ok(Assumed {
                    flags: added,
                    fallback: fallback.filter(|_| !is_preferred),
                });
            }
            Err(why) if is_preferred => fallback = why.0.lines().last().map(str::to_owned),
            _ => {}
        }
    }
    let model = entry.name();
    Err(UsageError(match (last, choices.last()) {
        (Err(error), None) => return Err(error),
        (Ok(_), None) => format!("{model} has no liveness property with these parameters"),
        (last, Some(needed)) => format!(
            "{model} has no liveness property with these parameters{}\n\
             --liveness adds these flags, unless you give them: {}",
            last.err().map_or(String::new(), |why| format!(": {why}")),
            needed.words().join(" "),
        ),
    }))
}
