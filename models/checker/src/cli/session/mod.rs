//! The commands that search: `check`, `mutants` and `simulate`.

use std::sync::OnceLock;
use std::time::Duration;

use clap::ArgMatches;

use super::layout::paragraph;
use super::line::{CommandLine, Format};
use super::part::Part;
use super::shard::Work;
use super::{arguments, interrupt};
use crate::properties::Progress;
use crate::reports::report::Outcome;
use crate::search::{FingerprintBits, Options, Search, Settings};

mod check;
mod mutants;
mod simulate;

/// The search and output settings of one invocation of the program.
pub struct Session<'a> {
    line: &'a CommandLine,
    matches: &'a ArgMatches,
    format: Format,
    threads: usize,
    memory_max: usize,
    time_max: Option<Duration>,
    fingerprint_bits: FingerprintBits,
    caches_properties: bool,
    fails_fast: bool,
    is_verbose: bool,
    /// The first search that ended without a verdict: its index among the reports, and its progress
    /// samples. After all searches, the program uses them to advise the user on what to try next.
    undecided: OnceLock<(usize, Vec<Progress>)>,
}

impl<'a> Session<'a> {
    pub fn new(line: &'a CommandLine, matches: &'a ArgMatches) -> Self {
        Self {
            line,
            matches,
            format: arguments::format(matches),
            threads: arguments::threads(matches),
            memory_max: arguments::memory_max(matches),
            time_max: arguments::time_max(matches),
            fingerprint_bits: arguments::fingerprint_bits(matches),
            caches_properties: !matches.get_flag("no-property-cache"),
            fails_fast: arguments::fails_fast(matches),
            is_verbose: matches.get_flag("verbose"),
            undecided: OnceLock::new(),
        }
    }

    /// Reports that Ctrl-C interrupted a series of searches.
    ///
    /// The caller should then return without calling `Part::end`. That leaves the JSON report of a
    /// `--shard` run unterminated, so the `merge` command rejects the incomplete results.
    pub fn interrupted(&self) -> Outcome {
        self.remark(&interrupt::sentence());
        interrupt::outcome()
    }

    /// Prints a note for the user. In JSON mode it goes to standard error, to keep the output
    /// valid.
    fn remark(&self, text: &str) {
        match self.format {
            Format::Table => paragraph(text),
            Format::Json => eprintln!("{text}"),
        }
    }

    fn begin(&self, work: Work, total: u64) -> Part {
        Part::begin(self.line, self.matches, work, total)
    }

    /// Returns true if the remaining searches should be skipped. Also counts `outcome`, so that the
    /// message after Ctrl-C can say how many searches finished and how many failed.
    pub fn stops_after(&self, outcome: Outcome, is_fatal: bool) -> bool {
        interrupt::note(outcome);
        interrupt::is_set() || self.fails_fast && is_fatal
    }

    fn settings<'b>(&self, progress: &'b (dyn Fn(&Progress) + Sync)) -> Settings<'b> {
        let options = Options {
            threads: self.threads,
            memory_max: self.memory_max,
            time_max: self.time_max,
            interrupt: Some(&interrupt::FLAG),
            fingerprint_bits: self.fingerprint_bits,
            stop_at: None,
            walks: None,
            progress: Some(progress),
        };
        let search = arguments::search(self.matches);
        let mut settings = Settings::from(options);
        settings.search = search;
        let check = self.matches.subcommand_matches("check");
        settings.confirms = check.is_some_and(|it| arguments::engine(it).confirms());
        settings.confirms_liveness = check.is_some_and(arguments::confirms_liveness);
        settings.explains_search = search != Search::Automatic;
        settings.caches_properties = self.caches_properties;
        settings.fails_fast = self.fails_fast;
        settings.states_max = arguments::states_max(self.matches);
        settings.has_memory_flag = arguments::limits(self.matches).has_memory_flag;
        settings
    }
}

fn worst(outcomes: impl Iterator<Item = Outcome>) -> Outcome {
    outcomes.max().unwrap_or(Outcome::AsExpected)
}
