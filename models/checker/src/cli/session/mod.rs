//! The commands that search: `check`, `mutants` and `simulate`.

use std::sync::OnceLock;

use clap::ArgMatches;

use super::layout::paragraph;
use super::line::{CommandLine, Format};
use super::part::Part;
use super::shard::Work;
use super::{arguments, interrupt};
use crate::properties::Progress;
use crate::reports::report::Outcome;
use crate::search::Settings;

mod check;
mod mutants;
mod simulate;

/// The search and output settings of one invocation of the program.
pub struct Session<'a> {
    line: &'a CommandLine,
    matches: &'a ArgMatches,
    format: Format,
    pub settings: Settings<'static>,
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
            settings: arguments::settings(matches),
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
        interrupt::is_set() || self.settings.fails_fast && is_fatal
    }
}

fn worst(outcomes: impl Iterator<Item = Outcome>) -> Outcome {
    outcomes.max().unwrap_or(Outcome::AsExpected)
}
