//! A command of the checker, with its parsed arguments.

use std::ffi::OsString;
use std::num::NonZeroU16;

use clap::{ArgMatches, Command};

use super::options::Options;
use super::program::{CommandLine, short_name};
use super::subcommand::Verb;
use super::{flags, syntax};
use crate::families::assumptions::for_liveness;
use crate::families::entry::{Entry, find};
use crate::families::selection::{Flags, Selection};
use crate::reports::summaries::UsageError;
use crate::tell;

pub struct Invocation {
    pub line: CommandLine,
    pub verb: Verb,
    /// `None` if the command names no model.
    pub entry: Option<&'static dyn Entry>,
    pub selection: Selection,
    pub options: Options,
    pub matches: ArgMatches,
}

impl Invocation {
    /// Parses the `words` that follow the command and the model's name.
    pub fn parse(
        line: &CommandLine,
        verb: Verb,
        entry: Option<&'static dyn Entry>,
        words: Vec<OsString>,
    ) -> Result<Self, clap::Error> {
        let mut usage = format!("{} {}", line.name, verb.name());
        if let (Some(entry), None, Some(_)) = (entry, line.only_model(), verb.purpose()) {
            usage += &format!(" {}", short_name(entry));
        }
        let parser = syntax::of_verb(line, verb, entry).no_binary_name(true);
        let matches = parser.bin_name(usage).try_get_matches_from(words)?;

        let mut selection = entry.map(Entry::selection).unwrap_or_default();
        selection.instance = flags::value(&matches, "instance").cloned();
        selection.mutant = flags::value(&matches, "mutant").cloned();
        selection.flags = match (entry, verb.purpose()) {
            (Some(entry), Some(purpose)) => {
                let known = entry.flags(purpose, Command::new(""));
                let own = known.get_arguments();
                Flags::given(
                    own.filter(|it| !syntax::is_hidden_by(purpose, it)),
                    &matches,
                )
            }
            (None, Some(_)) => Flags::given(&syntax::shared_flags(line), &matches),
            (_, None) => Flags::default(),
        };
        Ok(Self {
            line: *line,
            verb,
            entry,
            selection,
            options: Options::of(&matches),
            matches,
        })
    }

    /// The value of one of the checker's own flags.
    pub fn value<T: Clone + Send + Sync + 'static>(&self, name: &str) -> Option<&T> {
        flags::value(&self.matches, name)
    }

    /// The named model, or else all models but those of `--except`.
    pub fn models(&self) -> Result<Vec<&'static dyn Entry>, UsageError> {
        if let Ok(Some(name)) = self.matches.try_get_one::<String>("model") {
            return Err(find(self.line.models, name)
                .err()
                .unwrap_or_else(|| UsageError(format!("name at most one model: omit '{name}'"))));
        }
        let mut models = self.entry.map_or(self.line.models.to_vec(), |it| vec![it]);
        for name in flags::values(&self.matches, "except") {
            let except = find(self.line.models, &name)?.name();
            models.retain(|model| model.name() != except);
        }
        if models.is_empty() {
            return Err(UsageError("no model is left to check".to_owned()));
        }
        Ok(models)
    }

    /// The selection, with the flags that `--liveness` adds.
    pub fn selection_with_liveness(&self, entry: &dyn Entry) -> Result<Selection, UsageError> {
        let mut selection = self.selection.clone();
        if self.options.adds_liveness {
            let added = for_liveness(entry, &selection)?;
            if added.is_empty() {
                tell!("--liveness needs no further flag.");
            } else {
                tell!("--liveness adds {}", added.words().join(" "));
            }
            selection.flags = selection.flags.with(&added);
        }
        Ok(selection)
    }

    /// Prints a note for each given flag that has no effect, or less than the user has asked for.
    pub fn note_unused_flags(&self) {
        for flag in flags::all() {
            let name = flag.definition.get_long().unwrap_or_default();
            if syntax::is_tolerated(self.verb, &flag) && flags::is_given(&self.matches, name) {
                tell!("note: --{name} has no effect on '{}'", self.verb.name());
            }
        }
        let (wanted, threads) = (self.value("threads"), self.options.limits.threads);
        if wanted.is_some_and(|it: &NonZeroU16| usize::from(it.get()) > threads) {
            tell!("note: the limit on the address space lowers --threads to {threads}");
        }
    }
}
