//! What can be wrong with a state machine, in words for its author.

use std::fmt::{self, Debug, Display};

use quorate::codec;
use thiserror::Error;

#[derive(Debug, Error)]
pub(super) enum Fault {
    #[error(
        "The machine is not deterministic: look for the order of a `HashMap`, a clock, a random \
         number or a global variable.\nTwo copies differ in {0}"
    )]
    Nondeterministic(Difference),
    #[error(
        "A snapshot does not restore the machine: look for a field that `snapshot` or `restore` \
         omits.\nThe original and the restored copy differ in {0}"
    )]
    RestoredDifferently(Difference),
    #[error("`restore` rejects the result of `snapshot`:\n    {0}")]
    NotRestored(String),
    #[error("A {kind} does not survive the codec: {error}.\n    {value}")]
    Codec {
        kind: &'static str,
        value: String,
        error: codec::Error,
    },
    #[error("The machine panics: {0}")]
    Panicked(String),
}

#[derive(Debug, Error)]
#[error("{part}:\n    {one}\n    {other}")]
pub(super) struct Difference {
    part: String,
    one: String,
    other: String,
}

pub(super) fn compare<T: Debug + PartialEq>(
    part: impl Display,
    one: &T,
    other: &T,
) -> Result<(), Difference> {
    if one == other {
        return Ok(());
    }
    Err(Difference {
        part: part.to_string(),
        one: show(one),
        other: show(other),
    })
}

/// Abbreviates a value, because one that exceeds the codec's limit has megabytes.
pub(super) fn show(value: &impl Debug) -> String {
    const CHARACTERS_MAX: usize = 4000;
    let mut text = format!("{value:?}");
    if let Some((end, _)) = text.char_indices().nth(CHARACTERS_MAX) {
        text.truncate(end);
        text.push('…');
    }
    text
}

pub(super) struct Counterexample {
    pub(super) fault: Fault,
    pub(super) commands: Vec<String>,
}

impl Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.fault)?;
        if self.commands.is_empty() {
            return writeln!(f, "This happens before any command.");
        }
        writeln!(f, "These commands lead to it:")?;
        for (number, command) in (1..).zip(&self.commands) {
            writeln!(f, "    {number}. {command}")?;
        }
        Ok(())
    }
}
