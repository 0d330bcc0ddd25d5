//! Reads the shards' reports, and rejects any incomplete report.

use std::fmt::{self, Display};
use std::fs::File;
use std::io::{BufRead, BufReader, Read, stdin};
use std::path::Path;

use encoding_rs_io::DecodeReaderBytes;

use super::report::Report;
use crate::command_line::shard::{Frame, Header, Shard, Work};
use quorate_checker::report::Outcome;

/// The complete report of one shard.
pub struct ShardReport {
    /// The file and line where the report begins.
    place: String,
    pub header: Header,
    pub searches: Vec<Search>,
}

/// The result of checking one instance or mutant, or of simulating one range of seeds.
pub struct Search {
    /// The JSON as the shard printed it.
    pub line: String,
    pub report: Report,
    pub outcome: Outcome,
}

impl Display for ShardReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "shard {} ({})", self.header.shard, self.place)
    }
}

/// Reads the shard reports in the file at `path`. On success, there is at least one report.
pub fn file(path: &Path) -> Result<Vec<ShardReport>, String> {
    if path == Path::new("-") {
        return shards("standard input", stdin().lock());
    }
    let name = path.display().to_string();
    let file = File::open(path).map_err(|error| format!("cannot read {name}: {error}"))?;
    shards(&name, file)
}

fn shards(name: &str, input: impl Read) -> Result<Vec<ShardReport>, String> {
    let input = BufReader::new(DecodeReaderBytes::new(input));
    let (mut shards, mut open) = (Vec::new(), None::<ShardReport>);
    for (number, bytes) in (1_u64..).zip(input.split(b'\n')) {
        let bytes = bytes.map_err(|error| format!("cannot read {name}: {error}"))?;
        let text = String::from_utf8_lossy(&bytes);
        let line = text.trim();
        if line.is_empty() {
            continue;
        }
        let place = format!("{name}, line {number}");
        match (open.take(), serde_json::from_str(line)) {
            (None, Ok(Frame::Begin(header))) => {
                open = Some(ShardReport {
                    place,
                    header,
                    searches: Vec::new(),
                });
            }
            (None, _) => {
                return Err(format!(
                    "{place} does not begin a shard's report: expected the standard output of a \
                     run with --shard I/N --format json, with no byte order mark inside the file"
                ));
            }
            (Some(report), Ok(Frame::Begin(_))) => return Err(report.truncated()),
            (Some(report), Ok(Frame::End { shard, statuses })) => {
                shards.push(report.ended(shard, &statuses)?);
            }
            (Some(mut report), Err(_)) => {
                let search = Search::parse(line).map_err(|error| {
                    format!("{report} is truncated or damaged at line {number}: {error}")
                })?;
                report.searches.push(search);
                open = Some(report);
            }
        }
    }
    match open {
        Some(report) => Err(report.truncated()),
        None if shards.is_empty() => Err(format!("{name} is empty: its job wrote no report")),
        None => Ok(shards),
    }
}

impl Search {
    /// Parses one result line. `outcome` is a placeholder until `ShardReport::ended` sets it.
    fn parse(line: &str) -> serde_json::Result<Self> {
        Ok(Self {
            report: serde_json::from_str(line)?,
            // Tabs and carriage returns would be escaped when the line is printed, which would
            // break the JSON. Valid JSON has them only between tokens, so spaces can replace them.
            line: line.replace(['\t', '\r'], " "),
            outcome: Outcome::NotExhausted,
        })
    }
}

impl ShardReport {
    fn truncated(&self) -> String {
        format!("{self} is truncated: its last line is missing, so its job did not finish")
    }

    /// The last line of a report names the shard again and lists the exit status of each search.
    /// Checks that those values, `shard` and `statuses`, match the rest of the report. Then sets
    /// each search's outcome from its exit status.
    fn ended(mut self, shard: Shard, statuses: &[u8]) -> Result<Self, String> {
        if shard != self.header.shard {
            return Err(self.truncated());
        }
        let size = shard.size(self.header.total);
        let mut expected = match self.header.work {
            Work::Instances | Work::Mutants => size,
            Work::Walks | Work::MutantWalks => size.min(1),
        };
        // With --fail-fast, a shard ends at its first unexpected verdict.
        if statuses.last() == Some(&Outcome::NotAsExpected.exit_code()) {
            expected = expected.min(statuses.len() as u64);
        }
        let found = self.searches.len();
        if found as u64 != expected || found != statuses.len() {
            return Err(format!(
                "{self} is damaged: expected {expected} results, found {found} with {} statuses",
                statuses.len()
            ));
        }
        let known = [
            Outcome::AsExpected,
            Outcome::NotExhausted,
            Outcome::NotAsExpected,
        ];
        for (at, status) in statuses.iter().enumerate() {
            let outcome = known.into_iter().find(|it| it.exit_code() == *status);
            self.searches[at].outcome =
                outcome.ok_or_else(|| format!("{self} is damaged: unknown status {status}"))?;
        }
        Ok(self)
    }
}
