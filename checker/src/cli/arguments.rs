//! Finds the command and the model among the arguments, wherever the flags stand.

use std::ffi::OsString;

use clap::Command;

use super::program::{AddedCommand, CommandLine};
use super::subcommand::Verb;
use super::syntax;
use crate::families::entry::{Entry, find};
use crate::reports::summaries::UsageError;

/// The command that the arguments name.
pub enum FirstWord {
    Verb(Verb),
    Added(&'static dyn AddedCommand),
    /// The arguments ask for the program's help or version, or name an unknown command.
    Program,
}

fn is_flag(word: &OsString) -> bool {
    word.as_encoded_bytes().starts_with(b"-")
}

/// Whether the word at `place` is the value of one of the flags of `parser`.
fn is_value(words: &[OsString], place: usize, parser: &Command) -> bool {
    let before = place.checked_sub(1).and_then(|it| words[it].to_str());
    let Some(name) = before.and_then(|word| word.strip_prefix("--")) else {
        return false;
    };
    let mut flags = parser.get_arguments();
    flags.any(|flag| {
        flag.get_long() == Some(name)
            && flag.get_action().takes_values()
            && flag.get_num_args().is_none_or(|it| it.min_values() > 0)
    })
}

/// Removes the command from `words`. The default command is `check`.
pub fn take_command(line: &CommandLine, words: &mut Vec<OsString>) -> FirstWord {
    if words.first().is_some_and(|word| word == "help") {
        words.remove(0);
        words.push("--help".into());
    }
    let Some(first) = words.first() else {
        return FirstWord::Verb(Verb::Check);
    };
    let named = |word: &OsString| {
        let added = line.added(word.to_str()?).map(FirstWord::Added);
        added.or_else(|| (Verb::ALL.into_iter().find(|it| word == it.name())).map(FirstWord::Verb))
    };
    if ["-h", "--help", "-V", "--version"]
        .map(OsString::from)
        .contains(first)
        || !is_flag(first) && named(first).is_none()
    {
        return FirstWord::Program;
    }
    for place in 0..words.len() {
        let parser = || syntax::of_verb(line, Verb::Check, line.only_model());
        if let Some(command) = named(&words[place])
            && (place == 0 || !is_value(words, place, &parser()))
        {
            words.remove(place);
            return command;
        }
    }
    FirstWord::Verb(Verb::Check)
}

/// Removes the model's name from `words`. A program with one model needs none.
///
/// # Errors
///
/// If the first word is neither a flag nor a model.
pub fn take_model(
    line: &CommandLine,
    verb: Verb,
    words: &mut Vec<OsString>,
) -> Result<Option<&'static dyn Entry>, UsageError> {
    if verb == Verb::Completions {
        return Ok(None);
    }
    if words.first().is_some_and(|word| !is_flag(word)) {
        return find(line.models, &words.remove(0).to_string_lossy()).map(Some);
    }
    for place in 0..words.len() {
        if let Ok(entry) = find(line.models, &words[place].to_string_lossy())
            && !is_value(words, place, &syntax::of_verb(line, verb, Some(entry)))
        {
            words.remove(place);
            return Ok(Some(entry));
        }
    }
    Ok(line.only_model())
}
