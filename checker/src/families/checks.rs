//! Turns a model's instances into the commands that check them, and the lines that sum them up.

use clap::Command;
use serde::Serialize;
use serde_json::Value;

use super::built::Purpose;
use super::entry::Searches;
use super::instances::{DEFAULT, Instance, Method, Schedule, Sentence, Tier, position};
use super::selection::{Flags, Selection};
use super::sentence::SentenceKind;
use crate::reports::presentation::{Frame, Headline, Presentation};

/// The approximate processor time of a smaller size that checks lost writes.
const SMALLER_SECONDS: f32 = 4.0;

const FURTHER_SIZES: &str = " in further checks, each at a size of its own";

/// An instance without its types, for listings.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct InstanceSummary {
    /// The model's name.
    pub model: &'static str,
    /// The instance's name.
    pub instance: &'static str,
    /// The instance's purpose, in a line.
    pub summary: &'static str,
    /// The flags that turn the default instance into this one.
    pub flags: Flags,
    /// Whether the default run checks this instance.
    pub by_default: bool,
    /// The instance's parameters.
    pub parameters: Value,
    /// The rest of its declaration.
    #[serde(skip)]
    pub declared: Instance<()>,
}

impl InstanceSummary {
    /// `parser` has the flags of the parameters.
    pub(crate) fn all(
        model: &'static str,
        instances: Vec<Instance<Value>>,
        parser: &Command,
    ) -> Vec<Self> {
        let names = Vec::from_iter(instances.iter().map(|it| it.name));
        let Ok(default) = position(model, DEFAULT, &names) else {
            return Vec::new();
        };
        let default = instances[default].parameters.clone();
        let summary = |mut instance: Instance<Value>| Self {
            model,
            instance: instance.name,
            summary: instance.summary,
            flags: Flags::default().changed(parser, &default, &instance.parameters),
            by_default: instance.tier == Tier::Default,
            parameters: instance.parameters.take(),
            declared: instance.map(drop),
        };
        instances.into_iter().map(summary).collect()
    }
}

/// One check, as a command that a user can repeat.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The command.
    pub purpose: Purpose,
    /// The program's arguments, such as `check raft --terms=1`.
    pub words: Vec<String>,
    /// The name of the instance, if the arguments spell it out.
    pub name: Option<String>,
    /// When the check starts, and when it is overdue.
    pub schedule: Schedule,
}

impl Row {
    /// A check of unknown cost. `model` is the name on the command line.
    pub(crate) fn new(purpose: Purpose, model: &str, flags: Vec<String>) -> Self {
        let command = vec![purpose.command().to_owned(), model.to_owned()];
        Self {
            purpose,
            words: [command, flags].concat(),
            name: None,
            schedule: Schedule::default(),
        }
    }

    fn of_instance(model: &str, listed: &InstanceSummary) -> Self {
        let mut row = match listed.declared.method {
            Some(method) => Self {
                name: Some(listed.instance.to_owned()),
                ..Self::new(
                    method.purpose(),
                    model,
                    [listed.flags.joined(), method.flags()].concat(),
                )
            },
            None => {
                let flags = vec!["--instance".to_owned(), listed.instance.to_owned()];
                Self::new(Purpose::Check, model, flags)
            }
        };
        row.schedule = listed.declared.schedule;
        row
    }

    /// Whether the check is an exhaustive search, and not a set of random runs.
    pub fn is_exhaustive(&self) -> bool {
        self.purpose == Purpose::Check
    }

    /// The checks start in ascending order of this number.
    pub(crate) fn rank(&self) -> f32 {
        match self.schedule.seconds {
            // Walks find most of their bugs with their first seeds, so they count as cheap.
            Some(seconds) if self.purpose != Purpose::Simulate => seconds,
            _ => 1.0,
        }
    }
}

/// A heading of the summary, with its lines.
#[derive(Clone, Debug, Default)]
pub struct Section {
    /// The subject, which is printed in bold.
    pub name: &'static str,
    /// The rest of the heading, with the size that the lines share.
    pub size: String,
    /// The lines.
    pub lines: Vec<Line>,
}

/// A line of the summary. It is true if all of its checks pass.
#[derive(Clone, Debug)]
pub struct Line {
    /// The words.
    pub claim: Claim,
    /// The checks.
    pub rows: Vec<Row>,
}

/// The words of a line.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Claim {
    /// A whole sentence.
    Sentence(Sentence),
    /// The reports complete the sentence with the kind of the property.
    Headline(Headline),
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
    pub further: Section,
    /// Where a user has listed the checks, if one has. They are then validated before any search.
    pub source: Option<&'static str>,
    /// Follows a failure in `check MODEL`.
    pub advice: Option<&'static str>,
    /// See [`Frame`].
    pub frame: Frame,
}

