//! Adds the flags that selected the cluster to each command that a message suggests.
//!
//! A message writes a command in backticks, as `` `quorate member list` ``. Without `--config`,
//! that command would act on the default cluster. Messages also come from the library and from
//! other nodes, which do not know the flags, so they are completed when they are printed.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::sync::OnceLock;

use clap::{Arg, ArgMatches, Command};

const START: &str = "`quorate ";

static SELECTION: OnceLock<Selection> = OnceLock::new();

/// The cluster that this process acts on.
struct Selection {
    syntax: Command,
    /// `None` if the command line names no cluster file, but only a store or a backup.
    config: Option<PathBuf>,
    identity: Option<String>,
}

/// An argument of a suggested command, as one word for a shell.
pub(crate) fn quoted(argument: impl AsRef<OsStr>) -> String {
    let text = argument.as_ref().to_string_lossy();
    let quoted = shlex::Quoter::new().allow_nul(true).quote(&text);
    quoted.expect("only a NUL cannot be quoted").into_owned()
}

/// Remembers which cluster the command line selects.
pub(crate) fn select(syntax: Command, matches: &ArgMatches) {
    let (mut name, mut flags) = ("", matches);
    while let Some(inner) = flags.subcommand() {
        (name, flags) = inner;
    }
    let path = |id| flags.try_get_one::<PathBuf>(id).ok().flatten().cloned();
    let config = match name {
        "cluster" => path("directory").map(|directory| directory.join("cluster.toml")),
        "backup" if path("from").is_some() => None,
        _ => path("config"),
    };
    let identity = flags.try_get_one("identity").ok().flatten().cloned();
    SELECTION.get_or_init(|| Selection {
        syntax,
        config,
        identity,
    });
}

/// Completes the commands in a message.
pub(crate) fn complete(message: &str) -> String {
    complete_with(message, |flags| flags)
}

/// Completes the commands in the strings of a JSON text.
pub(crate) fn complete_json(json: &str) -> String {
    complete_with(json, |flags| {
        let string = serde_json::Value::from(flags).to_string();
        string[1..string.len() - 1].to_owned()
    })
}

fn complete_with(message: &str, escape: fn(String) -> String) -> String {
    let Some(selection) = SELECTION.get() else {
        return message.to_owned();
    };
    let (mut completed, mut rest) = (String::new(), message);
    while let Some(start) = rest.find(START) {
        let (before, command) = rest.split_at(start + START.len());
        completed += before;
        rest = command;
        // A backtick in a quoted path does not end the command.
        let mut ends = command.match_indices('`').map(|(end, _)| end);
        if let Some((end, words)) = ends.find_map(|end| Some((end, shlex::split(&command[..end])?)))
        {
            completed += &command[..end];
            completed += &escape(selection.missing_flags(&words));
            rest = &command[end..];
        }
    }
    completed + rest
}

impl Selection {
    /// The text to append to a command with these arguments.
    fn missing_flags(&self, words: &[String]) -> String {
        let mut command = &self.syntax;
        for word in words {
            command = command.find_subcommand(word).unwrap_or(command);
        }
        let mut flags = String::new();
        if let Some(flag) = addable(command, "config", words) {
            let default = flag.get_default_values().first().map(PathBuf::from);
            match &self.config {
                config if *config == default => {}
                Some(file) => flags += &format!(" --config {}", quoted(file)),
                None => flags += " --config FILE",
            }
        }
        if let Some(name) = &self.identity
            && addable(command, "identity", words).is_some()
        {
            flags += &format!(" --identity {}", quoted(name));
        }
        flags
    }
}

/// The flag `id` of a command, unless the words already contain it or a flag that excludes it.
fn addable<'a>(command: &'a Command, id: &str, words: &[String]) -> Option<&'a Arg> {
    let flag = command.get_arguments().find(|flag| flag.get_id() == id)?;
    let is_given = |other: &&Arg| {
        let long = other.get_long();
        long.is_some_and(|long| words.contains(&format!("--{long}")))
    };
    let mut given = command.get_arguments().filter(is_given);
    let is_excluded =
        given.any(|other| other == flag || command.get_arg_conflicts_with(other).contains(&flag));
    (!is_excluded).then_some(flag)
}
