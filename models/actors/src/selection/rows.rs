//! A protocol's default checks, and the sentences that sum them up.
//!
//! A sentence may sum up several checks, but it claims only what one of them shows as a whole. It
//! names only the properties that a planted bug violates at that size.

use itertools::Itertools;

use super::sampled::SampledLine;
use crate::features::pairs::Pair;
use crate::sizes::DEEP_LIVENESS;

/// The number of walks that the default run takes through each log.
pub const SEEDS: u64 = 80;

/// The default run demands each witness of this many walks, so that none depends on a lucky seed.
pub const WITNESSES: u64 = 3;

/// The checks of one protocol.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DefaultChecks {
    /// The approximate processor time of the default size.
    pub(crate) default_seconds: f32,
    /// The protocol's part of the summary.
    pub summary: Section,
    /// The checks that the summary only counts. `--verbose` prints their sentences.
    pub further: Section,
    /// The checks of `--deep` that `.ci/run` runs on every change.
    pub in_ci: Vec<Row>,
    /// The other checks of `--deep`.
    pub nightly: Vec<Row>,
}

/// A heading with its lines.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Section {
    /// Follows the protocol's name, and gives the size that the lines share.
    pub size: &'static str,
    /// The sentences.
    pub lines: Vec<Line>,
}

/// A sentence of the summary.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Line {
    /// `✓` for exhaustive searches, `!` for an expected violation, and `≈` for random runs.
    pub mark: char,
    /// `{time}` stands for the longest time to a liveness goal among the rows.
    pub text: String,
    /// The sentence is true if all of these pass.
    pub rows: Vec<Row>,
}

/// One check, as a command that a user can repeat.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Row {
    /// The model's name on the command line.
    pub model: &'static str,
    /// The flags that select the model's size.
    pub flags: &'static str,
    /// How the model is checked.
    pub method: Method,
    /// The two features of a generated check.
    pub features: Option<[&'static str; 2]>,
    /// The approximate processor time, by which the default run orders and limits its checks.
    pub(super) seconds: f32,
    /// Whether the check starts first, because the summary's first lines wait for it.
    pub(super) starts_first: bool,
    /// Whether the search of the default size includes this one.
    pub(super) is_in_default_size: bool,
}

/// How a [`Row`] checks its model.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Method {
    /// Quorate's search checks every property.
    Search,
    /// Quorate's search checks only safety.
    SafetySearch,
    /// Stateright's search checks the invariants, and is compared with Quorate's.
    Stateright,
    /// Stateright's search confirms the worst case of the liveness property whose name has this word.
    StaterightLiveness(&'static str),
    /// Random runs with delays must meet a deadline.
    Sample(SampledLine),
    /// Long random walks check every property.
    Walks,
}

