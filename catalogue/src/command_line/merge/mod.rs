//! The command `merge`, which combines the JSON reports of all shards of a run.

use std::path::PathBuf;

use clap::ArgMatches;
use itertools::Itertools;

use super::shard::{Header, Work};
use quorate_checker::cli::Format;
use quorate_checker::cli::layout::print;
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;

mod read;
mod report;

use read::{Search, ShardReport};

/// An error lists at most this many missing shards.
const LISTED_MAX: usize = 10;

pub fn run(flags: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
    let files = flags.get_many::<PathBuf>("files").expect("it is required");
    let shards = files
        .map(|file| read::file(file))
        .flatten_ok()
        .try_collect();
    let merged = shards.and_then(Merged::of);
    let merged = merged.map_err(|why| UsageError(escaped(&why)))?;
    match format {
        Format::Json => (merged.searches.iter()).for_each(|search| print(&escaped(&search.line))),
        Format::Table => report::print(&merged),
    }
    Ok(merged.outcome)
}

/// Escapes control characters as JSON does, so that a file cannot inject terminal commands.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character.is_control() {
            true => escaped += &format!("\\u{:04x}", u32::from(character)),
            false => escaped.push(character),
        }
    }
    escaped
}

struct Merged {
    /// The first shard's header.
    header: Header,
    /// The search results, in the order that they would have without sharding.
    searches: Vec<Search>,
    outcome: Outcome,
}

impl Merged {
    /// Combines the reports of all shards of one run. `shards` must not be empty.
    fn of(mut shards: Vec<ShardReport>) -> Result<Self, String> {
        shards.sort_by_key(|shard| shard.header.shard.index);
        (shards.iter()).try_for_each(|other| require_same_run(&shards[0], other))?;
        require_each_once(&shards)?;
        let header = shards[0].header.clone();
        // The work was assigned to the shards round-robin. A stable sort by position within the
        // shard therefore restores the original order.
        let rounds = (shards.into_iter()).flat_map(|shard| shard.searches.into_iter().enumerate());
        let searches = rounds.sorted_by_key(|(round, _)| *round);
        let mut searches = searches.map(|(_, search)| search).collect_vec();
        let outcome = if header.work == Work::MutantWalks {
            // Stop at the first shard that detected the injected bug or panicked, because an
            // unsharded run would have stopped there.
            let is_undecided = |search: &Search| search.outcome == Outcome::NotExhausted;
            searches = (searches.into_iter().take_while_inclusive(is_undecided)).collect();
            searches.last().map(|search| search.outcome)
        } else {
            searches.iter().map(|search| search.outcome).max()
        };
        Ok(Self {
            header,
            searches,
            outcome: outcome.unwrap_or(Outcome::AsExpected),
        })
    }
}

fn require_same_run(one: &ShardReport, other: &ShardReport) -> Result<(), String> {
    let (a, b) = (&one.header, &other.header);
    let difference = if a.shard.count != b.shard.count {
        "numbers of shards".to_owned()
    } else if a.version != b.version {
        format!("program versions: {} and {}", a.version, b.version)
    } else if a.catalogue != b.catalogue {
        "programs: their instances or mutants differ".to_owned()
    } else if a.arguments != b.arguments {
        let (a, b) = (a.arguments.join(" "), b.arguments.join(" "));
        format!("commands or parameters: `{a}` and `{b}`")
    } else if (a.work, a.total) != (b.work, b.total) {
        let (a, b) = (a.work.counted(a.total), b.work.counted(b.total));
        format!("amounts of work: {a} and {b}")
    } else {
        return Ok(());
    };
    Err(format!(
        "{one} and {other} are from runs with different {difference}"
    ))
}

/// Checks that each shard occurs exactly once. `shards` must be sorted and belong to one run.
fn require_each_once(shards: &[ShardReport]) -> Result<(), String> {
    let mut pairs = shards.iter().tuple_windows();
    if let Some((one, other)) = pairs.find(|(a, b)| a.header.shard == b.header.shard) {
        return Err(format!("{other} is a duplicate of {one}"));
    }
    let count = shards[0].header.shard.count;
    let is_missing = |index: &u32| {
        let place = shards.binary_search_by_key(index, |shard| shard.header.shard.index);
        place.is_err()
    };
    let listed = (1..=count).filter(is_missing).take(LISTED_MAX);
    let listed = listed.map(|index| format!("{index}/{count}")).join(", ");
    match count as usize - shards.len() {
        0 => Ok(()),
        1 => Err(format!("shard {listed} is missing")),
        2..=LISTED_MAX => Err(format!("shards {listed} are missing")),
        all => Err(format!("{all} shards are missing, beginning with {listed}")),
    }
}
