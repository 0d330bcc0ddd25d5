//! Implements `--shard I/N`, which splits a command's work among `N` jobs.
//!
//! Instances and mutants are assigned round-robin. This balances the load, because neighbours in
//! the list have similar sizes. Random seeds are split into contiguous ranges.
//!
//! A shard's JSON report consists of a [`Frame::Begin`] line, the usual result lines, and a
//! [`Frame::End`] line. These frames let `merge` combine the results without repeating a search,
//! and detect a job that was killed.

use std::fmt::{self, Display};
use std::ops::Range;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use quorate_checker::cli::layout::counted;

/// Shard `index` of `count`, where `1 <= index <= count`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(into = "String", try_from = "String")]
pub struct Shard {
    pub index: u32,
    pub count: u32,
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let numbers = text.split_once('/');
        let numbers = numbers.and_then(|(i, n)| Some((i.parse().ok()?, n.parse().ok()?)));
        match numbers {
            None => Err("expected I/N with two whole numbers below 2^32, such as 2/8".to_owned()),
            Some((_, 0)) => Err("the number of shards must be at least 1".to_owned()),
            Some((index, count)) if (1..=count).contains(&index) => Ok(Self { index, count }),
            Some((_, count)) => Err(format!("shards are numbered from 1 to {count}")),
        }
    }
}

impl TryFrom<String> for Shard {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Shard> for String {
    fn from(shard: Shard) -> Self {
        shard.to_string()
    }
}

impl Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.count)
    }
}

impl Shard {
    /// Splits `total` work items evenly, and returns how many the first `shards` shards get
    /// together. If there is a remainder, the earliest shards get one extra item each.
    fn share_of_first(self, shards: u32, total: u64) -> u64 {
        let (shards, count) = (u64::from(shards), u64::from(self.count));
        total / count * shards + (total % count).min(shards)
    }

    /// This shard's contiguous part of `0..total`.
    pub fn range(self, total: u64) -> Range<u64> {
        self.share_of_first(self.index - 1, total)..self.share_of_first(self.index, total)
    }

    /// How many of `total` units belong to this shard.
    pub fn size(self, total: u64) -> u64 {
        let range = self.range(total);
        range.end - range.start
    }
}

/// The kind of work that is divided among the shards.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Work {
    Instances,
    Mutants,
    Walks,
    MutantWalks,
}

impl Work {
    pub fn counted(self, number: u64) -> String {
        let noun = match self {
            Self::Instances => "instance",
            Self::Mutants => "mutant",
            Self::Walks | Self::MutantWalks => "seed",
        };
        counted(usize::try_from(number).unwrap_or(usize::MAX), noun)
    }
}

/// The first or last line of a shard's JSON report.
#[derive(Deserialize, Serialize)]
pub enum Frame {
    #[serde(rename = "shard_begin")]
    Begin(Header),
    /// The last line. `statuses` has an exit status for each result line of the report.
    #[serde(rename = "shard_end")]
    End { shard: Shard, statuses: Vec<u8> },
}

/// Identifies a shard and the run that it belongs to.
#[derive(Clone, Deserialize, Serialize)]
pub struct Header {
    pub shard: Shard,
    pub version: String,
    /// A hash of all instances and mutants. It detects builds that differ despite an equal
    /// `version`.
    pub catalogue: String,
    /// The command-line arguments that all shards must share. See `part::arguments_of_run`.
    pub arguments: Vec<String>,
    pub work: Work,
    /// The number of instances, mutants or seeds across all shards.
    pub total: u64,
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    #[test]
    fn ranges_are_adjacent_cover_all_seeds_and_differ_in_size_by_at_most_one() {
        for (total, count) in [1, 2, 7, 1000, u64::MAX]
            .into_iter()
            .cartesian_product(1..10)
        {
            let mut next = 0;
            for shard in (1..=count).map(|index| Shard { index, count }) {
                assert_eq!(shard.range(total).start, next);
                assert!(shard.size(total) - total / u64::from(count) <= 1);
                next = shard.range(total).end;
            }
            assert_eq!(next, total);
        }
    }
}
