//! Selects this process's share of the work (`--shard`), and prints the report's header and footer.

use std::hash::{DefaultHasher, Hasher};

use clap::ArgMatches;

use super::layout::paragraph;
use super::line::{CommandLine, Format};
use super::shard::{Frame, Header, Shard, Work};
use super::{arguments, json};
use crate::reports::report::{Outcome, json_line};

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
    pub fn begin(line: &CommandLine, matches: &ArgMatches, work: Work, total: u64) -> Self {
        let header = arguments::shard(matches).map(|shard| Header {
            shard,
            version: line.version.to_owned(),
            catalogue: catalogue(line),
            arguments: arguments::of_run(line, matches),
            work,
            total,
        });
        let format = arguments::format(matches);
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

    /// Ends the report, given the outcome of each search.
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
