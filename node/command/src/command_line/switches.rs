//! Lets switches take a value, as in `--new=false`, so that scripts can pass a variable.

use std::ffi::{OsStr, OsString};

use clap::{Arg, ArgAction, Command};

/// Lets each switch take an optional `true` or `false`. A command with positional arguments needs
/// `--flag=true`, because `get --escaped true` reads the key `true`.
pub(super) fn allow_values(command: Command) -> Command {
    let has_positionals = command.get_positionals().next().is_some();
    let command = command.mut_subcommands(allow_values);
    command.mut_args(|flag| match flag.get_action() {
        ArgAction::SetTrue => flag
            .action(ArgAction::Set)
            .num_args(0..=1)
            .require_equals(has_positionals)
            .value_name("BOOL")
            .default_value("false")
            .default_missing_value("true")
            .hide_default_value(true)
            .hide_possible_values(true),
        _ => flag,
    })
}

/// Removes the switches that are false from a command line. clap would count them as present, so
/// they would conflict with other flags, require them, and satisfy their requirements.
pub(super) fn without_false(mut command: &Command, words: &[OsString]) -> Vec<OsString> {
    let flags_end = words.iter().position(|word| word == "--");
    let (words, operands) = words.split_at(flags_end.unwrap_or(words.len()));
    let mut kept = Vec::new();
    let mut rest = words.iter().peekable();
    // The program's name.
    kept.extend(rest.next().cloned());
    while let Some(word) = rest.next() {
        command = command.find_subcommand(word).unwrap_or(command);
        let mut switches = command.get_arguments().filter(|flag| is_switch(flag));
        let is_false = switches.any(|switch| {
            // A repeated switch stays, so that clap refuses it.
            let mentions = words.iter().filter(|word| value_of(switch, word).is_some());
            match value_of(switch, word) {
                _ if mentions.count() > 1 => false,
                Some("=false") => true,
                Some("") if !switch.is_require_equals_set() => {
                    rest.next_if(|next| *next == "false").is_some()
                }
                _ => false,
            }
        });
        if !is_false {
            kept.push(word.clone());
        }
    }
    kept.extend_from_slice(operands);
    kept
}

fn is_switch(flag: &Arg) -> bool {
    flag.get_default_values() == ["false"]
}

/// The rest of a word that names this switch: nothing, or `=` and a value.
fn value_of<'a>(switch: &Arg, word: &'a OsStr) -> Option<&'a str> {
    let name = word.to_str()?.strip_prefix("--")?;
    let rest = name.strip_prefix(switch.get_long()?)?;
    (rest.is_empty() || rest.starts_with('=')).then_some(rest)
}