impl Checks {
    /// One check for each instance of a tier, and one line for each sentence and each headline.
    /// `name` and `subject` are the model's name and its purpose.
    pub(crate) fn of_instances(
        name: &'static str,
        subject: &str,
        instances: &[InstanceSummary],
        presentation: &Presentation,
    ) -> Self {
        let heading = presentation.heading.unwrap_or(name);
        let mut checks = Self {
            summary: Section {
                name: heading,
                size: (presentation.size).map_or(format!(": {subject}"), str::to_owned),
                lines: Vec::new(),
            },
            further: Section {
                name: heading,
                size: FURTHER_SIZES.to_owned(),
                lines: Vec::new(),
            },
            frame: presentation.frame,
            ..Self::default()
        };
        let mut has_liveness = false;
        for listed in instances {
            let row = Row::of_instance(presentation.alias.unwrap_or(name), listed);
            match listed.declared.tier {
                Tier::Default => {}
                Tier::Ci | Tier::Deep => {
                    checks.deep.push(row);
                    continue;
                }
                Tier::OnRequest => continue,
            }
            for &sentence in &listed.declared.sentences {
                checks.add_to_line(sentence, &row);
            }
            // Among many fixed checks, programs expect the model's first line of JSON to have liveness.
            if !has_liveness && is_fixed_check_of_liveness(&listed.declared) {
                has_liveness = true;
                checks.rows.insert(0, row);
            } else {
                checks.rows.push(row);
            }
        }
        for &headline in &presentation.headlines {
            checks.add_line_for_all(Claim::Headline(headline));
        }
        if checks.summary.lines.is_empty() && !checks.rows.is_empty() {
            let sentence = Sentence::holds("Every verdict is the expected one.");
            checks.add_line_for_all(Claim::Sentence(sentence));
        }
        checks
    }

    fn add_to_line(&mut self, sentence: Sentence, row: &Row) {
        let section = if sentence.is_further {
            &mut self.further
        } else {
            &mut self.summary
        };
        let claim = Claim::Sentence(sentence);
        match section.lines.iter_mut().find(|line| line.claim == claim) {
            Some(line) => line.rows.push(row.clone()),
            None => section.lines.push(Line {
                claim,
                rows: vec![row.clone()],
            }),
        }
    }

    fn add_line_for_all(&mut self, claim: Claim) {
        let rows = self.rows.clone();
        self.summary.lines.push(Line { claim, rows });
    }

    /// Makes `check MODEL` report the `searches` of an instance. `model` is the name on the command
    /// line.
    pub(crate) fn report(
        &mut self,
        model: &str,
        listed: &InstanceSummary,
        searches: &Searches<Selection>,
    ) {
        let row = |selection: &Selection| {
            let mut row = Row::of_instance(model, listed);
            if !selection.flags.is_empty() {
                let flags = listed.flags.with(&selection.flags);
                row.words = Row::new(Purpose::Check, model, flags.joined()).words;
            }
            row
        };
        self.reported = searches.main.iter().map(row).collect();
        for selection in &searches.smaller {
            let mut smaller = row(selection);
            smaller.schedule.seconds = Some(SMALLER_SECONDS);
            self.reported.push(smaller);
        }
    }

    /// Whether one report says everything.
    pub(crate) fn is_single(&self) -> bool {
        self.rows.len() == 1 && self.rows == self.reported && self.summary.lines.is_empty()
    }

    /// Lets the search of the default size stand for the checks that it includes.
    pub(crate) fn without_repetitions(&self) -> Self {
        let mut checks = self.clone();
        if let Some(main) = self.reported.first() {
            checks.rows.retain(|it| !it.schedule.is_in_default_instance);
            let rows = checks.summary.lines.iter_mut().flat_map(|it| &mut it.rows);
            for row in rows.filter(|it| it.schedule.is_in_default_instance) {
                row.clone_from(main);
            }
        }
        checks
    }

    /// Adds `flags` to each exhaustive search that lacks them.
    pub(crate) fn add_flags(&mut self, flags: &Flags) {
        let lines = self.further.lines.iter_mut().chain(&mut self.summary.lines);
        let rows = lines.flat_map(|it| &mut it.rows);
        for row in rows.chain(&mut self.rows).chain(&mut self.deep) {
            if row.is_exhaustive() {
                let lacking = flags.without(row.words.iter().map(String::as_str));
                row.words.extend(lacking.words());
            }
        }
    }
}

fn is_fixed_check_of_liveness(instance: &Instance<()>) -> bool {
    let mut sentences = instance.sentences.iter();
    instance.method == Some(Method::Search) && sentences.any(|it| it.kind == SentenceKind::Liveness)
}
