//! A model's default checks, and the sentences that sum them up.

use super::selection::Flags;
use crate::reports::presentation::{Headline, Presentation};
use crate::reports::summaries::InstanceSummary;

/// One check, as a command that a user can repeat.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The program's arguments, such as `check raft --terms=1`.
    pub words: Vec<String>,
    /// Replaces the name of the instance in the check's report.
    pub name: Option<String>,
    /// The usual processor time. A check without one is never overdue.
    pub seconds: Option<f32>,
    /// The checks start in ascending order of this number.
    pub rank: f32,
    /// Whether the default run begins with this check, because its first sentences wait for it.
    pub starts_first: bool,
    /// Whether the search of the default size includes this one, so that `check MODEL` omits it.
    pub is_in_default_size: bool,
}

impl Row {
    /// A check of unknown cost, with these arguments.
    pub fn of(words: &[&str]) -> Self {
        Self {
            words: words.iter().map(|word| (*word).to_owned()).collect(),
            name: None,
            seconds: None,
            rank: 1.0,
            starts_first: false,
            is_in_default_size: false,
        }
    }

    /// Whether the check is an exhaustive search, and not a set of random runs.
    pub fn is_exhaustive(&self) -> bool {
        self.words[0] == "check"
    }
}

/// A heading of the summary, with its sentences.
#[derive(Clone, Debug, Default)]
pub struct Section {
    /// The subject, which is printed in bold.
    pub name: String,
    /// The rest of the heading, with the size that the sentences share.
    pub size: String,
    /// The sentences.
    pub lines: Vec<Line>,
}

/// A sentence of the summary. It is true if all of its checks pass.
#[derive(Clone, Debug)]
pub struct Line {
    /// The words.
    pub claim: Claim,
    /// The checks.
    pub rows: Vec<Row>,
}

/// The words of a sentence.
#[derive(Clone, Debug)]
pub enum Claim {
    /// A whole sentence.
    Text {
        /// `✓` for exhaustive searches, `!` for an expected violation, and `≈` for random runs.
        mark: char,
        /// `{time}` stands for the longest time to a liveness goal among the checks.
        text: String,
    },
    /// The reports complete the sentence with the kind of the property, and with its bounds.
    Headline(Headline),
}

/// The texts with which a run of several models begins and ends.
#[derive(Clone, Copy, Debug, Default)]
pub struct Frame {
    /// The first paragraph.
    pub introduction: &'static str,
    /// Says what the further checks cover.
    pub topics: &'static str,
    /// The last paragraph of a verbose run.
    pub assumptions: &'static str,
}

/// The default checks of one model.
#[derive(Clone, Debug, Default)]
pub struct Checks {
    /// The checks whose reports `check MODEL` prints. The first is the default size.
    pub reported: Vec<Row>,
    /// The checks of the default run, in the order of their lines of JSON. `check MODEL` runs them
    /// too.
    pub rows: Vec<Row>,
    /// The checks that `--deep` adds.
    pub deep: Vec<Row>,
    /// The model's part of the summary.
    pub summary: Section,
    /// The checks that a summary only counts, unless it is verbose.
    pub further: Vec<Section>,
    /// Where a user has listed the checks, if one has. They are then validated before any search.
    pub source: Option<&'static str>,
    /// Follows a failure in `check MODEL`.
    pub advice: Option<&'static str>,
    /// See [`Frame`].
    pub frame: Frame,
}

impl Checks {
    /// Whether one report says everything.
    pub(crate) fn is_single(&self) -> bool {
        self.rows.len() == 1 && self.rows == self.reported && self.summary.lines.is_empty()
    }

    /// Lets the search of the default size stand for the checks that it includes.
    pub(crate) fn without_repetitions(&self) -> Self {
        let mut checks = self.clone();
        if let Some(main) = self.reported.first() {
            checks.rows.retain(|row| !row.is_in_default_size);
            let rows = checks.summary.lines.iter_mut().flat_map(|it| &mut it.rows);
            for row in rows.filter(|row| row.is_in_default_size) {
                row.clone_from(main);
            }
        }
        checks
    }

    /// Adds `flags` to each exhaustive search that lacks them.
    pub(crate) fn add_flags(&mut self, flags: &Flags) {
        let sections = self.further.iter_mut().chain([&mut self.summary]);
        let rows = sections
            .flat_map(|it| &mut it.lines)
            .flat_map(|it| &mut it.rows);
        for row in rows.chain(&mut self.rows).chain(&mut self.deep) {
            if row.is_exhaustive() {
                let lacking = flags.without(row.words.iter().map(String::as_str));
                row.words.extend(lacking.words());
            }
        }
    }

    /// One check for each instance, and one sentence for each headline.
    pub fn of_instances(instances: &[InstanceSummary], presentation: &Presentation) -> Self {
        let mut checks = Self::default();
        let mut named = Vec::new();
        for listed in instances {
            let model = presentation.alias.unwrap_or(listed.model);
            let row = Row::of(&["check", model, "--instance", listed.instance]);
            listed.model.clone_into(&mut checks.summary.name);
            if listed.by_default {
                if checks.reported.is_empty() || listed.instance == "default" {
                    checks.reported = vec![row.clone()];
                }
                named.push((listed.instance, row.clone()));
                checks.rows.push(row);
            } else if listed.is_deep {
                checks.deep.push(row);
            }
        }
        if let Some(heading) = presentation.heading {
            heading.clone_into(&mut checks.summary.name);
        }
        for &headline in &presentation.headlines {
            let is_meant = |name: &str| headline.instance.is_none_or(|it| it == name);
            let meant = named.iter().filter(|(name, _)| is_meant(name));
            checks.summary.lines.push(Line {
                claim: Claim::Headline(headline),
                rows: meant.map(|(_, row)| row.clone()).collect(),
            });
        }
        if presentation.headlines.is_empty() && !checks.rows.is_empty() {
            let text = "Every verdict is the expected one.".to_owned();
            checks.summary.lines.push(Line {
                claim: Claim::Text { mark: '✓', text },
                rows: checks.rows.clone(),
            });
        }
        checks
    }
}