/// Makes the rows of the model with this name on the command line.
#[derive(Clone, Copy)]
pub struct Rows(pub &'static str);

impl Rows {
    pub fn by(self, method: Method, flags: &'static str, seconds: f32) -> Row {
        Row {
            model: self.0,
            flags,
            method,
            features: None,
            seconds,
            starts_first: false,
            is_in_default_size: false,
        }
    }

    pub fn search(self, flags: &'static str, seconds: f32) -> Row {
        self.by(Method::Search, flags, seconds)
    }

    pub fn searches(self, sizes: &[&'static str], seconds: f32) -> Vec<Row> {
        sizes.iter().map(|it| self.search(it, seconds)).collect()
    }

    /// The sizes at which `--deep` lets Stateright's checker confirm liveness.
    pub fn deep_liveness(self) -> Vec<Row> {
        let own = DEEP_LIVENESS.into_iter().filter(|it| it.0 == self.0);
        let row = |(_, flags, word)| self.by(Method::StaterightLiveness(word), flags, 0.0);
        own.map(row).collect()
    }

    pub fn samples(self, lines: Vec<SampledLine>, seconds: f32) -> Vec<Row> {
        let row = |line: SampledLine| self.by(Method::Sample(line), line.size, seconds);
        lines.into_iter().map(row).collect()
    }

    /// The sentence about the generated check of each pair of features.
    pub(crate) fn pairs(self, pairs: &'static [Pair]) -> Line {
        let row = |pair: &'static Pair| Row {
            features: Some(pair.names),
            ..self.search(&pair.flags, pair.seconds)
        };
        let features = pairs.iter().flat_map(|it| it.names).unique().join(", ");
        let text = format!(
            "It passes with {} pairs of these features, each at the least size at which one run \
             has both: {features}.",
            pairs.len()
        );
        Line::holds(&text, pairs.iter().map(row))
    }
}

impl Line {
    pub(crate) fn new(mark: char, text: &str, rows: impl IntoIterator<Item = Row>) -> Self {
        Self {
            mark,
            text: text.to_owned(),
            rows: rows.into_iter().collect(),
        }
    }

    pub(crate) fn holds(text: &str, rows: impl IntoIterator<Item = Row>) -> Self {
        Self::new('✓', text, rows)
    }
}

impl Section {
    pub(crate) fn further(lines: Vec<Line>) -> Self {
        Self {
            size: " in further checks, each at a size of its own",
            lines,
        }
    }
}

impl DefaultChecks {
    /// The checks of the default run. The first one covers liveness.
    pub fn rows(&self) -> Vec<Row> {
        let mut lines = Vec::from_iter(self.summary.lines.iter().chain(&self.further.lines));
        lines.sort_by_key(|line| !line.text.starts_with("Liveness"));
        let rows = lines.into_iter().flat_map(|line| &line.rows).copied();
        rows.unique_by(Row::command).collect()
    }

    /// The checks that `--deep` adds.
    pub fn deep(&self) -> Vec<Row> {
        [&self.in_ci[..], &self.nightly].concat()
    }
}

impl Row {
    pub(crate) fn first(self) -> Self {
        Self {
            starts_first: true,
            ..self
        }
    }

    pub(crate) fn in_default_size(self) -> Self {
        Self {
            is_in_default_size: true,
            ..self
        }
    }

    /// Whether safety is checked only before stabilisation, which is several times as fast.
    fn has_early_safety(&self) -> bool {
        // With small quorums, a second value is often chosen only after stabilisation. A client's
        // timed retry, too, comes only then.
        let is_late = match self.features {
            Some(_) => {
                self.flags.contains("--quorums") || self.features == Some(["reads", "liveness"])
            }
            None => self.flags.is_empty(),
        };
        !is_late && matches!(self.method, Method::Search | Method::SafetySearch)
    }

    /// The flags of the model. They state the disks, so that the row is exactly one search. Only a
    /// default size loses writes without saying so.
    pub fn model_flags(&self) -> String {
        let mut flags = self.flags.to_owned();
        if flags.is_empty() && self.method == Method::Search {
            flags += " --lost-writes=lazy";
        } else if !flags.contains("--lost-writes") {
            flags += " --lost-writes=none";
        }
        if let Some([one, other]) = self.features {
            flags += &format!(" --together={one},{other}");
        }
        if self.has_early_safety() {
            flags += " --early-safety";
        }
        flags
    }

    /// The arguments of `cargo actors` that perform this check. They need no quotes in a shell.
    pub fn command(&self) -> String {
        let (model, flags) = (self.model, self.model_flags());
        let command = match self.method {
            Method::Search => format!("check {model} {flags}"),
            Method::SafetySearch => format!("check {model} {flags} --safety"),
            Method::Stateright => format!("check {model} {flags} --engine=stateright"),
            Method::StaterightLiveness(word) => format!(
                "check {model} {flags} --engine=stateright --confirm-liveness --property={word}"
            ),
            Method::Sample(line) => format!("sample {model} {flags} {}", line.flags()),
            Method::Walks => format!("simulate {model} --seeds={SEEDS} --witnesses={WITNESSES}"),
        };
        command.split_whitespace().join(" ")
    }
}
