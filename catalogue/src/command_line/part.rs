//! Selects this process's share of the work (`--shard`), and prints the report's header and footer.

use std::hash::{DefaultHasher, Hasher};

use clap::ArgMatches;

use super::shard::{Frame, Header, Shard, Work};
use super::syntax::SHARD;
use clap::parser::ValueSource;
use itertools::Itertools;
use quorate_checker::cli::layout::paragraph;
use quorate_checker::cli::session::Session;
use quorate_checker::cli::{CommandLine, Format, json};
use quorate_checker::report::{Outcome, json_line};

pub fn shard(matches: &ArgMatches) -> Option<Shard> {
    matches.get_one(SHARD).copied()
}

/// Lists the subcommands and arguments of this run in a canonical order. All shards of a run must
/// have the same list. Resource limits and output flags are omitted, because they may differ
/// between shards.
fn arguments_of_run(session: &Session<'_>) -> Vec<String> {
    const LOCAL: [&str; 6] = [SHARD, "format", "verbose", "threads", "memory", "time"];
    let (mut names, mut arguments) = (Vec::new(), Vec::new());
    let mut level = Some((&session.syntax, &session.matches));
    while let Some((command, flags)) = level {
        for argument in command.get_arguments() {
            let id = argument.get_id().as_str();
            let is_local = names.is_empty() && LOCAL.contains(&id);
            if is_local || flags.value_source(id) != Some(ValueSource::CommandLine) {
                continue;
            }
            let values = flags.get_raw(id).into_iter().flatten();
            let values = values.map(|value| value.to_string_lossy()).join(",");
            arguments.push(match argument.get_long() {
                Some(long) => format!("--{long}={values}"),
                None => values,
            });
        }
        level = flags.subcommand().and_then(|(name, flags)| {
            names.push(name.to_owned());
            Some((command.find_subcommand(name)?, flags))
        });
    }
    if names.is_empty() {
        names.push("check".to_owned());
    }
    [names, arguments].concat()
}

fn catalogue(line: &CommandLine) -> String {
    let mut hasher = DefaultHasher::new();
    for model in line.models {
        hasher.write(json_line(&(model.instances(), model.mutants())).as_bytes());
    }
    format!("{:016x}", hasher.finish())
}

/// The share of the work that `--shard` assigns to this process. Without that flag, this process
/// does all the work, and the methods `begin` and `end` print nothing.
pub struct Part {
    header: Option<Header>,
    format: Format,
}

impl Part {
    /// Begins the report. `total` is the number of instances, mutants or seeds (depending on
    /// `work`) in all shards together.
    pub fn begin(session: &Session<'_>, work: Work, total: u64) -> Self {
        let (line, format) = (session.line, session.format);
        let header = shard(&session.matches).map(|shard| Header {
            shard,
            version: line.version.to_owned(),
            catalogue: catalogue(line),
            arguments: arguments_of_run(session),
            work,
            total,
        });
        if let (Some(header), Format::Json) = (&header, format) {
            json(&Frame::Begin(header.clone()));
        }
        Self { header, format }
    }

    pub fn shard(&self) -> Option<Shard> {
        self.header.as_ref().map(|header| header.shard)
    }

    /// Returns the items of `all` that belong to this shard.
    pub fn deal<T>(&self, all: impl IntoIterator<Item = T>) -> Vec<T> {
        let Shard { index, count } = self.shard().unwrap_or(Shard { index: 1, count: 1 });
        let own = all.into_iter().skip(index as usize - 1);
        own.step_by(count as usize).collect()
    }

    /// Ends the report, given the outcome of each search. After Ctrl-C, the caller omits this, so
    /// that `merge` rejects the incomplete results.
    pub fn end(&self, outcomes: impl IntoIterator<Item = Outcome>) {
        let Some(header) = &self.header else {
            return;
        };
        let shard = header.shard;
        match self.format {
            Format::Json => {
                let statuses = outcomes.into_iter().map(Outcome::exit_code).collect();
                json(&Frame::End { shard, statuses });
            }
            Format::Table => paragraph(&format!(
                "Shard {shard} has {} of {}. For the result of the whole run, `merge` the JSON \
                 reports of all shards.",
                shard.size(header.total),
                header.work.counted(header.total),
            )),
        }
    }
}
